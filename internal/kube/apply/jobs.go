// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/ready"
)

// Jobs knows the outcomes of Jobs that delete themselves.
type Jobs interface {
	// State only reads.
	State(ctx context.Context, job kube.Ref) (ready.JobState, error)
	// Begin forgets the last outcome of a Job that is about to be created.
	Begin(ctx context.Context, job kube.Ref) error
	// Track records a Job as the API server has returned it, so that its outcome can be found.
	Track(ctx context.Context, job *unstructured.Unstructured) error
}

func (p *Plan) isTracked(o *object) bool { return p.options.Jobs != nil && ready.DeletesItself(o.body) }

// planJob plans a Job that deletes itself: it is created until it has succeeded. The action is Create also while a
// failed one exists, because Kubernetes may delete that at any time.
func (p *Plan) planJob(ctx context.Context, o *object, inTerminating bool) (ObjectPlan, error) {
	one := ObjectPlan{Ref: o.Ref, Action: converge.Create, wanted: o, sent: o, terminating: true}
	state, err := p.options.Jobs.State(ctx, o.Ref)
	switch live := state.Live; {
	case err != nil || live == nil:
	case state.Failure != "" && live.GetLabels()[environmentLabel] == o.Labels[environmentLabel]:
		one.failedUID = string(live.GetUID())
	default:
		one, err = p.planObject(ctx, o, live, inTerminating)
		if err != nil || one.Action != converge.Create || inTerminating {
			return one, err
		}
		state, err = p.options.Jobs.State(ctx, o.Ref) // it was deleted during the comparison
	}
	switch {
	case state.HasSucceeded:
		one.Action, one.Note = "", ""
	case state.Failure != "":
		one.Note = "runs again; the last one " + state.Failure
	}
	return one, err
}

// beginJob prepares the creation of a Job that deletes itself, and does nothing for other changes.
func (p *Plan) beginJob(ctx context.Context, o *ObjectPlan) error {
	if !p.isTracked(o.wanted) || o.Action == converge.Update {
		return nil
	}
	if err := p.options.Jobs.Begin(ctx, o.Ref); err != nil || o.failedUID == "" {
		return err
	}
	failed := o.Ref
	failed.UID = o.failedUID
	return Delete(ctx, p.cluster, []kube.Ref{failed})
}

// trackJob records a created Job that deletes itself, and does nothing for other changes.
func (p *Plan) trackJob(ctx context.Context, o *ObjectPlan, applied *unstructured.Unstructured) error {
	if !p.isTracked(o.wanted) || o.Action == converge.Update {
		return nil
	}
	return p.options.Jobs.Track(ctx, applied)
}
