// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/app"
)

func TestDestroyQuestionNamesWhatCannotBeRestored(t *testing.T) {
	file := filepath.Join(t.TempDir(), "environments", "prod.yaml")
	write(t, file, `apiVersion: clusterup.dev/v1alpha1
kind: Environment
metadata: {name: prod}
spec:
  cluster: {terraform: {module: aws}}
  store: {bucket: example, region: eu-west-1}
  operators: [{name: me, age: age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p}]
`)
	a, err := app.Open(app.Options{Environment: file})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"snapshots from the bucket", "alias/clusterup/prod"} {
		if question := destroyQuestion(a, true); !strings.Contains(question, want) {
			t.Errorf("%q lacks %q", question, want)
		}
	}
}
