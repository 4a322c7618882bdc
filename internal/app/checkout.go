// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"clusterup.dev/clusterup/internal/checkout"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/release"
)

// checkoutStep is in a plan only if it would undo newer work.
const checkoutStep = "checkout"

// withCheckout adds to a plan what it undoes of newer checkouts.
func (s *Session) withCheckout(ctx context.Context, planned []converge.Planned) ([]converge.Planned, error) {
	if !slices.ContainsFunc(planned, converge.Planned.Pending) {
		return planned, nil
	}
	folders := append([]string{besideFile(s.env)}, s.options.AddonsDirs...)
	if tf := s.env.Spec.Cluster.Terraform; tf != nil && filepath.IsAbs(tf.Module) {
		folders = append(folders, tf.Module)
	}
	file := ""
	if !s.env.BuiltIn() {
		file = s.env.Path()
	}
	s.checkout = checkout.Open(ctx, file, folders)
	record, inputs, err := s.readCheckouts(ctx, planned)
	if err != nil {
		return nil, err
	}
	undone := record.Undone(ctx, s.checkout, inputs)
	if len(undone) == 0 {
		return planned, nil
	}
	plan := converge.Plan{Changes: undone, Do: func(context.Context) error { return nil }} // recordCheckout does it
	return append(planned, converge.Planned{Step: converge.Step{Name: checkoutStep}, Plan: plan}), nil
}

// recordCheckout records that the planned steps are applied from this checkout. A run calls it before its first
// change, and at its end for what was known after apply.
func (s *Session) recordCheckout(ctx context.Context, planned []converge.Planned) error {
	record, inputs, err := s.readCheckouts(ctx, planned)
	if err != nil || len(inputs) == 0 {
		return err
	}
	if len(record.Inputs) == 0 { // an earlier version of clusterup may have applied a release
		if current, err := s.currentRelease(ctx); err == nil && current.Digest != "" {
			record.Add(checkout.Origin{}, checkout.OfRelease(current.Index))
		}
	}
	record.Add(s.checkout.Origin, inputs)
	if hasStep(planned, checkoutStep) {
		record.Reset(s.checkout.Origin, inputs)
	}
	return record.Write(ctx, s.bucket)
}

// readCheckouts returns the record, and what the planned steps apply of this checkout: nothing before the
// environment has tokens.
func (s *Session) readCheckouts(ctx context.Context, planned []converge.Planned) (*checkout.Record, checkout.Inputs, error) {
	record, err := checkout.Read(ctx, s.bucket)
	if err != nil {
		return nil, nil, err
	}
	library, err := s.library(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return record, nil, nil
	} else if err != nil {
		return nil, nil, err
	}
	inputs := checkout.Inputs{}
	if hasStep(planned, stage) && s.pinned == nil { // a rollback is meant to go back
		// Without a release, no add-on is applied, and the step that stages it has the error.
		if parts, err := s.wantedParts(ctx); err == nil {
			if wanted, err := release.New(s.Name(), parts, library.Key); err == nil {
				inputs = checkout.OfRelease(wanted.Index)
				addsAddon := slices.ContainsFunc(s.addonNames(), func(name string) bool { return !s.wasApplied(name) })
				inputs.Skip(sortedKeys(s.skipped), addsAddon || len(s.removedAddons()) > 0)
			}
		}
	}
	for _, c := range s.addons {
		if len(c.hooks)+len(c.Requests) > 0 && hasStep(planned, c.Name+"/apply") {
			inputs.AddSettings(library.Key, "the settings of "+c.Name, c.Files(), c.values, c.Requests)
		}
	}
	switch tf := s.env.Spec.Cluster.Terraform; {
	case !hasStep(planned, infrastructure):
	case filepath.IsAbs(tf.Module):
		inputs.AddSettings(library.Key, "the infrastructure", os.DirFS(tf.Module), tf.Variables)
	default:
		inputs.AddSettings(library.Key, "the infrastructure", nil, tf.Module, tf.Version, tf.Variables)
	}
	return record, inputs, nil
}

// currentRelease returns an empty release if none is current.
func (s *Session) currentRelease(ctx context.Context) (*release.Release, error) {
	current, err := s.keyless().Current(ctx)
	if err != nil || current.Digest == "" {
		return &release.Release{}, err
	}
	library, err := s.library(ctx)
	if err != nil {
		return nil, err
	}
	return library.Fetch(ctx, current.Digest)
}

func hasStep(planned []converge.Planned, name string) bool {
	return slices.ContainsFunc(planned, func(p converge.Planned) bool { return p.Step.Name == name })
}
