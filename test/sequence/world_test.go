// SPDX-License-Identifier: Apache-2.0

package sequence

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/test/testservers"
)

// world is the environment prod with its servers. Objects are named by paths: "RESOURCE/NAMESPACE/NAME".
type world struct {
	t       *testing.T
	random  *rand.Rand
	step    int
	dir     string
	project project

	kubeconfig string
	client     dynamic.Interface
	audit      *auditLog
	s3         *testservers.S3Server

	theirObjects  map[string]string // the content, by path
	theirKeys     []string
	theirVersions []string
	secrets       map[string]string // values that were in use, by path and key
	filled        types.UID         // of the Secret in which a program stored a key
	writes        int
}

// kinds are those of the resources that the test uses.
var kinds = map[string]schema.GroupVersionKind{
	"configmaps":                {Version: "v1", Kind: "ConfigMap"},
	"secrets":                   {Version: "v1", Kind: "Secret"},
	"namespaces":                {Version: "v1", Kind: "Namespace"},
	"persistentvolumeclaims":    {Version: "v1", Kind: "PersistentVolumeClaim"},
	"customresourcedefinitions": {Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"},
}

func newWorld(t *testing.T, random *rand.Rand) *world {
	w := &world{
		t: t, random: random, dir: t.TempDir(), s3: testservers.VersionedS3(t), audit: newAuditLog(t),
		project:      project{values: map[string]int{}, isRemoved: map[string]bool{}, movingIn: "shop"},
		theirObjects: map[string]string{}, secrets: map[string]string{},
	}
	w.kubeconfig = testservers.APIServer(t, w.audit.flags()...)
	testservers.AddNode(t, w.kubeconfig)
	config, err := clientcmd.BuildConfigFromFlags("", w.kubeconfig)
	w.check(err)
	config.QPS = -1
	w.client = dynamic.NewForConfigOrDie(config)
	testservers.Controllers(t, w.kubeconfig, "namespace-controller")

	w.plant("namespaces//shop", "")
	w.plant("customresourcedefinitions//widgets.example.org", widgetSpec("size: {type: string}, colour: {type: string}"))
	w.plant("persistentvolumeclaims/shop/data", "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}")
	for _, path := range []string{
		"configmaps/shop/taken", "secrets/shop/taken", "secrets/shop/settings", "configmaps/shop/moving",
		"configmaps/default/settings", "secrets/default/db",
	} {
		w.plant(path, "data: {v: dGhlaXJz}")
	}
	for _, key := range []string{
		"terraform/network.tfstate", "terraform/network.tfstate", "backups/postgres/dump.sql", "keys/deploy.pub",
		"vault/policy.hcl", "releases/1.0.json", "tokens/ci.txt", "eu/current.json",
	} {
		w.plantInBucket(key)
	}
	return w
}

func (w *world) fatalf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("step %d with seed %d: %s", w.step, *seed, fmt.Sprintf(format, args...))
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.fatalf("%v", err)
	}
}

func (w *world) writeProject() {
	folder, list := w.project.files()
	w.check(os.RemoveAll(filepath.Join(w.dir, "addons")))
	w.check(os.CopyFS(filepath.Join(w.dir, "addons"), folder))
	w.check(os.MkdirAll(filepath.Join(w.dir, "environments"), 0o700))
	w.check(os.WriteFile(filepath.Join(w.dir, "environments", "prod.yaml"), fmt.Appendf(nil, `apiVersion: clusterup.dev/v1alpha1
kind: Environment
metadata: {name: prod}
spec:
  development: true
  cluster: {kubeconfig: {path: %s, context: test}}
  store: {bucket: %s, region: %s, endpoint: %q, pathStyle: true}
  operators: [{name: me, self: true}]
  addons:
%s`, w.kubeconfig, w.s3.Bucket, w.s3.Region, w.s3.Endpoint, list), 0o600))
}

func (w *world) locate(path string) (objects dynamic.ResourceInterface, kind schema.GroupVersionKind, name string) {
	parts := strings.Split(path, "/")
	kind = kinds[parts[0]]
	return w.client.Resource(kind.GroupVersion().WithResource(parts[0])).Namespace(parts[1]), kind, parts[2]
}

// found returns nil for an object that doesn't exist.
func (w *world) found(o *unstructured.Unstructured, err error) *unstructured.Unstructured {
	if apierrors.IsNotFound(err) {
		return nil
	}
	w.check(err)
	return o
}

func (w *world) get(path string) *unstructured.Unstructured {
	objects, _, name := w.locate(path)
	return w.found(objects.Get(w.t.Context(), name, metav1.GetOptions{}))
}

func (w *world) patch(path, manager, patch string) *unstructured.Unstructured {
	objects, _, name := w.locate(path)
	options := metav1.PatchOptions{FieldManager: manager}
	return w.found(objects.Patch(w.t.Context(), name, types.MergePatchType, []byte(patch), options))
}

func (w *world) delete(path string) {
	objects, _, name := w.locate(path)
	w.found(nil, objects.Delete(w.t.Context(), name, metav1.DeleteOptions{}))
}

// plant creates an object of the other team, unless it exists.
func (w *world) plant(path, body string) {
	if w.theirObjects[path] != "" {
		return
	}
	objects, kind, name := w.locate(path)
	o := &unstructured.Unstructured{}
	w.check(yaml.Unmarshal([]byte(body), &o.Object))
	o.SetGroupVersionKind(kind)
	o.SetName(name)
	_, err := objects.Create(w.t.Context(), o, metav1.CreateOptions{FieldManager: "kubectl-create"})
	w.check(err)
	w.theirObjects[path] = w.content(path)
}

// content returns an object without what changes when Kubernetes writes its status.
func (w *world) content(path string) string {
	live := w.get(path)
	if live == nil {
		return "deleted"
	}
	delete(live.Object, "status")
	live.SetResourceVersion("")
	isStatus := func(entry metav1.ManagedFieldsEntry) bool { return entry.Subresource != "" }
	live.SetManagedFields(slices.DeleteFunc(live.GetManagedFields(), isStatus))
	return fmt.Sprint(live.Object)
}

// plantInBucket adds a version of an object of the other team below the environment's prefix.
func (w *world) plantInBucket(key string) {
	w.s3.Put(w.t, "prod/"+key, fmt.Sprint("theirs ", w.step))
	w.theirKeys = append(w.theirKeys, "prod/"+key)
	w.theirVersions = w.readTheirVersions()
}

func (w *world) readTheirVersions() []string {
	return slices.DeleteFunc(w.s3.Versions(w.t, ""), func(line string) bool {
		return !slices.Contains(w.theirKeys, strings.Fields(line)[0])
	})
}

// hasPrevious reports whether there is a release to roll back to.
func (w *world) hasPrevious() bool {
	out, err := w.s3.Client().GetObject(w.t.Context(), &s3.GetObjectInput{Bucket: &w.s3.Bucket, Key: new("prod/current.json")})
	w.check(err)
	var current struct{ Previous string }
	w.check(json.NewDecoder(out.Body).Decode(&current))
	w.check(out.Body.Close())
	return current.Previous != ""
}
