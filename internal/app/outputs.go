// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/terraform"
)

// outputTokens are the outputs of the module that add-ons read.
func (a *App) outputTokens() []string {
	var names []string
	for _, c := range a.addons {
		names = append(names, c.outputs...)
	}
	return names
}

// rendersAfter is the step after which add-ons can be rendered.
func (a *App) rendersAfter() string {
	if len(a.outputTokens()) > 0 {
		return infrastructure
	}
	return makeTokens
}

// tokensAndOutputs returns all that add-ons read. If something is missing, the error wraps converge.ErrNotYet.
func (s *Session) tokensAndOutputs(ctx context.Context) (*secret.Set, error) {
	tokens, err := s.tokens(ctx)
	if err != nil {
		return nil, err
	}
	tokens, unknown, err := s.withOutputs(ctx, tokens)
	if err == nil && len(unknown) > 0 {
		err = fmt.Errorf("the outputs of the module: %w", converge.ErrNotYet)
	}
	return tokens, err
}

// withOutputs adds the outputs that add-ons read. Those that the next `terraform apply` may change are also in unknown, with
// their last values or a sample.
func (s *Session) withOutputs(ctx context.Context, tokens *secret.Set) (_ *secret.Set, unknown []secret.Spec, err error) {
	names := s.outputTokens()
	if len(names) == 0 || !s.HasOwnCluster() {
		return tokens, nil, nil
	}
	var outputs map[string]terraform.Output
	if s.terraform != nil {
		if s.planning.Load() != nil {
			_, _ = s.planTerraform(ctx) // the step terraform has the error
		}
		outputs, err = s.terraform.Outputs(ctx)
	}
	if err != nil && !errors.Is(err, converge.ErrNotYet) {
		return nil, nil, err
	}
	isNew := s.terraform == nil || err != nil
	for _, name := range names {
		spec, output := addon.OutputToken(name), outputs[name]
		isUnknown := isNew || s.changesOutput(name)
		switch {
		case output.Value != nil:
			secretHalf, public := outputHalves(output)
			tokens = tokens.With(spec, secretHalf, public)
		case isUnknown:
			if tokens, err = tokens.WithSamples([]secret.Spec{spec}); err != nil {
				return nil, nil, err
			}
		}
		if isUnknown {
			unknown = append(unknown, spec)
		}
	}
	return tokens, unknown, nil
}

// changesOutput reports whether Terraform's plan changes an output and isn't applied yet.
func (s *Session) changesOutput(name string) bool {
	plan := s.notApplied.Load()
	return plan != nil && slices.ContainsFunc(plan.Changes, func(c converge.Change) bool {
		return c.Subject == terraform.OutputRef(name)
	})
}

// outputHalves returns a sensitive output as a secret text, and another one in JSON.
func outputHalves(o terraform.Output) (secretHalf secret.Value, public string) {
	if !o.Sensitive {
		return secret.Value{}, string(o.Value)
	}
	text := string(o.Value)
	_ = json.Unmarshal(o.Value, &text) // other types stay JSON
	return secret.NewString(text), ""
}

// varied returns the JSON of another value with the same type.
func varied(text string) string {
	var value any
	if json.Unmarshal([]byte(text), &value) != nil {
		return text + " " + text // a sample
	}
	switch v := value.(type) {
	case string:
		value = v + v + "x"
	case float64:
		value = v + 1
	case bool:
		value = !v
	case []any:
		value = append(v, v...)
	case map[string]any:
		for key, one := range v {
			inner, _ := json.Marshal(one)
			v[key] = json.RawMessage(varied(string(inner)))
		}
	}
	other, _ := json.Marshal(value)
	return string(other)
}

// clusterOutputs is what clusterup reads of the outputs: kubeconfig, the path of a file, or endpoint, ca and exec.
type clusterOutputs struct {
	Kubeconfig, Endpoint, CA string
	Exec                     struct {
		Command string
		Args    []string
		Env     map[string]string
	}
	LeastNodes *int `json:"least_nodes"`
}

func (s *Session) clusterOutputs(ctx context.Context) (c clusterOutputs, err error) {
	if s.terraform == nil {
		return c, fmt.Errorf("the cluster: %w", converge.ErrNotYet)
	}
	outputs, err := s.terraform.Outputs(ctx)
	if err != nil {
		return c, err
	}
	values := map[string]json.RawMessage{}
	for name, output := range outputs {
		values[name] = output.Value
	}
	text, err := json.Marshal(values)
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err != nil {
		return c, hint.With(fmt.Errorf("the outputs of the Terraform module: %w", err), moduleContract)
	}
	return c, nil
}

const moduleContract = "a module returns `kubeconfig`, the path of a file, or `endpoint`, `ca` and `exec`: see \"A module of your own\" in docs/environments.md"

// checkOutputs refuses a module that doesn't say how to reach its cluster, before it creates one.
func checkOutputs(names []string) error {
	has := func(name string) bool { return slices.Contains(names, name) }
	for _, required := range []string{"endpoint", "ca", "exec"} {
		if !has("kubeconfig") && !has(required) {
			return hint.With(fmt.Errorf("the Terraform module has no output %s", required), moduleContract)
		}
	}
	return nil
}

// kubeconfigPath returns the kubeconfig that the module has written, or writes one for the cluster that it names.
func (s *Session) kubeconfigPath(ctx context.Context) (string, error) {
	c, err := s.clusterOutputs(ctx)
	if err != nil {
		return "", err
	}
	switch path := c.Kubeconfig; {
	case strings.Contains(path, "\n"): // not shown, because it may have credentials
		return "", converge.Permanent(hint.With(errors.New("the output kubeconfig of the Terraform module has the content of a kubeconfig"), moduleContract))
	case path != "":
		if !filepath.IsAbs(path) {
			path = filepath.Join(s.terraform.WorkDir(), "module", path)
		}
		if !files.Exists(path) {
			return "", fmt.Errorf("%s: %w", path, converge.ErrNotYet)
		}
		return path, nil
	case c.Endpoint == "" || c.CA == "" || c.Exec.Command == "":
		return "", fmt.Errorf("the address of the cluster: %w", converge.ErrNotYet)
	}
	user := &clientapi.AuthInfo{Exec: &clientapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1beta1", Command: c.Exec.Command, Args: c.Exec.Args, InteractiveMode: clientapi.NeverExecInteractiveMode,
	}}
	for _, name := range sortedKeys(c.Exec.Env) {
		user.Exec.Env = append(user.Exec.Env, clientapi.ExecEnvVar{Name: name, Value: c.Exec.Env[name]})
	}
	if c.Exec.Command == "clusterup" { // this program, also if it isn't on the PATH
		if user.Exec.Command, err = os.Executable(); err != nil {
			return "", fmt.Errorf("finding clusterup: %w", err)
		}
		if profile := os.Getenv("AWS_PROFILE"); profile != "" {
			user.Exec.Env = append(user.Exec.Env, clientapi.ExecEnvVar{Name: "AWS_PROFILE", Value: profile})
		}
	}
	config := clientapi.NewConfig()
	config.Clusters[s.Name()] = &clientapi.Cluster{Server: c.Endpoint, CertificateAuthorityData: []byte(c.CA)}
	config.AuthInfos[s.Name()] = user
	config.Contexts[s.Name()] = &clientapi.Context{Cluster: s.Name(), AuthInfo: s.Name()}
	config.CurrentContext = s.Name()
	text, err := clientcmd.Write(*config)
	if err != nil {
		return "", err
	}
	path := filepath.Join(s.terraform.WorkDir(), "kubeconfig")
	return path, files.Write(path, text, 0o600)
}

// allowsNoNodes reports whether the module's cluster creates nodes when pods need them.
func (s *Session) allowsNoNodes(ctx context.Context) bool {
	c, err := s.clusterOutputs(ctx)
	return err == nil && c.LeastNodes != nil && *c.LeastNodes == 0
}
