package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"

	"pestle/faults"
	"pestle/faults/disk/powerloss"
	"pestle/history/random"
)

// Loose is a Disk that manages file contents but not names. It backs a FUSE file system
// that unmodified programs use. Files are identified by their inode number in the real file
// system.
//
// Its state lives only in memory. The real file system decides what a power loss destroys,
// except for data whose sync failed (see Rewind), or unless LoseWrites is called.
type Loose struct {
	Disk

	// Requests counts the requests for which a program has waited. The file system raises it.
	Requests atomic.Int64

	files     map[uint64]*held
	unswept   int // the operations since the latest sweep
	onChange  func(file uint64)
	notifying map[uint64]bool // files whose contents a fault has changed, and whose callback has not run yet
}

// held is an open real file. It stays open until it is unlinked and no caller uses it.
type held struct {
	*os.File
	users int
}

// NewLoose returns a Loose with no files.
func NewLoose() *Loose {
	l := &Loose{files: map[uint64]*held{}, notifying: map[uint64]bool{}}
	l.Disk = Disk{store: l, unit: pageSize, m: newMedium(), faults: map[faults.Kind]*fault{}, changed: make(chan struct{})}
	return l
}

// OnSpoiled registers a callback for each file whose contents were changed by injecting or
// healing a fault. The caller can use it to invalidate caches.
func (l *Loose) OnSpoiled(tell func(file uint64)) {
	l.lock()
	defer l.mu.Unlock()
	l.onChange = tell
}

// link implements store.
func (l *Loose) link(file uint64) string {
	return fmt.Sprintf("/proc/self/fd/%d", l.files[file].Fd())
}

// note implements store.
func (l *Loose) note(r record) error {
	l.m.apply(&r)
	if r.Hurt == nil || l.onChange == nil || l.notifying[r.Hurt.File] {
		return nil
	}
	file, tell := r.Hurt.File, l.onChange
	l.notifying[file] = true
	go func() {
		l.lock() // wait until the change to the file is complete
		delete(l.notifying, file)
		l.mu.Unlock()
		tell(file)
	}()
	return nil
}

// Open takes ownership of f, which must be open for reading and writing. It returns a File
// with fault injection and the underlying real file. The real file stays open until Close
// and must not be written directly.
func (l *Loose) Open(f *os.File) (*File, *os.File, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	number := numberOf(info)
	l.lock()
	defer l.mu.Unlock()
	if l.files[number] == nil {
		l.files[number] = &held{File: f}
		l.m.apply(&record{Adopt: &adopted{Name: strconv.FormatUint(number, 10), File: number, Size: info.Size()}})
	} else if err := f.Close(); err != nil {
		return nil, nil, err
	}
	l.follow(number, f.Name())
	real := l.files[number]
	real.users++
	return &File{disk: &l.Disk, id: number, name: f.Name(), file: real.File}, real.File, nil
}

func numberOf(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

// Close releases one reference to a file returned by Open.
func (l *Loose) Close(f *File) {
	l.lock()
	defer l.mu.Unlock()
	l.files[f.id].users--
	l.sweepIfDue()
}

// checksPerOperation limits the average cost of the sweeps. With a check of every file in every operation,
// a broker with thousands of files would take minutes to start.
const checksPerOperation = 32

// sweepIfDue is called after each operation that may have freed a file.
func (l *Loose) sweepIfDue() {
	l.unswept++
	if l.unswept*checksPerOperation >= len(l.files) {
		l.sweep()
	}
}

// sweep closes and forgets the files that have been unlinked and are no longer in use.
func (l *Loose) sweep() {
	l.unswept = 0
	for number, f := range l.files {
		if f.users > 0 {
			continue
		}
		info, err := f.Stat()
		if err == nil && info.Sys().(*syscall.Stat_t).Nlink > 0 {
			continue
		}
		f.File.Close()
		delete(l.files, number)
		delete(l.contents, number)
		l.m.apply(&record{Enter: []entry{{strconv.FormatUint(number, 10), 0}}})
		l.m.apply(&record{Entered: l.m.Seq})
	}
}

// Change runs the callback, an operation on file names or sizes, under the active faults.
// Pass true if the operation needs disk space; it then fails on a full disk.
func (l *Loose) Change(room bool, do func() error) error { return l.change(room, noFile, do) }

// Create is Change for the creation of a file. The path has the form of the names of the files given to Open.
func (l *Loose) Create(path string, do func() error) error {
	return l.change(true, l.newFile(path), do)
}

// Allocate is Change for an operation that reserves space for a file.
func (l *Loose) Allocate(f *File, do func() error) error {
	return l.change(true, l.growingFile(f.id, nil), do)
}

func (l *Loose) change(room bool, target subject, do func() error) error {
	began := l.begin()
	defer l.end(began, createTime)
	if room && l.shouldFail(faults.DiskFull, target) {
		return syscall.ENOSPC
	}
	err := do()
	l.sweepIfDue()
	return err
}

// Full reports whether a disk-full fault on all files is active. If so, it records that the fault took
// effect.
func (l *Loose) Full() bool {
	l.lock()
	defer l.mu.Unlock()
	return l.shouldInject(faults.DiskFull)
}

// FailsOpen reports whether a disk-read-error fault fails the opening of an existing file, as an
// unreadable inode would. If so, it records that the fault took effect.
func (l *Loose) FailsOpen() bool {
	l.lock()
	defer l.mu.Unlock()
	const quarter = 250 // at the full rate, a start would rarely get as far as a read
	f := l.faults[faults.DiskReadError]
	return f != nil && f.draw.Permille(quarter) && l.shouldInject(faults.DiskReadError)
}

// FailsDirectorySync reports whether an fsync-error fault fails the sync of a directory. If so, it
// records that the fault took effect.
func (l *Loose) FailsDirectorySync() bool {
	l.lock()
	defer l.mu.Unlock()
	if f := l.faults[faults.FsyncError]; f != nil && f.Action == faults.ActionFilesOnly {
		return false
	}
	return l.shouldInject(faults.FsyncError)
}

// Resized records a change of a file's size that was not caused by a write.
func (l *Loose) Resized(number uint64, size int64) {
	l.lock()
	defer l.mu.Unlock()
	l.m.apply(&record{Truncate: &cut{number, size}})
}

// Idle sets whether the disk is idle, meaning that no live process uses it. An idle disk
// blocks no operations, so that a killed process can exit. Going idle also cancels the
// remaining failures of faults such as "fail the next 3 syncs".
func (l *Loose) Idle(idle bool) {
	l.lock()
	defer l.mu.Unlock()
	l.idle = idle
	for _, f := range l.faults {
		if idle && f.Count > 0 {
			f.left = 0
		}
	}
	l.wake()
}

// Synced marks all pending writes as durable.
func (l *Loose) Synced() {
	l.lock()
	defer l.mu.Unlock()
	l.m.persist(func(*operation) bool { return true })
}

// LoseWrites keeps, drops or tears each unsynced write in the real files, as chosen by seed. With
// faults.ModelUntorn or faults.ModelTotal, it drops them all. No process may be using the files.
func (l *Loose) LoseWrites(model string, seed uint64) (powerloss.Loss, error) {
	l.lock()
	defer l.mu.Unlock()
	l.sweep()
	loss := powerloss.Loss{Dropped: int64(len(l.m.Pending))}
	if model == faults.ModelUntorn || model == faults.ModelTotal {
		l.m.Pending = nil
	} else {
		loss = l.m.lose(powerloss.Draw(random.New(seed, "power-loss"), len(l.m.Pending)))
	}
	for _, file := range l.m.survivors() {
		if len(l.m.Files[file].Base) == 0 {
			continue
		}
		if err := l.rollBackFile(file); err != nil {
			return loss, fmt.Errorf("roll a file back after a power loss: %w", err)
		}
	}
	l.m.settle()
	return loss, nil
}

// Rewind reverts the writes whose sync failed in all files under dir, and treats all other
// data as durable. Call it after a power loss. Until then such writes stay readable, as
// they would from the page cache.
func (l *Loose) Rewind(dir string) error {
	l.lock()
	defer l.mu.Unlock()
	lost := l.m
	lost.persist(func(*operation) bool { return true })
	l.m = newMedium()
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		node := lost.Files[numberOf(info)]
		if node == nil || len(node.Base) == 0 {
			return nil
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		for s, base := range node.Base {
			if room := info.Size() - s*sectorSize; err == nil && room > 0 {
				_, err = f.WriteAt(whole(base)[:min(room, sectorSize)], s*sectorSize)
			}
		}
		return errors.Join(err, f.Sync(), f.Close())
	})
}

// Detach closes the real files, so that their file system can be unmounted.
func (l *Loose) Detach() {
	l.lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		f.File.Close()
	}
	clear(l.files)
	clear(l.contents)
}
