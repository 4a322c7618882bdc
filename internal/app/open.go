// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/aws"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// openStorage opens the bucket. Only a session that may write creates what is missing: the operator's identity, the reservation
// of this machine, the store on it.
func (s *Session) openStorage(ctx context.Context) (err error) {
	if s.caller, err = s.checkCaller(ctx); err != nil {
		return err
	}
	if s.config, err = s.storeConfig(ctx); err != nil {
		return err
	}
	if err := s.openKeys(); err != nil {
		return err
	}
	s.bucket = store.Empty{}
	if s.config != nil {
		if err := s.openBucket(ctx); err != nil {
			return err
		}
	}
	if s.s3 != nil {
		s.s3 = s.s3.OwnedBy(s.bucketOwner())
		s.bucket = s.s3
	}
	return s.verifyBucket(ctx)
}

// prepare sets what the steps need. The bucket doesn't change any more.
func (s *Session) prepare() (err error) {
	s.specs = s.allSpecs()
	s.keeper = &secret.Keeper{Bucket: s.bucket, Recipients: s.operators(), Identities: s.identities, Check: s.lockFile.checkTokens}
	s.cluster = memo(s.connect)
	s.forgetTokens()
	if s.terraform, err = s.openTerraform(); err != nil {
		return err
	}
	return s.openHooks()
}

// forgetTokens makes the session read tokens, and render what contains them, again when
// they are next needed.
func (s *Session) forgetTokens() {
	s.pinned, s.warnings, s.pin = nil, nil, release.Pin{}
	s.pinChecked = memo(s.readPin)
	s.tokens = memo(func(ctx context.Context) (*secret.Set, error) {
		made, err := s.keeper.Load(ctx, s.specs)
		if err != nil {
			return nil, err
		}
		return s.withPodKeys(made), s.lockFile.addTokens(made)
	})
	s.stored = memo(s.loadStored)
	s.generatedValues = s.openGeneratedValues()
	s.rendered = memo(s.wanted)
	s.renderedWithFakeSecrets = memo(s.renderWithFakeSecrets)
	s.surveyed = memo(s.readSurvey)
	s.previewed = memo(s.renderPreview)
	s.staged = memo(s.fetch)
	s.library = memo(s.openLibrary)
}

// checkCaller refuses credentials of another AWS account, and for the module aws those that its cluster wouldn't accept.
func (a *App) checkCaller(ctx context.Context) (aws.Caller, error) {
	spec := a.env.Spec.Store
	if spec.Account == "" && !a.isEKS() {
		return aws.Caller{}, nil
	}
	caller, err := aws.GetCaller(ctx, spec.Region)
	if err != nil {
		return caller, err
	}
	if spec.Account != "" && caller.Account != spec.Account {
		return caller, hint.With(a.env.Errorf([]any{"spec", "store", "account"}, "the AWS credentials belong to account %s", caller.Account), "set AWS_PROFILE to a profile of account %s", spec.Account)
	}
	if !a.isEKS() {
		return caller, nil
	}
	administrators, _ := a.env.Spec.Cluster.Terraform.Variables["administrators"].([]any) // Terraform checks the type
	if !slices.ContainsFunc(administrators, func(one any) bool { return caller.Is(fmt.Sprint(one)) }) {
		return caller, hint.With(a.env.Errorf([]any{"spec", "cluster", "terraform", "variables", "administrators"}, "%s isn't among the administrators, so the cluster would refuse it", caller.ARN),
			"add its IAM user or role, or set AWS_PROFILE to a profile of an administrator")
	}
	return caller, nil
}

// moduleAWS is the Terraform module for EKS.
const moduleAWS = "aws"

// storeConfig says where the store is; nil when there is none yet.
func (s *Session) storeConfig(ctx context.Context) (*store.Config, error) {
	if spec := s.env.Spec.Store; !s.env.LocalStore() {
		c := &store.Config{Bucket: spec.Bucket, Prefix: spec.Prefix, Region: spec.Region, Endpoint: spec.Endpoint, PathStyle: spec.PathStyle}
		if c.Endpoint == "" { // another S3 server has other accounts
			c.Owner = s.caller.Account
		}
		return c, nil
	}
	access, there, err := s.openServer(ctx)
	if err != nil || !there {
		return nil, err
	}
	s.store = access
	return &access.Config, nil
}

// storeTimeout is how long a store may take for its first response.
const storeTimeout = 10 * time.Second

// openStore returns an error for a store that accepts connections and sends nothing.
func openStore(ctx context.Context, config store.Config) (*store.S3, error) {
	soon, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	opened, err := store.Open(soon, config)
	if err != nil && soon.Err() != nil && ctx.Err() == nil {
		where := cmp.Or(config.Endpoint, "AWS")
		return nil, hint.With(fmt.Errorf("open the store s3://%s: %s does not answer within %s", config.Bucket, where, storeTimeout),
			"look at the S3 server, or correct spec.store.endpoint")
	}
	return opened, err
}

// openLibrary opens the releases; their digests need a token.
func (s *Session) openLibrary(ctx context.Context) (*release.Library, error) {
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return nil, err
	}
	key, ok := tokens.Secret(releaseKey().ID())
	if !ok {
		return nil, fmt.Errorf("token %s: %w", releaseKey().ID(), converge.ErrNotYet)
	}
	return &release.Library{Bucket: s.bucket, Recipients: s.operators(), Identities: s.identities, Key: key}, nil
}

// fetch reads the wanted release back from the bucket, verified.
func (s *Session) fetch(ctx context.Context) (*release.Release, error) {
	want, err := s.rendered(ctx)
	if err != nil {
		return nil, err
	}
	library, err := s.library(ctx)
	if err != nil {
		return nil, err
	}
	isStaged, err := library.IsStaged(ctx, want)
	if err != nil {
		return nil, err
	}
	if !isStaged {
		return nil, fmt.Errorf("release %s: %w", Short(want.Digest), converge.ErrNotYet)
	}
	r, err := library.Fetch(ctx, want.Digest)
	return r, s.orRestorable(ctx, err)
}

// orRestorable gives an error that wraps converge.ErrNotYet in place of damage to an object
// that this run has rendered itself: the step release/stage stores it again.
func (s *Session) orRestorable(ctx context.Context, err error) error {
	var damage *release.DamagedError
	if !errors.As(err, &damage) {
		return err
	}
	if want, wantErr := s.rendered(ctx); wantErr != nil || !want.CanRestore(damage.Key) {
		return err
	}
	return fmt.Errorf("%w: %w", err, converge.ErrNotYet)
}

// connect returns the cluster, once Terraform's outputs or the environment file name it and
// its API server answers.
func (s *Session) connect(ctx context.Context) (*kube.Cluster, error) {
	config, err := s.access(ctx)
	if err != nil {
		return nil, err
	}
	cluster, err := kube.Connect(config)
	if err != nil {
		return nil, err
	}
	if err := cluster.Reachable(ctx); err != nil {
		cluster.Close()
		if dead := s.deadNodes(); len(dead) > 0 {
			return nil, hint.With(fmt.Errorf("the cluster does not answer: %s stopped", strings.Join(dead, ", ")), "`clusterup create %s` starts what stopped, with its data", s.Name())
		}
		if hint.Of(err) == "" {
			err = hint.With(err, "check that the kubeconfig names an API server, and that it runs")
		}
		return nil, err
	}
	return cluster, nil
}

// reachable returns the cluster for planning. If one that Terraform created doesn't answer,
// the plans that read it are known after the step that repairs it.
func (s *Session) reachable(ctx context.Context) (*kube.Cluster, error) {
	cluster, err := s.cluster(ctx)
	if err != nil && s.HasOwnCluster() && !errors.Is(err, converge.ErrNotYet) {
		return nil, silentError{err}
	}
	return cluster, err
}

// silentError wraps converge.ErrSilent without its text.
type silentError struct{ error }

func (e silentError) Unwrap() []error { return []error{e.error, converge.ErrSilent} }

// access returns how to connect to the cluster.
func (s *Session) access(ctx context.Context) (kube.Config, error) {
	if existing := s.env.Spec.Cluster.Kubeconfig; existing != nil {
		return kube.Config{Kubeconfig: existing.Path, Context: existing.Context}, nil
	}
	path, err := s.kubeconfigPath(ctx)
	return kube.Config{Kubeconfig: path, IsLocal: s.local != nil}, err
}

// Kubeconfig returns a kubeconfig with only the environment's cluster.
func (s *Session) Kubeconfig(ctx context.Context) ([]byte, error) {
	config, err := s.access(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return nil, s.neverMade()
	}
	if err != nil {
		return nil, err
	}
	return kube.Kubeconfig(config, s.Name())
}
