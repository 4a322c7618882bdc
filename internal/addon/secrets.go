// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

// Environment owns the environment's own tokens. No add-on can have this name.
const Environment = "clusterup"

const (
	// EnvironmentCA is the environment's CA. Every add-on can request certificates from it
	// and read its certificate, but not its key.
	EnvironmentCA = Environment + "/ca"
	// EnvironmentStore is the key with which pods read and write backups/ in a local store.
	// Its public half is the key's ID.
	EnvironmentStore = Environment + "/store"
	// EnvironmentBackups is the key with which pods sign what they write to backups/.
	EnvironmentBackups = Environment + "/backups"
)

// chartSeed is the token of an add-on with a chart that the chart's random values are derived from.
const chartSeed = "random"

// SeedID returns the ID of the token that new random values of an add-on's chart are derived from.
func SeedID(addon string) string { return addon + "/" + chartSeed }

// Authority is the token EnvironmentCA.
func Authority(environment string) secret.Spec {
	return secret.Spec{Addon: Environment, Name: "ca", Kind: secret.CA, CommonName: environment + " CA", Intermediates: true}
}

// StoreKey is the token EnvironmentStore. The store generates it.
func StoreKey() secret.Spec {
	return secret.Spec{Addon: Environment, Name: "store", Kind: secret.Password}
}

// BackupsKey is the token EnvironmentBackups. It is derived from the key that signs the bucket.
func BackupsKey() secret.Spec {
	return secret.Spec{Addon: Environment, Name: "backups", Kind: secret.HMACKey}
}

// Tokens are the generated secrets of an environment, by "add-on/name".
type Tokens interface {
	Secret(id string) (secret.Value, bool)
	// Public returns the half that isn't secret; empty if the token has none.
	Public(id string) (string, bool)
}

// Site is what templates see of an environment, as .Environment.Store and
// .Environment.Recipients. Nothing in it is secret.
type Site struct {
	Store      Store
	Recipients []string // public keys of the operators
	SealKey    string   // alias of the KMS key that unseals Vault; empty unless Terraform's module is aws
}

// Store is the environment's bucket as pods reach it.
type Store struct {
	Endpoint  string // empty for AWS
	Region    string
	Bucket    string // empty if pods can't reach the store
	Prefix    string // of all the environment's objects
	PathStyle bool
	CA        string // PEM to trust instead of the system's; may be empty
	Key       bool   // the token EnvironmentStore exists
}

// Specs returns the add-on's tokens with their templates expanded.
func (a *Addon) Specs(environment string, values map[string]any) ([]secret.Spec, error) {
	specs := make([]secret.Spec, len(a.Tokens))
	for i, token := range a.Tokens {
		e := expander{addon: a, environment: environment, values: values}
		spec := secret.Spec{
			Addon: a.Name, Name: token.Name, Kind: secret.Kind(token.Kind), CA: token.CA,
			CommonName: e.text(token.CommonName, field("tokens", i, "commonName")),
			DNS:        e.texts(token.DNS, field("tokens", i, "dns")),
			IPs:        e.texts(token.IPs, field("tokens", i, "ips")),
			Server:     token.Server, Client: token.Client, Length: token.Length,
		}
		if e.err != nil {
			return nil, e.err
		}
		if err := spec.Validate(); err != nil {
			return nil, a.errorf(field("tokens", i), "%v", err)
		}
		specs[i] = spec
	}
	if a.Upstream.Chart != "" {
		specs = append(specs, secret.Spec{Addon: a.Name, Name: chartSeed, Kind: secret.Seed})
	}
	return specs, nil
}

// CheckSecrets compares two renders of an add-on with different secrets. They may differ
// only in the values in the data of Secrets, so a secret elsewhere is found in any encoding.
func CheckSecrets(a, b []Object) error {
	if o, what := firstDifference(a, b, withoutSecrets); what != "" {
		advice := "use tokens only in data and stringData of Secrets, and refer to the Secret here"
		if o.Upstream {
			advice = "set it in the chart's values: a random or secret value may only be in a Secret"
		}
		return hint.With(o.errorf("%s depends on a secret", what), "%s", advice)
	}
	return nil
}

// withoutSecrets returns an object without the values in the data of a Secret.
func withoutSecrets(o Object) map[string]any {
	if !isSecret(o.Unstructured) {
		return o.Object
	}
	object := maps.Clone(o.Object)
	for _, field := range []string{"data", "stringData"} { // the second until it is encoded
		if data, ok := o.Object[field].(map[string]any); ok {
			keys := make(map[string]any, len(data))
			for key := range data {
				keys[key] = nil
			}
			object[field] = keys
		}
	}
	return object
}

// TokenKeys returns for each object the keys of a Secret's data whose values differ between
// the two renders: those that contain tokens.
func TokenKeys(a, b []Object) [][]string {
	keys := make([][]string, len(a))
	for i := range min(len(a), len(b)) {
		one, _ := a[i].Object["data"].(map[string]any)
		other, _ := b[i].Object["data"].(map[string]any)
		if !isSecret(a[i].Unstructured) {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(one)) {
			if !reflect.DeepEqual(one[key], other[key]) {
				keys[i] = append(keys[i], key)
			}
		}
	}
	return keys
}

// firstDifference compares two renders. It returns the first object that differs and what
// differs in it; "" if nothing does.
func firstDifference(a, b []Object, content func(Object) map[string]any) (o Object, what string) {
	for i := range min(len(a), len(b)) {
		if identity(a[i]) != identity(b[i]) {
			return a[i], "the name of " + a[i].GetKind()
		}
		one, other := content(a[i]), content(b[i])
		if !reflect.DeepEqual(one, other) {
			return a[i], cmp.Or(differentField(one, other, ""), "the content") + " of " + a[i].Title()
		}
	}
	if len(a) != len(b) {
		return slices.Concat(a, b[min(len(a), len(b)):])[min(len(a), len(b))], "the number of objects"
	}
	return Object{}, ""
}

// differentField returns the path of the first field that differs in two unequal values.
func differentField(a, b any, path string) string {
	switch one := a.(type) {
	case map[string]any:
		other, _ := b.(map[string]any)
		if !slices.Equal(sortedKeys(one), sortedKeys(other)) {
			return path
		}
		for _, key := range sortedKeys(one) {
			if !reflect.DeepEqual(one[key], other[key]) {
				return differentField(one[key], other[key], fieldpath.Join(path, key))
			}
		}
	case []any:
		other, _ := b.([]any)
		if len(one) != len(other) {
			return path
		}
		for i := range one {
			if !reflect.DeepEqual(one[i], other[i]) {
				return differentField(one[i], other[i], fmt.Sprintf("%s[%d]", path, i))
			}
		}
	}
	return path
}
