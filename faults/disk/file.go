package disk

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"pestle/faults"
)

// File is one open file of a Disk.
type File struct {
	disk *Disk
	id   uint64
	name string // its path when it was opened
	file *os.File
}

// Close closes the file without syncing it. Faults do not affect Close.
func (f *File) Close() error { return f.file.Close() }

// Number returns the file's ID, which is unique within its disk.
func (f *File) Number() uint64 { return f.id }

// Size returns the length in bytes.
func (f *File) Size() (int64, error) {
	f.disk.begin()
	defer f.disk.mu.Unlock()
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// pathError wraps an injected errno in the error that the os package would return for op.
func (f *File) pathError(op string, err syscall.Errno) error {
	return &fs.PathError{Op: op, Path: f.name, Err: err}
}

// ReadAt reads like os.File.ReadAt.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	began := f.disk.begin()
	defer f.disk.end(began, readTime)
	if f.disk.shouldFail(faults.DiskReadError, f.disk.existingFile(f.id, nil)) {
		return 0, f.pathError("read", syscall.EIO)
	}
	return f.file.ReadAt(p, off)
}

// WriteAt writes like os.File.WriteAt. Growing a file fails on a full disk.
func (f *File) WriteAt(p []byte, off int64) (int, error) {
	began := f.disk.begin()
	defer f.disk.end(began, writeTime)
	if off < 0 {
		return 0, f.pathError("write", syscall.EINVAL)
	}
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	switch n := int64(len(p)); {
	case off+n > info.Size() && f.disk.shouldFail(faults.DiskFull, f.disk.growingFile(f.id, p)):
		return 0, f.pathError("write", syscall.ENOSPC)
	case n > 0 && f.disk.shouldFail(faults.DiskWriteShort, f.disk.existingFile(f.id, p)):
		kept := f.disk.faults[faults.DiskWriteShort].draw.Below(n)
		done, err := f.put(p[:kept], off)
		return done, errors.Join(err, f.pathError("write", syscall.EIO))
	}
	return f.put(p, off)
}

// put writes p to the real file and records the write as unsynced.
func (f *File) put(p []byte, off int64) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	unit := f.disk.unit
	first := off / unit * unit
	before := make([]byte, (off+int64(len(p))+unit-1)/unit*unit-first)
	if _, err := readFull(f.file, before, first); err != nil {
		return 0, err
	}
	n, failed := f.file.WriteAt(p, off)
	if n == 0 {
		return 0, failed
	}
	w := &written{File: f.id, Off: off, N: int64(n), First: first / sectorSize, Before: before, After: slices.Clone(before)}
	copy(w.After[off-first:], p[:n])
	if len(bytes.Trim(w.Before, "\x00")) == 0 {
		w.Before = nil
	}
	if err := f.disk.store.note(record{Write: w}); err != nil {
		return 0, err
	}
	return n, failed
}

// Sync makes earlier writes durable. As on Linux, a failure is reported only once: the
// affected writes are not durable, even if a later Sync succeeds.
func (f *File) Sync() error {
	d := f.disk
	began := d.begin()
	dirty := d.m.dirty(f.id)
	done := &synced{File: f.id, Upto: d.m.Seq, Drop: dirty && d.shouldFail(faults.FsyncError, d.existingFile(f.id, nil))}
	if dirty && !done.Drop && d.options.Lying {
		d.mu.Unlock()
		return nil
	}
	d.mu.Unlock()
	var err error
	if !done.Drop {
		err = datasync(f.file)
	}
	if dirty && d.options.Slow {
		time.Sleep(spinningSyncTime - time.Since(began))
	}
	d.delayIfSlow(began, syncTime)
	d.lock()
	defer d.mu.Unlock()
	if err != nil || !dirty {
		return err
	}
	if done.Drop {
		return errors.Join(f.pathError("sync", syscall.EIO), d.store.note(record{Synced: done}))
	}
	wrong, err := d.drawBadWrites(f, done.Upto)
	if err == nil {
		err = d.store.note(record{Synced: done})
	}
	if err == nil {
		err = d.corrupt(wrong)
	}
	return err
}

// roundUp rounds off up to a multiple of the sector size.
func roundUp(off int64) int64 { return (off + sectorSize - 1) / sectorSize * sectorSize }

// readFull fills p from offset off, padding with zeros past the end of the file.
func readFull(f io.ReaderAt, p []byte, off int64) (int, error) {
	n, err := f.ReadAt(p, off)
	if errors.Is(err, io.EOF) {
		clear(p[n:])
		return len(p), nil
	}
	return n, err
}

// begin locks the disk for an operation, first blocking while the disk is stuck. It returns
// the time at which it was called.
func (d *Disk) begin() time.Time {
	began := time.Now()
	d.lock()
	for counted := false; ; counted = true {
		stuck := d.faults[faults.DiskStuck]
		if stuck == nil || d.idle {
			return began
		}
		if !counted {
			d.recordHit(stuck)
		}
		changed := d.changed
		d.mu.Unlock()
		<-changed
		d.lock()
	}
}

// lock acquires d.mu. After a power loss it blocks forever.
func (d *Disk) lock() {
	d.mu.Lock()
	if d.frozen {
		d.mu.Unlock()
		select {}
	}
}

// end unlocks the disk after an operation and applies any disk-slow delay.
func (d *Disk) end(began time.Time, least time.Duration) {
	d.mu.Unlock()
	d.delayIfSlow(began, least)
}

// delayIfSlow stretches an operation to Factor times its duration while a disk-slow fault
// is active. The last argument is the minimum duration of the operation on a healthy disk.
func (d *Disk) delayIfSlow(began time.Time, least time.Duration) {
	took := max(time.Since(began), least)
	for counted := false; ; counted = true {
		d.lock()
		slow, changed := d.faults[faults.DiskSlow], d.changed
		if slow == nil || d.idle {
			d.mu.Unlock()
			return
		}
		if !counted {
			d.recordHit(slow)
		}
		left := min(took, longestOperation/time.Duration(slow.Factor))*time.Duration(slow.Factor) - time.Since(began)
		d.mu.Unlock()
		if left <= 0 {
			return
		}
		timer := time.NewTimer(left)
		select {
		case <-timer.C:
		case <-changed:
		}
		timer.Stop()
	}
}

// longestOperation caps the duration of one operation under a disk-slow fault.
const longestOperation = 1000 * time.Second
