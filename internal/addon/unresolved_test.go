// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"encoding/base64"
	"strconv"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/hint"
)

const (
	sopsValue = "ENC[AES256_GCM,data:cmVhbA==,iv:aXY=,tag:dGFn,type:str]"
	aSecret   = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n"
)

func renderFiles(t *testing.T, metadata string, files ...string) error {
	t.Helper()
	a := mustLoad(t, append(files, "addon.yaml", header+metadata+"\n")...)
	_, err := Render(Input{Addon: a, Values: a.Values, Environment: "test", Tokens: seeded("one")})
	return err
}

func chartWithValues(values, template string) []string {
	return []string{
		"source: {chart: c, values: v.yaml}", "c/Chart.yaml", aChart, "v.yaml", values, "c/templates/a.yaml", template,
	}
}

func TestUnresolvedValuesAreRefused(t *testing.T) {
	for text, tool := range map[string]string{
		sopsValue:                          "SOPS",
		"USER=jo\nPASSWORD=" + sopsValue:   "SOPS",
		`{"data": "` + sopsValue + `"}`:    "SOPS",
		"$ANSIBLE_VAULT;1.1;AES256\n6162":  "Ansible Vault",
		"\x00GITCRYPT\x00abc":              "git-crypt",
		"ref+sops://../a.yaml#/password":   "vals",
		"db://u:ref+vault://kv/db#/p+@h":   "vals",
		"secrets+age-import://key?a.yaml":  "helm-secrets",
		"<path:kv/data/db#password>":       "argocd-vault-plugin",
		"-----BEGIN PGP MESSAGE-----\nabc": "PGP",
	} {
		quoted, encoded := strconv.Quote(text), base64.StdEncoding.EncodeToString([]byte(text))
		for where, files := range map[string][]string{
			"manifests/a.yaml:1: Secret a: stringData.p": {
				"", "manifests/a.yaml", aSecret + "stringData: {p: " + quoted + "}",
			},
			"p/a.yaml:1: Secret a: data.p": {
				"source: {plain: p}", "p/a.yaml", aSecret + "data: {p: " + encoded + "}",
			},
			"addon.yaml:": {"values: {p: " + quoted + "}"},
			"v.yaml: db.p": chartWithValues("db: {p: "+quoted+"}",
				aSecret+"stringData: {p: x{{ sha1sum .Values.db.p }}}"),
			"k/kustomization.yaml": {
				"source: {kustomize: k}", "k/kustomization.yaml", "secretGenerator: [{name: a, files: [p]}]",
				"k/p", text,
			},
		} {
			err := renderFiles(t, files[0], files[1:]...)
			if err == nil || !strings.Contains(err.Error(), where) || !strings.Contains(err.Error(), tool) ||
				!strings.Contains(hint.Of(err), "clusterup secret set") {
				t.Errorf("%q in %s: %v", text, where, err)
			}
		}
	}
}

func TestEncryptedValuesFilesAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		"p: " + sopsValue + "\nsops:\n  mac: " + sopsValue: "v.yaml: p is encrypted with SOPS",
		"p=" + sopsValue:                  "encrypted with SOPS",
		"$ANSIBLE_VAULT;1.1;AES256\n6162": "encrypted with Ansible Vault",
		"\x00GITCRYPT\x00\xff":            "encrypted with git-crypt",
		"db:\n  p: !vault kv/db#password": "db.p is a value of Ansible Vault or helm-secrets",
	} {
		files := chartWithValues(values, `{{ fail "not reached" }}`)
		if err := renderFiles(t, files[0], files[1:]...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", values, err)
		}
	}
}

func TestValuesForControllersAndMentionsAreApplied(t *testing.T) {
	for _, object := range []string{
		"{apiVersion: isindir.github.com/v1alpha3, kind: SopsSecret, metadata: {name: a}, " +
			"sops: {mac: '" + sopsValue + "'}}",
		"{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: a}, spec: {a: 'secrets://a.yaml'}}",
		"{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {p: 'vault:secret/data/db#password'}}",
		"{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a}, " +
			"spec: {description: 'such as ref+vault://kv/db#/p'}}",
		`{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: "# ref+vault://kv/db\nroute /<path:name>"}}`,
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: a, annotations: {clusterup.dev/literal: 'true'}}, " +
			"data: {a: '" + sopsValue + "'}}",
	} {
		files := chartWithValues("# or ref+sops://a.yaml\nextra: "+object, "{{ toYaml .Values.extra }}")
		if err := renderFiles(t, files[0], files[1:]...); err != nil {
			t.Error(err)
		}
	}
}
