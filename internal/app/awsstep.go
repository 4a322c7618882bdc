// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"errors"

	"clusterup.dev/clusterup/internal/aws"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

// account is the AWS account of an environment with the Terraform module aws.
type account struct {
	caller  aws.Caller
	sealKey *aws.SealKey // nil for another module
}

// isEKS reports whether the Terraform module is aws.
func (a *App) isEKS() bool {
	return a.HasOwnCluster() && a.env.Spec.Cluster.Terraform.Module == moduleAWS
}

// SealKey is the alias of the KMS key that unseals Vault, or "" for another module.
func (a *App) SealKey() string {
	if !a.isEKS() {
		return ""
	}
	return aws.SealKeyAlias(a.Name())
}

// openBucket opens the bucket of the store. With the module aws, a session that changes something creates it if it is missing, and one
// that reads has no store then. Without the state in the bucket, nothing can be destroyed: the cluster may still run.
func (s *Session) openBucket(ctx context.Context) (err error) {
	if s.isEKS() {
		spec := s.env.Spec.Store
		if s.sealKey, err = aws.NewSealKey(ctx, spec.Region, s.Name(), "s3://"+spec.Bucket+"/"+spec.Prefix); err != nil {
			return err
		}
	}
	s.s3, err = openStore(ctx, *s.config)
	if !s.isEKS() || !errors.Is(err, store.ErrNoBucket) {
		return err
	}
	if s.mode == removing {
		return hint.With(err, "correct spec.store.bucket; if the bucket was deleted, remove the EKS cluster %s by hand (docs/aws.md, \"Without the bucket\")", s.Name())
	}
	if s.mode != changing {
		s.s3, s.config = nil, nil
		return nil
	}
	s.say("creating the bucket %s in %s of the AWS account %s", s.config.Bucket, s.config.Region, s.caller.Account)
	if err := s.s3.Create(ctx); err != nil {
		return err
	}
	s.s3, err = openStore(ctx, *s.config)
	return err
}

// prepareAccount configures the bucket and creates the key that unseals Vault. Both stay when the cluster is destroyed.
func (s *Session) prepareAccount() converge.Step {
	return converge.Step{
		Name: awsAccount,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			bucket := converge.Change{Subject: converge.Ref{Kind: "bucket", Name: s.env.Spec.Store.Bucket}, Action: converge.Create, Note: "in AWS account " + s.caller.Account}
			isConfigured := false
			if s.s3 != nil && s.config.Endpoint != "" {
				isConfigured = true // another S3 server has settings of its own
			} else if s.s3 != nil {
				bucket.Action, bucket.Note = converge.Update, "versions, KMS encryption, no public access, TLS only"
				var err error
				if isConfigured, err = s.s3.IsConfigured(ctx); err != nil {
					return converge.Plan{}, err
				}
			}
			plan := converge.Plan{}
			if !isConfigured {
				plan.Changes = append(plan.Changes, bucket)
			}
			key, err := s.sealKey.ARN(ctx)
			if err != nil {
				return converge.Plan{}, err
			}
			if key == "" {
				plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Kind: "KMS key", Name: s.sealKey.Alias}, Action: converge.Create, Note: "unseals Vault"})
			}
			if s.s3 == nil {
				return plan, nil
			}
			plan.Do = func(ctx context.Context) error {
				if !isConfigured {
					if err := s.s3.Configure(ctx, s.caller.Partition()); err != nil {
						return err
					}
				}
				if key == "" {
					return s.sealKey.Create(ctx)
				}
				return nil
			}
			return plan, nil
		},
	}
}

// siteVariable is the variable site of the module aws. While there is no key, the plan that is shown has a placeholder: the step aws then
// changes something, so Terraform plans again.
func (s *Session) siteVariable(ctx context.Context) (map[string]any, error) {
	key, err := s.sealKey.ARN(ctx)
	if err != nil && s.mode != removing {
		return nil, err
	}
	return map[string]any{"site": map[string]string{
		"name": s.Name(), "account": s.caller.Account, "region": s.config.Region, "bucket": s.config.Bucket, "prefix": s.config.Prefix,
		"seal_key": cmp.Or(key, "arn:"+s.caller.Partition()+":kms:"+s.config.Region+":"+s.caller.Account+":key/new"),
	}}, nil
}
