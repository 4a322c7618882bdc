// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

// fill puts n objects side by side.
func fill(t *testing.T, b *store.S3, format string, n int) {
	t.Helper()
	var g errgroup.Group
	g.SetLimit(16)
	for i := range n {
		g.Go(func() error { return b.Put(t.Context(), fmt.Sprintf(format, i), []byte("x")) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
}

func TestListGivesAllPagesSorted(t *testing.T) {
	t.Parallel()
	s := testservers.S3(t)
	b := open(t, config(s))
	fill(t, b, "tokens/%04d.age", 1100) // a page has a thousand
	fill(t, b, "tokens-%d.json", 3)
	beside := config(s)
	beside.Prefix = "env2"
	fill(t, open(t, beside), "tokens/%04d.age", 3)

	entries, err := b.List(t.Context(), "tokens/")
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 1100 {
		t.Fatalf("%d entries", len(entries))
	}
	for i, e := range entries {
		if e.Key != fmt.Sprintf("tokens/%04d.age", i) || e.Size != 1 || time.Since(e.Modified).Abs() > time.Hour {
			t.Fatalf("entry %d is %+v", i, e)
		}
	}
	if all, err := b.List(t.Context(), ""); err != nil || len(all) != 1103 {
		t.Errorf("the whole prefix: %d, %v", len(all), err)
	}
	if none, err := b.List(t.Context(), "nothing/"); err != nil || len(none) != 0 {
		t.Errorf("nothing: %v, %v", none, err)
	}
}
