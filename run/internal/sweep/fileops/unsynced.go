package fileops

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"pestle/internal/filepoint"
)

// Unsynced remembers what a broker's writes have replaced since each file's last sync, so that they
// can be taken back as a power loss would. Where it is unsure, it counts data as synced. It is not
// safe for concurrent use.
type Unsynced struct {
	Dir string // the broker's data directory

	files  []*unsyncedFile
	mapped []os.FileInfo // the files that the broker can write unseen
	failed os.FileInfo   // the file whose sync has failed, or nil
}

type unsyncedFile struct {
	*os.File
	identity   os.FileInfo
	syncedSize int64       // its size on the disk, while replaced is not empty
	replaced   []byteRange // what each write since the last sync has replaced, oldest first
	dropped    []byteRange // what the disk has in place of the writes that a failed sync has dropped
}

// farthest is beyond the end of any file.
const farthest = 1 << 62

// byteRange is the earlier content of a part of a file.
type byteRange struct {
	offset, end int64
	data        []byte // the rest is beyond the earlier end of the file
}

// cut returns the part of the range between two offsets, which must overlap it.
func (r byteRange) cut(from, to int64) byteRange {
	from, to = max(from, r.offset), min(to, r.end)
	size := int64(len(r.data))
	return byteRange{offset: from, end: to, data: r.data[min(from-r.offset, size):min(to-r.offset, size)]}
}

// without returns the parts of some ranges that are not between two offsets.
func without(ranges []byteRange, from, to int64) (rest []byteRange) {
	for _, r := range ranges {
		if r.offset < from {
			rest = append(rest, r.cut(r.offset, from))
		}
		if r.end > to {
			rest = append(rest, r.cut(to, r.end))
		}
	}
	return rest
}

// Observe takes note of a call that is about to succeed.
func (u *Unsynced) Observe(c Call) {
	if c.Op == filepoint.SyncAll {
		for _, f := range slices.Clone(u.files) {
			u.settle(f)
		}
		return
	}
	isRelevant := slices.Contains([]filepoint.Op{filepoint.Write, filepoint.Sync, filepoint.Truncate, filepoint.Allocate, filepoint.Map}, c.Op)
	if !isRelevant || c.event.OnlyWritesBack {
		return
	}
	info, err := u.stat(c)
	if err != nil {
		return
	}
	if f := u.find(info); f != nil {
		f.clipDropped()
	}
	switch {
	case c.Op == filepoint.Allocate, c.Op == filepoint.Truncate && c.event.Offset >= info.Size():
		return
	case c.Op == filepoint.Write && u.remember(c, info):
		return
	case c.Op == filepoint.Map:
		u.mapped = append(u.mapped, info)
	}
	if f := u.find(info); f != nil {
		u.settle(f)
	}
}

// settle counts the writes to a file as synced.
func (u *Unsynced) settle(f *unsyncedFile) {
	f.replaced = nil
	if len(f.dropped) == 0 {
		f.Close()
		u.files = slices.DeleteFunc(u.files, func(other *unsyncedFile) bool { return other == f })
	}
}

// clipDropped forgets what a truncation has removed.
func (f *unsyncedFile) clipDropped() {
	if info, err := f.Stat(); err == nil {
		f.dropped = without(f.dropped, info.Size(), farthest)
	}
}

// locate returns a path of the file of a call that is being held.
func (u *Unsynced) locate(c Call) string {
	if _, err := os.Stat(c.event.Handle); err == nil {
		return c.event.Handle
	}
	return filepath.Join(u.Dir, c.Path)
}

func (u *Unsynced) stat(c Call) (os.FileInfo, error) { return os.Stat(u.locate(c)) }

func (u *Unsynced) find(info os.FileInfo) *unsyncedFile {
	if i := slices.IndexFunc(u.files, func(f *unsyncedFile) bool { return os.SameFile(f.identity, info) }); i >= 0 {
		return u.files[i]
	}
	return nil
}

// placeOf returns the offset of a write to a file of the given size, and whether the write syncs itself.
func placeOf(c Call, size int64) (offset int64, syncs bool, err error) {
	var flags int
	descriptor, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", c.event.TID, c.event.Descriptor)) // after an error, the scan fails
	_, err = fmt.Sscanf(string(descriptor), "pos:\t%d\nflags:\t%o", &offset, &flags)
	switch {
	case flags&syscall.O_APPEND != 0 || c.event.Appends:
		offset = size
	case c.event.Paged:
		offset = c.event.Offset
	}
	return offset, flags&syscall.O_DSYNC != 0 || c.event.Syncs, err
}

// remember saves what a write will replace, and reports whether the file then has writes that can be
// taken back.
func (u *Unsynced) remember(c Call, info os.FileInfo) bool {
	offset, syncs, err := placeOf(c, info.Size())
	end := offset + int64(c.event.Size)
	f := u.find(info)
	switch {
	case f != nil && err != nil:
		f.dropped = nil
	case f != nil:
		f.dropped = without(f.dropped, offset, end)
	}
	if err != nil {
		return false
	}
	if syncs {
		return f != nil && f.savePages(offset, end, info.Size())
	}
	if f == nil {
		file, err := openToRevert(u.locate(c), info.Mode())
		if err != nil {
			return false
		}
		f = &unsyncedFile{File: file, identity: info}
		u.files = append(u.files, f)
	}
	if len(f.replaced) == 0 {
		f.syncedSize = info.Size()
	}
	data, err := io.ReadAll(io.NewSectionReader(f, offset, end-offset))
	f.replaced = append(f.replaced, byteRange{offset: offset, end: end, data: data})
	return err == nil && !syncsEachWrite(f.File)
}

// savePages counts only the pages of a write that syncs itself as synced, and reports whether unsynced
// writes are left. size is that of the file before the write.
func (f *unsyncedFile) savePages(offset, end, size int64) bool {
	const page = 4096
	from, to := offset/page*page, (end+page-1)/page*page
	f.replaced = without(f.replaced, from, to)
	f.syncedSize = max(f.syncedSize, end, min(to, size))
	return len(f.replaced) > 0
}

// openToRevert opens a file for writing, even if the broker has created it as read-only.
func openToRevert(path string, mode os.FileMode) (*os.File, error) {
	const ownerAccess = 0o600
	if mode&ownerAccess != ownerAccess && os.Chmod(path, mode|ownerAccess) == nil {
		defer func() { _ = os.Chmod(path, mode) }() // it has just worked
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}

// SyncFailed selects the file of a sync for Lose. As in Linux, its unsynced writes stay readable, but
// no later sync saves them unless they are written again.
func (u *Unsynced) SyncFailed(c Call) {
	u.failed, _ = u.stat(c) // a file that is gone has nothing to lose
	if f := u.find(u.failed); f != nil && !c.event.IsHint {
		f.dropped = slices.Clone(f.replaced)
		f.clipDropped()
	}
}

// Retries reports whether a call syncs the file whose sync has failed.
func (u *Unsynced) Retries(c Call) bool {
	if c.Op != filepoint.Sync {
		return c.Op == filepoint.SyncAll && u.failed != nil
	}
	info, err := u.stat(c)
	return err == nil && os.SameFile(info, u.failed)
}

// Lose takes back the unsynced and the dropped writes to the file whose sync has failed, if there is
// one, and forgets all files. The broker must have exited.
func (u *Unsynced) Lose() error {
	return u.revert(func(f *unsyncedFile) bool { return os.SameFile(f.identity, u.failed) })
}

// LoseAll is like Lose for every file.
func (u *Unsynced) LoseAll() error { return u.revert(func(*unsyncedFile) bool { return true }) }

func (u *Unsynced) revert(selects func(*unsyncedFile) bool) (err error) {
	for _, f := range u.files {
		if slices.ContainsFunc(u.mapped, func(info os.FileInfo) bool { return os.SameFile(info, f.identity) }) {
			f.dropped = nil // the broker may have written them again
		}
		if selects(f) {
			err = cmp.Or(err, f.revert())
		}
		f.Close()
	}
	*u = Unsynced{Dir: u.Dir}
	return err
}

func (f *unsyncedFile) revert() error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	size := info.Size()
	if len(f.replaced) > 0 {
		size = min(size, f.syncedSize)
	}
	errs := []error{f.Truncate(size)}
	for _, r := range slices.Backward(without(slices.Concat(f.dropped, f.replaced), size, farthest)) {
		content := make([]byte, r.end-r.offset) // blocks that were never written read as zeros
		copy(content, r.data)
		_, err := f.WriteAt(content, r.offset)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
