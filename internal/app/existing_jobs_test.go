// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
)

const (
	migration = `{apiVersion: batch/v1, kind: Job, metadata: {name: migrate}, spec: {ttlSecondsAfterFinished: 0,
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: "example.org/a:1"}]}}}}`
	jobRunning  = `{}`
	jobComplete = `{"status": {"startTime": "2026-01-01T00:00:00Z", "completionTime": "2026-01-01T00:00:01Z",
  "conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}`
	jobFailed = `{"status": {"startTime": "2026-01-01T00:00:00Z", "conditions": [
  {"type": "FailureTarget", "status": "True"}, {"type": "Failed", "status": "True", "message": "too late"}]}}`
)

// endJob gives the Job a status and deletes it, as its controllers do. Without a garbage collector, a deletion in the
// foreground stays unfinished.
func (w *world) endJob(t *testing.T, status string, deletion metav1.DeletionPropagation) {
	t.Helper()
	jobs := w.client.BatchV1().Jobs(w.namespace())
	_, err := jobs.Patch(t.Context(), "migrate", types.MergePatchType, []byte(status), metav1.PatchOptions{}, "status")
	if err == nil && deletion != "" {
		err = jobs.Delete(t.Context(), "migrate", metav1.DeleteOptions{PropagationPolicy: &deletion})
	}
	if err != nil {
		t.Error(err)
	}
}

// runJob is a run in which the Job ends before any step can read it. It returns the run's error as text.
func (w *world) runJob(t *testing.T, addon, status string, deletion metav1.DeletionPropagation) string {
	t.Helper()
	return fmt.Sprint(w.run(t, w.hold(t), func(e converge.Event) {
		if e.Step == addon+"/apply" && e.Kind == converge.Done {
			w.endJob(t, status, deletion)
		}
	}))
}

// interruptJob is a run that is interrupted while the Job runs.
func (w *world) interruptJob(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s, err := w.open(t).OpenLocked(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.run(t, s, func(e converge.Event) {
		if e.Step == "demo/ready" && e.Kind == converge.Working {
			cancel()
		}
	}); err == nil {
		t.Fatal("the run didn't wait for the Job")
	}
}

func (w *world) expectJobPlanned(t *testing.T, want bool) {
	t.Helper()
	planned, err := w.look(t)
	if err != nil || strings.Contains(lines(planned), "create Job") != want {
		t.Fatalf("the Job should be planned: %v; %v\n%s", want, err, lines(planned))
	}
}

// A Job that deletes itself runs until it is known to have succeeded.
func failedJobs(t *testing.T, w *world) {
	w.manifest(t, "demo", "job", migration)
	for status, want := range map[string]string{jobFailed: "failed: too late", jobRunning: "before it was complete"} {
		if got := w.runJob(t, "demo", status, metav1.DeletePropagationBackground); !strings.Contains(got, want) {
			t.Fatalf("the run ended with %s, want %s", got, want)
		}
		w.expectJobPlanned(t, true)
	}
	w.interruptJob(t)
	w.endJob(t, jobFailed, metav1.DeletePropagationBackground)
	w.expectJobPlanned(t, true)

	if got := w.runJob(t, "demo", jobFailed, ""); !strings.Contains(got, "too late") { // not deleted yet
		t.Fatalf("the run ended with %s", got)
	}
	w.manifest(t, "demo", "job", strings.Replace(migration, "a:1", "a:2", 1))
	w.expectJobPlanned(t, true)
	collected := make(chan error, 1)
	go func() { collected <- w.collectJob(t.Context()) }()
	if got := w.runJob(t, "demo", jobComplete, metav1.DeletePropagationBackground); got != "<nil>" {
		t.Fatal(got)
	}
	if err := <-collected; err != nil {
		t.Fatal(err)
	}
	w.expectJobPlanned(t, false)
}

// collectJob finishes a deletion in the foreground, as the garbage collector does.
func (w *world) collectJob(ctx context.Context) error {
	return converge.Until(ctx, "the deletion", 5*time.Minute, func(ctx context.Context) (bool, string, error) {
		patch := []byte(`[{"op": "remove", "path": "/metadata/finalizers/0"}]`)
		jobs := w.client.BatchV1().Jobs(w.namespace())
		_, err := jobs.Patch(ctx, "migrate", types.JSONPatchType, patch, metav1.PatchOptions{})
		return true, "", err
	})
}

// A Job that has succeeded doesn't run again, whatever became of its run.
func successfulJobs(t *testing.T, w *world) {
	w.manifest(t, "demo", "job", migration)
	w.addons = []string{"demo", "broken"}
	w.writeEnvironment(t)
	w.addon(t, "broken", "needs: [demo]\nready: {objects: [{object: ConfigMap, timeout: 1s, field: data.a, is: b}]}")
	w.manifest(t, "broken", "never", configMap("never"))
	if got := w.runJob(t, "demo", jobComplete, metav1.DeletePropagationForeground); !strings.HasPrefix(got, "broken/") {
		t.Fatalf("the run ended with %s", got)
	}
	w.expectJobPlanned(t, false)
	w.addon(t, "broken", "needs: [demo]")
	w.mustRun(t) // while it is being deleted
	if err := w.collectJob(t.Context()); err != nil {
		t.Fatal(err)
	}

	w.removeManifest(t, "demo", "job") // it runs again when it returns
	w.mustRun(t)
	w.manifest(t, "demo", "job", migration)
	w.interruptJob(t)
	w.endJob(t, jobComplete, metav1.DeletePropagationBackground)
	w.expectJobPlanned(t, false)
	w.mustRun(t)

	s := w.hold(t)
	defer s.Close()
	if err := s.bucket.Delete(t.Context(), "job-outcomes/"+w.namespace()+"/migrate.json"); err != nil {
		t.Fatal(err)
	}
	if planned, err := w.look(t); err != nil || lines(planned) != "" {
		t.Errorf("without a record, as earlier versions left it: %v\n%s", err, lines(planned))
	}
}
