// SPDX-License-Identifier: Apache-2.0

// Package checkout records which checkout of a project each input of an environment was applied from, and finds
// out whether another checkout would undo newer work. docs/adr/0048 has the rules.
package checkout

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/store"
)

// Origin identifies a checkout at the time of a run.
type Origin struct {
	Who    string `json:"who"`    // "ann@laptop"
	Folder string `json:"folder"` // digest of the machine's name and the folder of the environment file

	// The rest is empty without Git.
	Commit  string `json:"commit,omitempty"`
	Time    int64  `json:"time,omitempty"`    // of the commit, in seconds since 1970
	Content string `json:"content,omitempty"` // digest of the environment's files in the commit
	IsDirty bool   `json:"dirty,omitempty"`   // these files had changes that the commit lacks
}

// Checkout is the project that a run reads.
type Checkout struct {
	Origin
	top   string   // of the Git work tree
	paths []string // the environment's files and folders, relative to top
}

// Open describes the checkout with an environment file and the folders that it uses. file is empty for a built-in
// environment. The checkout has no commit if Git is missing, fails, or doesn't track the file.
func Open(ctx context.Context, file string, folders []string) *Checkout {
	c := &Checkout{Origin: Origin{Who: store.CurrentUser()}}
	if file == "" {
		return c
	}
	file = resolve(file)
	host, _ := os.Hostname() // without it, the path still tells folders apart
	c.Folder, c.top = digest(host+"\n"+filepath.Dir(file)), filepath.Dir(file)
	if c.git(ctx, "ls-files", "--", file) == "" {
		return c
	}
	c.top = c.git(ctx, "rev-parse", "--show-toplevel")
	for _, path := range append([]string{file}, folders...) {
		if relative, err := filepath.Rel(c.top, resolve(path)); err == nil && filepath.IsLocal(relative) {
			c.paths = append(c.paths, relative)
		}
	}
	seconds, commit, _ := strings.Cut(c.git(ctx, "rev-list", "-1", "--timestamp", "HEAD", "--"), " ")
	c.Commit, c.Content = commit, c.content(ctx, commit)
	c.Time, _ = strconv.ParseInt(seconds, 10, 64) // 0 before the first commit
	c.IsDirty = c.gitOnPaths(ctx, "status", "--porcelain", "--untracked-files=normal") != ""
	return c
}

// undoes says why the checkout may not change an input that was last applied from last; "" if it may.
// isSuperseded reports whether the input would get a value that it had before.
func (c *Checkout) undoes(ctx context.Context, last Origin, isSuperseded bool) string {
	if last.Commit != "" && c.Commit != "" {
		if !c.hasCommit(ctx, last, isSuperseded) {
			const short = 12
			return "from commit " + last.Commit[:min(short, len(last.Commit))] + ", which this checkout lacks"
		}
		if !last.IsDirty || c.hasChangesSince(ctx, last) {
			return ""
		}
	}
	if isSuperseded && last.Folder != c.Folder {
		return "from another folder, after what this one has"
	}
	return ""
}

// hasCommit reports whether the history has the commit of last, or its files after a squash or a rebase.
func (c *Checkout) hasCommit(ctx context.Context, last Origin, isSuperseded bool) bool {
	if c.git(ctx, "merge-base", "--end-of-options", last.Commit, c.Commit) == last.Commit {
		return true
	}
	later := c.gitOnPaths(ctx, "rev-list", "--max-count=100", "--max-age="+strconv.FormatInt(last.Time, 10), c.Commit)
	if slices.ContainsFunc(strings.Fields(later), func(id string) bool { return c.content(ctx, id) == last.Content }) {
		return true
	}
	if c.git(ctx, "rev-parse", "--is-shallow-repository") != "true" {
		return false
	}
	// The commit may lie before the point where the history was cut, if that point isn't older.
	for line := range strings.Lines(c.git(ctx, "rev-list", "--max-parents=0", "--timestamp", c.Commit)) {
		text, oldest, _ := strings.Cut(strings.TrimSpace(line), " ")
		seconds, _ := strconv.ParseInt(text, 10, 64)
		isChild := strings.Contains(c.git(ctx, "cat-file", "commit", oldest), "\nparent "+last.Commit+"\n")
		if isChild || seconds > last.Time || seconds == last.Time && !isSuperseded {
			return true
		}
	}
	return false
}

// hasChangesSince reports whether later commits may have the changes that were not committed in last.
func (c *Checkout) hasChangesSince(ctx context.Context, last Origin) bool {
	return c.gitOnPaths(ctx, "rev-list", "-1", "--ignore-missing", c.Commit, "^"+last.Commit) != ""
}

func (c *Checkout) content(ctx context.Context, commit string) string {
	return digest(c.gitOnPaths(ctx, "ls-tree", commit))
}

func (c *Checkout) gitOnPaths(ctx context.Context, args ...string) string {
	return c.git(ctx, slices.Concat(args, []string{"--"}, c.paths)...)
}

const gitTimeout = time.Minute

// git returns the output of a command that only reads; "" if it fails.
func (c *Checkout) git(ctx context.Context, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, gitTimeout)
	defer cancel()
	options := []string{"--no-optional-locks", "--literal-pathspecs", "-C", c.top}
	out, err := exec.CommandContext(ctx, "git", append(options, args...)...).Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// resolve returns the absolute path without symbolic links, as far as it can be found.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}
