// SPDX-License-Identifier: Apache-2.0

package files

import (
	"io/fs"
	"slices"
	"sync"
)

// Snapshot returns a file system whose fs.ReadFile and fs.ReadDir repeat their first result for each name, errors
// included. So an edit doesn't reach a run that has already shown its plan.
func Snapshot(files fs.FS) fs.FS { return &snapshot{FS: files} }

type snapshot struct {
	fs.FS
	files, folders sync.Map // by name: a function that reads once
}

func (s *snapshot) ReadFile(name string) ([]byte, error) {
	return readOnce(&s.files, name, func() ([]byte, error) { return fs.ReadFile(s.FS, name) })
}

func (s *snapshot) ReadDir(name string) ([]fs.DirEntry, error) {
	return readOnce(&s.folders, name, func() ([]fs.DirEntry, error) { return fs.ReadDir(s.FS, name) })
}

func (s *snapshot) Stat(name string) (fs.FileInfo, error) { return fs.Stat(s.FS, name) }

func (s *snapshot) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(s.FS, name) }

func (s *snapshot) ReadLink(name string) (string, error) { return fs.ReadLink(s.FS, name) }

func readOnce[T any](cache *sync.Map, name string, read func() ([]T, error)) ([]T, error) {
	once, _ := cache.LoadOrStore(name, sync.OnceValues(read))
	content, err := once.(func() ([]T, error))()
	return slices.Clone(content), err
}
