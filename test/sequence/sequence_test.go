// SPDX-License-Identifier: Apache-2.0

// Package sequence runs random edits and commands of the built program in a cluster and a versioned bucket that
// have another team's objects, and checks after each command that nothing was lost or written unplanned.
package sequence

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var (
	steps = flag.Int("steps", 30, "number of steps")
	seed  = flag.Uint64("seed", 1, "seed of the sequence")
)

func TestSequence(t *testing.T) {
	w := newWorld(t, rand.New(rand.NewPCG(*seed, 0)))
	edits := deck(w.random, w.changeValue, w.changeValue, w.toggleReplica, w.toggleExtra, w.moveObject, w.toggleAddon,
		w.editByHand, w.deleteByHand, w.fillSecret, w.addStranger)
	commands := deck(w.random, w.create, w.create, w.create, w.reconcile, w.reconcile, w.reconcile, w.reconcile,
		w.reconcileOne, w.reconcileOne, w.reconcileOne, w.rollback, w.rollback, w.conflict, w.purge)
	w.create()
	for w.step = 1; w.step <= *steps; w.step++ {
		edits()
		edits()
		commands()
	}
	w.purge()
	if w.writes == 0 {
		t.Fatal("the audit log has no write of clusterup")
	}
	t.Logf("%d steps with seed %d: %d writes to Kubernetes were planned", *steps, *seed, w.writes)
}

// deck returns a function that calls the next of the shuffled actions. So a short sequence has all of them.
func deck(random *rand.Rand, actions ...func()) func() {
	var order []int
	return func() {
		if len(order) == 0 {
			order = random.Perm(len(actions))
		}
		actions[order[0]]()
		order = order[1:]
	}
}

func (w *world) pick(names ...string) string { return names[w.random.IntN(len(names))] }

func (w *world) changeValue() { w.project.values[w.pick(addons...)] = w.random.IntN(4) }

func (w *world) toggleReplica() { w.project.hasReplica = !w.project.hasReplica }

func (w *world) toggleExtra() { w.project.hasExtra = !w.project.hasExtra }

func (w *world) moveObject() { w.project.movingIn = w.pick("shop", "blog") }

func (w *world) toggleAddon() {
	name := w.pick("blog", "db")
	w.project.isRemoved[name] = !w.project.isRemoved[name]
}

func (w *world) editByHand() {
	w.patch("configmaps/"+w.pick(addons...)+"/settings", "kubectl-edit", `{"data":{"v":"edited","added":"by hand"}}`)
}

func (w *world) deleteByHand() {
	w.delete(w.pick("configmaps/shop/settings", "secrets/shop/admin", "secrets/db/db"))
}

// fillSecret stores a key in a Secret that the manifest leaves empty.
func (w *world) fillSecret() {
	if live := w.patch("secrets/blog/keys", "blog-server", `{"stringData":{"signing":"abc"}}`); live != nil {
		w.filled = live.GetUID()
	}
}

// addStranger puts objects of the other team into a namespace and a folder that clusterup uses.
func (w *world) addStranger() {
	name := fmt.Sprint("theirs-", w.step%5)
	if namespace := w.pick("shop", "blog"); w.get("namespaces//"+namespace) != nil {
		w.plant("configmaps/"+namespace+"/"+name, "data: {v: theirs}")
	}
	w.plantInBucket(w.pick("releases/", "runs/", "attempts/", "tokens/", "observed/", "objects/") + name + ".json")
}

func (w *world) create() { w.converge(nil, "create", "prod", "--yes") }

func (w *world) reconcile() { w.converge(nil, "reconcile", "prod") }

func (w *world) reconcileOne() {
	listed := slices.DeleteFunc(slices.Clone(addons), func(name string) bool { return w.project.isRemoved[name] })
	w.converge([]string{"--only", w.pick(listed...)}, "reconcile", "prod")
}

func (w *world) rollback() {
	if w.get("secrets/shop/admin") == nil || !w.hasPrevious() {
		w.reconcile()
		return
	}
	w.converge(nil, "release", "rollback", "prod", "previous", "--yes")
}

// converge runs a command that has to succeed, and to leave nothing to do for what it selected. It gives consent
// only to deletions of what a removed add-on had.
func (w *world) converge(only []string, args ...string) {
	args = append(args, only...)
	r := w.run(args...)
	if _, destructive, isRefused := strings.Cut(r.plan, "destructive changes"); isRefused {
		if r.code != 1 || len(r.writes) > 0 {
			w.fatalf("a destructive plan wasn't refused\n%s", r)
		}
		allowed := []string{"Namespace blog", "Namespace db", "Secret blog/keys", "Secret db/db"}
		for _, change := range changePattern.FindAllStringSubmatch(destructive, -1) {
			if change[1] != "-" || !slices.Contains(allowed, change[2]) {
				w.fatalf("routine work needs consent: %s\n%s", change[0], r)
			}
			args = append(args, "--allow-prune="+change[2])
		}
		r = w.run(args...)
	}
	if r.code != 0 {
		w.fatalf("it failed\n%s", r)
	}
	if diff := w.run(append([]string{"diff", "prod"}, only...)...); diff.code != 0 {
		w.fatalf("something is left to do\n%s\n%s", r, diff)
	}
}

// conflict gives an add-on an object that the other team has.
func (w *world) conflict() {
	w.project.conflict = w.pick("ConfigMap", "Secret")
	r := w.run("create", "prod", "--yes", "--allow-prune")
	_, message, _ := strings.Cut(r.output, "error: ")
	if r.code != 1 || len(r.writes) > 0 || !strings.Contains(message, w.project.conflict+" shop/taken") {
		w.fatalf("the conflict wasn't refused by name\n%s", r)
	}
	w.project.conflict = ""
}

func (w *world) purge() {
	r := w.run("destroy", "prod", "--purge", "--yes")
	if r.code != 0 || strings.Contains(r.output, "nothing is left") {
		w.fatalf("it failed, or hides the other team's objects\n%s", r)
	}
	if all := w.s3.Versions(w.t, ""); !slices.Equal(all, w.theirVersions) {
		w.fatalf("the bucket has more than the other team's objects:\n%s\n%s", strings.Join(all, "\n"), r)
	}
	for _, path := range []string{"secrets/shop/admin", "secrets/db/db", "configmaps/default/moving"} {
		if w.get(path) != nil {
			w.fatalf("%s is left\n%s", path, r)
		}
	}
	clear(w.secrets)
}
