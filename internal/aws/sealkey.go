// SPDX-License-Identifier: Apache-2.0

package aws

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"
	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/hint"
)

// SealKey is the KMS key that unseals the Vault of an environment. It outlives the cluster, because snapshots of Vault need it.
type SealKey struct {
	Alias       string
	environment string
	description string
	client      *kms.Client
}

// SealKeyAlias is the alias of an environment's key. Vault can use it in place of the key's ID: what it encrypted names the key.
func SealKeyAlias(environment string) string { return "alias/clusterup/" + environment }

// NewSealKey makes no request. location is that of the environment's store, which tells environments of the same name apart.
func NewSealKey(ctx context.Context, region, environment, location string) (*SealKey, error) {
	c, err := config.LoadDefaultConfig(ctx, config.WithRegion(region))
	if err != nil {
		return nil, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	return &SealKey{
		Alias: SealKeyAlias(environment), environment: environment,
		description: "Unseals Vault of the clusterup environment " + environment + " in " + location,
		client:      kms.NewFromConfig(c),
	}, nil
}

// ARN returns the ARN of the key, or "" if there is none. A key that can't be used is an error.
func (k *SealKey) ARN(ctx context.Context) (string, error) {
	found, err := k.find(ctx)
	if found == nil || err != nil {
		return "", err
	}
	if found.KeyState != types.KeyStateEnabled {
		return "", hint.With(fmt.Errorf("the key %s, which unseals Vault, is %s", k.Alias, found.KeyState), "%s", restore(*found.Arn))
	}
	return *found.Arn, nil
}

// Exists reports whether the environment has a key, in any state. Its errors are those of KMS.
func (k *SealKey) Exists(ctx context.Context) (bool, error) {
	found, err := k.find(ctx)
	if errors.Is(err, errForeign) {
		return false, nil
	}
	return found != nil, err
}

var errForeign = errors.New("belongs to something else")

func (k *SealKey) find(ctx context.Context) (*types.KeyMetadata, error) {
	found, err := k.client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &k.Alias})
	var missing *types.NotFoundException
	if errors.As(err, &missing) {
		return nil, nil //nolint:nilnil // the key of a new environment
	}
	if err != nil {
		return nil, fmt.Errorf("reading the KMS key %s: %w", k.Alias, err)
	}
	if *found.KeyMetadata.Description != k.description {
		return nil, hint.With(fmt.Errorf("the KMS key %s %w: %s", k.Alias, errForeign, *found.KeyMetadata.Description), "choose another name for this environment")
	}
	return found.KeyMetadata, nil
}

// Create creates the key and its alias. It continues what an interrupted run left, so the caller holds the run lock.
func (k *SealKey) Create(ctx context.Context) error {
	id, err := k.withoutAlias(ctx)
	if err != nil {
		return fmt.Errorf("looking for a KMS key without an alias: %w", err)
	}
	if id == "" {
		made, err := k.client.CreateKey(ctx, &kms.CreateKeyInput{
			Description: &k.description, Tags: []types.Tag{{TagKey: sdk.String("clusterup.dev/environment"), TagValue: &k.environment}},
		})
		if err != nil {
			return fmt.Errorf("creating a KMS key: %w", err)
		}
		id = *made.KeyMetadata.KeyId
	}
	soon := func(o *kms.Options) { // for some seconds, parts of KMS don't know a new key
		o.Retryer = retry.AddWithErrorCodes(retry.AddWithMaxAttempts(o.Retryer, 10), "NotFoundException")
	}
	if _, err := k.client.EnableKeyRotation(ctx, &kms.EnableKeyRotationInput{KeyId: &id}, soon); err != nil {
		return fmt.Errorf("rotating the KMS key %s: %w", id, err)
	}
	if _, err := k.client.CreateAlias(ctx, &kms.CreateAliasInput{AliasName: &k.Alias, TargetKeyId: &id}, soon); err != nil {
		return fmt.Errorf("creating %s for the KMS key %s: %w", k.Alias, id, err)
	}
	_, err = k.client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &k.Alias}, soon)
	return err
}

// withoutAlias returns the ID of the key of a run that was killed before it created the alias.
func (k *SealKey) withoutAlias(ctx context.Context) (string, error) {
	var id atomic.Pointer[string]
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(16) // requests at a time
	for pages := kms.NewListKeysPaginator(k.client, &kms.ListKeysInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return "", errors.Join(err, group.Wait())
		}
		for _, entry := range page.Keys {
			group.Go(func() error {
				one, err := k.client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: entry.KeyId})
				if err == nil && *one.KeyMetadata.Description == k.description && one.KeyMetadata.KeyState == types.KeyStateEnabled {
					id.Store(entry.KeyId)
				}
				return ctx.Err() // policies of other keys may not allow it
			})
		}
	}
	err := group.Wait()
	return sdk.ToString(id.Load()), err
}

// deletionDays is how long a deletion can be canceled: the longest time that KMS allows.
const deletionDays = 30

// ScheduleDeletion returns a sentence about the deletion, or "" if there is no key. The alias is deleted at once, so that an
// environment of the same name gets a key of its own.
func (k *SealKey) ScheduleDeletion(ctx context.Context) (string, error) {
	found, err := k.find(ctx)
	if errors.Is(err, errForeign) {
		return "", nil // that was refused at the first create
	}
	if found == nil || err != nil {
		return "", err
	}
	at := found.DeletionDate
	if at == nil { // else an interrupted run scheduled it
		scheduled, err := k.client.ScheduleKeyDeletion(ctx, &kms.ScheduleKeyDeletionInput{KeyId: found.KeyId, PendingWindowInDays: sdk.Int32(deletionDays)})
		if err != nil {
			return "", fmt.Errorf("scheduling the deletion of the KMS key %s: %w", k.Alias, err)
		}
		at = scheduled.DeletionDate
	}
	if _, err := k.client.DeleteAlias(ctx, &kms.DeleteAliasInput{AliasName: &k.Alias}); err != nil {
		return "", fmt.Errorf("deleting %s: %w", k.Alias, err)
	}
	return fmt.Sprintf("AWS deletes the key that unseals Vault on %s, and then no snapshot of Vault can be restored; to keep it, %s", at.Format(time.DateOnly), restore(*found.Arn)), nil
}

func restore(arn string) string {
	return fmt.Sprintf("run `aws kms cancel-key-deletion --key-id %[1]s` and `aws kms enable-key --key-id %[1]s`", arn)
}
