// SPDX-License-Identifier: Apache-2.0

// Package hook defines what a hook is: what an add-on needs beyond manifests, such
// as an unsealed Vault. Each hook lies in a package of its own below this one.
package hook

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/status"
)

// TokenRemainsError means that the token of a command could not be deleted and may still be valid.
type TokenRemainsError struct{ error }

// TokenRemains returns a TokenRemainsError with a hint for the operator.
func TokenRemains(err error, advice string, args ...any) error {
	return TokenRemainsError{hint.With(err, advice, args...)}
}

// Unwrap returns the error with the hint.
func (e TokenRemainsError) Unwrap() error { return e.error }

// Hook is one hook of one add-on. Fields that it does not need are empty.
type Hook struct {
	Steps  []converge.Step                          // run after the add-on's objects are ready; later add-ons wait for them
	Beside []converge.Step                          // depend only on what they name, and nothing waits for them
	Last   []converge.Step                          // remove what no add-on uses any more; they run after everything else
	Status func(ctx context.Context) []status.Layer // for `clusterup status`
	Close  func()                                   // ends connections
	// Revoke returns a step that deletes the grants that no add-on requests any more, as far as picks returns true.
	Revoke func(picks func(Grant) bool) converge.Step

	// Trailing steps run after the Steps of all the add-on's hooks, and no other add-on waits for them.
	Trailing []converge.Step
}

// Grant is a policy, role, token or user that clusterup created in Consul or Vault.
type Grant struct {
	Addon   string // that requested it; "" if that isn't recorded
	IsLogin bool   // people log in with it, so no pod depends on it
	User    string // of a login, if it is one person's: the user in Vault, the role in Consul
}

// AllGrants picks every grant.
func AllGrants(Grant) bool { return true }

// Skipped reports whether a run leaves the requests of an add-on as they are.
type Skipped func(addon string) bool

// Has calls s. A nil Skipped has no add-on.
func (s Skipped) Has(addon string) bool { return s != nil && s(addon) }

// Workloads stands, in Step.Follows, for the steps that start and stop the pods of the hook's add-on.
const Workloads = "workloads"

// Follow replaces Workloads by the names of steps. It also sets Step.Recovers, because these steps can repair the
// server that a hook reads.
func (h *Hook) Follow(names ...string) {
	for _, steps := range [][]converge.Step{h.Steps, h.Beside, h.Last} {
		for i := range steps {
			steps[i].Recovers = true
			if at := slices.Index(steps[i].Follows, Workloads); at >= 0 {
				steps[i].Follows = slices.Replace(slices.Clone(steps[i].Follows), at, at+1, names...)
			}
		}
	}
}

// Environment is what a hook uses of the environment that it runs in. Before the
// cluster or a token exists, its functions return converge.ErrNotYet.
type Environment struct {
	Name    string
	Cluster func(ctx context.Context) (*kube.Cluster, error)
	Public  func(ctx context.Context, token string) ([]byte, error) // certificate of a token, such as "consul/ca"
}

// Dial connects to a port of a pod.
func (e Environment) Dial(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
	cluster, err := e.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	return cluster.Dial(ctx, namespace, pod, port)
}

// SecretData returns a value of a Secret; nil if there is none.
func SecretData(secret *unstructured.Unstructured, key string) []byte {
	text, _, _ := unstructured.NestedString(secret.Object, "data", key)
	value, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil
	}
	return value
}

// ReadSettings reads the JSON file that an add-on gives to a job in the cluster.
func ReadSettings[T any](path string) (settings T, err error) {
	data, err := os.ReadFile(path)
	if err == nil {
		err = yaml.UnmarshalStrict(data, &settings)
	}
	if err != nil {
		return settings, fmt.Errorf("reading %s: %w", path, err)
	}
	return settings, nil
}

// Serve serves HTTP in a pod until ctx ends.
func Serve(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving %s: %w", l.Addr(), err)
	}
	return nil
}
