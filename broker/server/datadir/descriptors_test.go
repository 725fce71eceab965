package datadir

import (
	"io/fs"
	"testing"

	"golang.org/x/sys/unix"
)

// scarceFS is an FS with a limit on open files. A directory sync needs a descriptor too.
type scarceFS struct {
	FS
	free    int
	refused func() // called after each refusal; may be nil
}

type scarceFile struct {
	File
	fs *scarceFS
}

func (s *scarceFS) check() error {
	if s.free > 0 {
		return nil
	}
	if s.refused != nil {
		s.refused()
	}
	return &fs.PathError{Op: "open", Err: unix.EMFILE}
}

func (s *scarceFS) take(open func(string) (File, error), name string) (File, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	s.free--
	return scarceFile{f, s}, nil
}

func (s *scarceFS) Open(name string) (File, error)   { return s.take(s.FS.Open, name) }
func (s *scarceFS) Create(name string) (File, error) { return s.take(s.FS.Create, name) }

func (s *scarceFS) Sync() error {
	if err := s.check(); err != nil {
		return err
	}
	return s.FS.Sync()
}

func (f scarceFile) Close() error { f.fs.free++; return f.File.Close() }

// openJournal opens a journal in which each file consists of its own number.
func openJournal(t *testing.T, files uint64, free int) (*Disk, *scarceFS) {
	t.Helper()
	content := map[string][]byte{}
	for n := range files {
		content[FileName(n+1)] = []byte{byte(n + 1)}
	}
	dir := &scarceFS{FS: newMemFS(content), free: free}
	d := New(dir, nil)
	for n := range files {
		if _, err := d.Open(n + 1); err != nil {
			t.Fatal(err)
		}
	}
	return d, dir
}

func TestLargeJournalNeedsFewDescriptors(t *testing.T) {
	const files, limit = 200, 100
	d, dir := openJournal(t, files, limit)
	if err := d.Recycle(1, files+1, []byte{files + 1}); err != nil {
		t.Fatal(err)
	}
	if err := d.remove(2); err != nil {
		t.Fatal(err)
	}
	for n := uint64(3); n <= files+1; n++ {
		if got, err := d.ReadAt(n, 0, 1); err != nil || got[0] != byte(n) {
			t.Fatalf("file %d: got %v, %v", n, got, err)
		}
		if open := limit - dir.free; open > maxOpenFiles {
			t.Fatalf("%d files are open", open)
		}
	}
	if err := d.Close(); err != nil || dir.free != limit {
		t.Errorf("after Close, %d files are open; error: %v", limit-dir.free, err)
	}
}

func TestFileWithUnsyncedWritesStaysOpen(t *testing.T) {
	d, _ := openJournal(t, 3*maxOpenFiles, 100)
	staysOpen := func() bool {
		for n := uint64(2); n <= 3*maxOpenFiles; n++ {
			if _, err := d.ReadAt(n, 0, 1); err != nil {
				t.Fatal(err)
			}
		}
		return d.file(1).file != nil
	}
	if err := d.Write(1, 0, []byte{9}); err != nil || !staysOpen() {
		t.Errorf("the file was closed before its sync; error: %v", err)
	}
	if err := d.sync(1); err != nil || staysOpen() {
		t.Errorf("the file stays open after its sync; error: %v", err)
	}
}

func TestLackOfDescriptorsOnlyDelaysTheDisk(t *testing.T) {
	for name, op := range map[string]func(*Disk) error{
		"recycle": func(d *Disk) error { return d.Recycle(1, 2, []byte{2}) },
		"remove":  func(d *Disk) error { return d.remove(1) },
		"create":  func(d *Disk) error { return d.Create(2, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			d, dir := openJournal(t, 1, 1)
			d.descriptors.waitUntil(make(chan struct{}))
			dir.free, dir.refused = -2, func() { dir.free++ } // others hold the descriptors, and return them one by one
			if err := op(d); err != nil {
				t.Error(err)
			}
		})
	}
}
