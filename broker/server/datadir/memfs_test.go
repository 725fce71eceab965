package datadir

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
)

// memFS is an in-memory FS that knows which changes are durable. It can fail any one
// operation that changes it. It is not safe for concurrent use.
type memFS struct {
	files   map[string]*memFile
	durable map[string]*memFile         // the directory as of its last sync
	pending []func(map[string]*memFile) // directory changes since the last sync

	changes int   // number of mutating operations so far
	failAt  int   // which mutating operation is the first to fail, counting from 1; 0 for none
	failure error // the error to inject; after errCrash, all later mutating operations fail too
}

var errCrash = errors.New("the machine has crashed")

type memFile struct {
	fs            *memFS
	data, durable []byte
}

func newMemFS(content map[string][]byte) *memFS {
	m := &memFS{files: map[string]*memFile{}}
	for name, data := range content {
		m.files[name] = &memFile{fs: m, data: bytes.Clone(data), durable: data}
	}
	m.durable = maps.Clone(m.files)
	return m
}

// content returns the files as a running process sees them.
func (m *memFS) content() map[string][]byte {
	out := map[string][]byte{}
	for name, f := range m.files {
		out[name] = f.data
	}
	return out
}

// afterPowerLoss returns the files without their unsynced data. The keep callback selects
// the unsynced directory changes that survive.
func (m *memFS) afterPowerLoss(keep func(change int) bool) map[string][]byte {
	files := maps.Clone(m.durable)
	for i, change := range m.pending {
		if keep(i) {
			change(files)
		}
	}
	out := map[string][]byte{}
	for name, f := range files {
		out[name] = f.durable
	}
	return out
}

// change counts a mutating operation and returns the error to inject for it, if any.
func (m *memFS) change() error {
	if m.changes++; m.changes == m.failAt || m.failAt != 0 && m.changes > m.failAt && errors.Is(m.failure, errCrash) {
		return m.failure
	}
	return nil
}

func (m *memFS) changeDirectory(do func(map[string]*memFile)) error {
	err := m.change()
	if err == nil {
		do(m.files)
		m.pending = append(m.pending, do)
	}
	return err
}

func (m *memFS) Lock() (io.Closer, error) { return io.NopCloser(nil), nil }

func (m *memFS) List() ([]string, error) { return slices.Sorted(maps.Keys(m.files)), nil }

func (m *memFS) Create(name string) (File, error) {
	f := &memFile{fs: m}
	return f, m.changeDirectory(func(files map[string]*memFile) { files[name] = f })
}

func (m *memFS) Open(name string) (File, error) {
	if f := m.files[name]; f != nil {
		return f, nil
	}
	return nil, fs.ErrNotExist
}

func (m *memFS) Rename(from, to string) error {
	f := m.files[from]
	if f == nil {
		return fs.ErrNotExist
	}
	return m.changeDirectory(func(files map[string]*memFile) {
		delete(files, from)
		files[to] = f
	})
}

func (m *memFS) Remove(name string) error {
	if m.files[name] == nil {
		return fs.ErrNotExist
	}
	return m.changeDirectory(func(files map[string]*memFile) { delete(files, name) })
}

func (m *memFS) Sync() error {
	err := m.change()
	if err == nil {
		m.durable, m.pending = maps.Clone(m.files), nil
	}
	return err
}

func (f *memFile) ReadAt(p []byte, at int64) (int, error) {
	return bytes.NewReader(f.data).ReadAt(p, at)
}

// WriteAt writes p, or only half of it if an error is injected.
func (f *memFile) WriteAt(p []byte, at int64) (int, error) {
	err := f.fs.change()
	if err != nil {
		p = p[:len(p)/2]
	}
	f.data = append(f.data, make([]byte, max(0, int(at)+len(p)-len(f.data)))...)
	return copy(f.data[at:], p), err
}

func (f *memFile) Sync() error {
	err := f.fs.change()
	if err == nil {
		f.durable = bytes.Clone(f.data)
	}
	return err
}

func (f *memFile) Size() (int64, error) { return int64(len(f.data)), nil }

func (f *memFile) Close() error { return nil }
