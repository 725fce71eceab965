package datadir

import (
	"errors"
	"io/fs"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxOpenFiles is the number of journal files that stay open. The others are reopened
	// on demand, so the size of a journal is not bounded by the limit on open files.
	maxOpenFiles = 16

	// descriptorPause is the delay before an operation that found no free descriptor is
	// retried.
	descriptorPause = 20 * time.Millisecond
)

// descriptors is an FS that economizes on file descriptors. It closes the least recently
// used journal files, and treats a lack of descriptors as a delay instead of a disk failure.
type descriptors struct {
	FS
	maxOpen int

	mu    sync.Mutex
	open  []*journalFile // least recently used first
	pause func() bool    // waits for a free descriptor and reports whether to try again; if nil, there is no wait
}

// waitUntil makes operations wait for a free descriptor until stop is closed.
func (d *descriptors) waitUntil(stop <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pause = func() bool {
		select {
		case <-time.After(descriptorPause):
			return true
		case <-stop:
			return false
		}
	}
}

// retry repeats op while it fails because the process or the machine has no free
// descriptor. Such a failure has no effect on the disk.
func (d *descriptors) retry(op func() error) error {
	for {
		err := op()
		if !errors.Is(err, unix.EMFILE) && !errors.Is(err, unix.ENFILE) {
			return err
		}
		d.mu.Lock()
		freed, pause := d.closeIdle(), d.pause
		d.mu.Unlock()
		if !freed && (pause == nil || !pause()) {
			return err
		}
	}
}

func (d *descriptors) Create(name string) (f File, err error) {
	err = d.retry(func() error { f, err = d.FS.Create(name); return err })
	return f, err
}

func (d *descriptors) Open(name string) (f File, err error) {
	err = d.retry(func() error { f, err = d.FS.Open(name); return err })
	return f, err
}

func (d *descriptors) Sync() error { return d.retry(d.FS.Sync) }

// closeIdle closes the least recently used file that is not in use, and reports whether
// there was one. A file with unsynced writes stays open, because a sync through another
// descriptor might not report that they failed. The caller holds d.mu.
func (d *descriptors) closeIdle() bool {
	i := slices.IndexFunc(d.open, func(j *journalFile) bool { return j.users == 0 && !j.dirty })
	if i < 0 {
		return false
	}
	_ = d.open[i].file.Close() // everything in the file is durable
	d.open[i].file = nil
	d.open = slices.Delete(d.open, i, i+1)
	return true
}

// unlist removes j from the open files. The caller holds d.mu.
func (d *descriptors) unlist(j *journalFile) {
	if i := slices.Index(d.open, j); i >= 0 {
		d.open = slices.Delete(d.open, i, i+1)
	}
}

// touch makes j the most recently used open file. The caller holds d.mu.
func (d *descriptors) touch(j *journalFile) {
	d.unlist(j)
	for len(d.open) >= d.maxOpen {
		if !d.closeIdle() {
			break
		}
	}
	d.open = append(d.open, j)
}

// adopt takes over f, an open file without unsynced writes.
func (d *descriptors) adopt(name string, f File) *journalFile {
	d.mu.Lock()
	defer d.mu.Unlock()
	j := &journalFile{owner: d, name: name, file: f}
	d.touch(j)
	return j
}

// journalFile is a File that holds a descriptor only while it is in use or was used
// recently.
type journalFile struct {
	owner *descriptors
	name  string

	// These two fields belong to the goroutine that executes the reads.
	size        int64 // 0 until the file is complete and has been read ahead
	readAheadTo int64 // the blocks before this position have had their turn

	// The following fields are guarded by owner.mu.
	file   File // nil while the file has no descriptor
	users  int  // operations in progress
	dirty  bool // written since the last successful sync
	closed bool
}

// acquire returns the open file. Unless it fails, the caller must call release.
func (j *journalFile) acquire() (File, error) {
	d := j.owner
	d.mu.Lock()
	defer d.mu.Unlock()
	if j.file == nil && !j.closed {
		d.mu.Unlock()
		f, err := d.Open(j.name)
		d.mu.Lock()
		switch {
		case err != nil:
			return nil, err
		case j.file == nil && !j.closed:
			j.file = f
		default:
			_ = f.Close() // another goroutine opened or closed the file in the meantime
		}
	}
	if j.closed {
		return nil, fs.ErrClosed
	}
	j.users++
	d.touch(j)
	return j.file, nil
}

// access says how an operation affected the unsynced writes of a file.
type access uint8

const (
	unchanged access = iota
	written
	synced
)

func (j *journalFile) release(how access) {
	j.owner.mu.Lock()
	defer j.owner.mu.Unlock()
	j.users--
	if how != unchanged {
		j.dirty = how == written
	}
}

func (j *journalFile) ReadAt(p []byte, at int64) (int, error) {
	f, err := j.acquire()
	if err != nil {
		return 0, err
	}
	defer j.release(unchanged)
	return f.ReadAt(p, at)
}

func (j *journalFile) Size() (int64, error) {
	f, err := j.acquire()
	if err != nil {
		return 0, err
	}
	defer j.release(unchanged)
	return f.Size()
}

func (j *journalFile) WriteAt(p []byte, at int64) (int, error) {
	f, err := j.acquire()
	if err != nil {
		return 0, err
	}
	defer j.release(written)
	return f.WriteAt(p, at)
}

// Sync must not run concurrently with WriteAt.
func (j *journalFile) Sync() error {
	f, err := j.acquire()
	if err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		j.release(unchanged)
		return err
	}
	j.release(synced)
	return nil
}

func (j *journalFile) Close() error {
	if f := j.disown(); f != nil {
		return f.Close()
	}
	return nil
}

// detach ends the use of j and returns its open file, which the caller may then rename and
// must close.
func (j *journalFile) detach() (File, error) {
	if _, err := j.acquire(); err != nil {
		return nil, err
	}
	return j.disown(), nil
}

// disown marks j as closed and returns its open file, or nil if it has none.
func (j *journalFile) disown() File {
	j.owner.mu.Lock()
	defer j.owner.mu.Unlock()
	f := j.file
	j.file, j.closed = nil, true
	j.owner.unlist(j)
	return f
}
