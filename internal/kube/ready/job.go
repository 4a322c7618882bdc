// SPDX-License-Identifier: Apache-2.0

package ready

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/kube"
)

// DeletesItself reports whether an object is a Job that Kubernetes deletes when it has finished.
func DeletesItself(u *unstructured.Unstructured) bool {
	seconds, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "ttlSecondsAfterFinished")
	return seconds != nil && u.GetKind() == "Job" && u.GetAPIVersion() == "batch/v1"
}

// JobState is what is known of a Job that deletes itself. With the zero value, it has yet to run.
type JobState struct {
	Live         *unstructured.Unstructured // nil if it doesn't exist or is being deleted
	HasSucceeded bool
	IsRecorded   bool   // later runs know of the success
	Failure      string // "failed: Job was active longer than specified deadline"; "" unless it ended without success
}

// ReadJob returns the state of a Job by its conditions.
func ReadJob(job *unstructured.Unstructured) JobState {
	v := judgeJob(job)
	state := JobState{Live: job, HasSucceeded: v.ready}
	if v.failed {
		state.Failure = v.reason
	}
	return state
}

// judgeJob wants the Job to be complete: one that runs may still fail.
func judgeJob(u *unstructured.Unstructured) verdict {
	if state, _ := kube.Condition(u, "Complete"); state == "True" {
		return isReady
	}
	if state, why := kube.Condition(u, "Failed"); state == "True" {
		return verdict{reason: "failed: " + why, failed: true}
	}
	return notReady("not complete")
}

// judgeOutcome judges a Job that deletes itself.
func judgeOutcome(ctx context.Context, o *object) (verdict, error) {
	state, err := o.job(ctx, o.Ref)
	switch {
	case err != nil:
		return verdict{}, err
	case state.HasSucceeded && state.IsRecorded:
		return isReady, nil
	case state.HasSucceeded:
		return notReady("complete, which no run has recorded yet"), nil
	case state.Failure != "":
		return verdict{reason: state.Failure, failed: true}, nil
	case state.Live == nil:
		return verdict{reason: "it does not exist", failed: true}, nil
	case o.field != nil && o.live != nil:
		return judgeField(o), nil
	}
	return notReady("not complete"), nil
}
