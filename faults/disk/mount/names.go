//go:build linux

package mount

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxNameChanges is the number of changes that a nameLog can undo. Older ones count as written
// back. Each change holds up to four descriptors.
const maxNameChanges = 256

// nameLog holds the creations, renames and removals whose directory has not been synced, so that
// a power loss can undo them. A nil log records nothing.
type nameLog struct {
	mu      sync.Mutex
	changes []nameChange // oldest first
}

// nameChange moved a file or directory between two names. A creation has no name "from". A
// removal only replaced what had the name "to".
type nameChange struct {
	from, to        entry
	moved, replaced *pinned
	afterSetup      *unix.Stat_t // the state of a created file when the setup was synced; nil for a later change
}

// entry is a name in a directory.
type entry struct {
	dir  *pinned
	name string
}

// pinned is an inode that is held open. That preserves its content after a removal, follows it
// through renames, and keeps its number from being reused.
type pinned struct {
	fd int
	unix.Stat_t
}

// pin opens the inode at a path, or returns nil if there is none.
func pin(path string) *pinned {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	p := &pinned{fd: fd}
	if unix.Fstat(fd, &p.Stat_t) != nil {
		p.release()
		return nil
	}
	return p
}

func (p *pinned) path() string { return fmt.Sprint("/proc/self/fd/", p.fd) }

func (p *pinned) is(inode uint64) bool { return p != nil && p.Ino == inode }

func (p *pinned) release() {
	if p != nil {
		_ = unix.Close(p.fd) // nothing was written through it
	}
}

func pinEntry(path string) entry { return entry{pin(filepath.Dir(path) + "/."), filepath.Base(path)} }

func (c nameChange) release() {
	for _, p := range []*pinned{c.from.dir, c.to.dir, c.moved, c.replaced} {
		p.release()
	}
}

// record runs an operation that creates or removes the path "to", or renames the path "from" to
// it.
func (l *nameLog) record(from, to string, do func() syscall.Errno) syscall.Errno {
	if l == nil {
		return do()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	c := nameChange{to: pinEntry(to), replaced: pin(to)}
	if from != "" {
		c.from = pinEntry(from)
	}
	e := do()
	c.moved = pin(to)
	unchanged := c.moved != nil && c.replaced.is(c.moved.Ino)
	if e != 0 || unchanged || c.to.dir == nil || from != "" && c.from.dir == nil {
		c.release()
		return e
	}
	if l.changes = append(l.changes, c); len(l.changes) > maxNameChanges {
		l.changes[0].release()
		l.changes = l.changes[1:]
	}
	return 0
}

// syncDirectory makes the changes in one directory durable. A rename is atomic, so a sync of
// either of its directories is enough.
func (l *nameLog) syncDirectory(inode uint64) {
	l.forget(func(c nameChange) bool { return c.from.dir.is(inode) || c.to.dir.is(inode) })
}

// syncAll makes all changes durable.
func (l *nameLog) syncAll() { l.forget(func(nameChange) bool { return true }) }

// syncSetup makes all changes durable, except the creations of files. It records their state.
func (l *nameLog) syncSetup() {
	if l == nil {
		return
	}
	l.forget(func(c nameChange) bool { return !c.createsFile() })
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, c := range l.changes {
		if c.createsFile() {
			l.changes[i].afterSetup = c.moved.state()
		}
	}
}

func (c nameChange) createsFile() bool {
	return c.from.dir == nil && c.moved != nil && c.moved.Mode&unix.S_IFMT == unix.S_IFREG
}

// isIdleSinceSetup reports whether the change created a file that was last written during the setup.
func (c nameChange) isIdleSinceSetup() bool {
	if c.afterSetup == nil {
		return false
	}
	now := c.moved.state()
	return now.Mtim == c.afterSetup.Mtim && now.Size == c.afterSetup.Size
}

func (p *pinned) state() *unix.Stat_t {
	var now unix.Stat_t
	_ = unix.Fstat(p.fd, &now) // the descriptor is open, and pin could read its state
	return &now
}

func (l *nameLog) forget(durable func(nameChange) bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = slices.DeleteFunc(l.changes, func(c nameChange) bool {
		if durable(c) {
			c.release()
			return true
		}
		return false
	})
}

// undoAfter undoes all changes except the given number of oldest ones, and returns the names that
// it affected, oldest first. It keeps a change that a durable one has built on.
func (l *nameLog) undoAfter(kept int) (names []string, err error) {
	copies := restored{}
	defer func() {
		for _, p := range copies {
			p.release()
		}
	}()
	for _, c := range slices.Backward(l.changes[kept:]) {
		switch undone, err := copies.undo(c); {
		case errors.Is(err, fs.ErrNotExist): // the directory was removed durably
		case err != nil:
			return nil, fmt.Errorf("undo the change of %s: %w", c.to.name, err)
		case undone:
			names = append(names, c.to.name)
		}
	}
	slices.Reverse(names)
	return names, nil
}

// restored maps the numbers of removed inodes to their copies. Linux cannot link an inode again
// after its last name is gone.
type restored map[uint64]*pinned

func (r restored) current(p *pinned) *pinned {
	if p != nil && r[p.Ino] != nil {
		return r[p.Ino]
	}
	return p
}

func (r restored) path(e entry) string { return r.current(e.dir).path() + "/" + e.name }

// holds reports whether a name refers to p or, if p is nil, is free.
func (r restored) holds(e entry, p *pinned) bool {
	var now unix.Stat_t
	if unix.Lstat(r.path(e), &now) != nil {
		return p == nil
	}
	return r.current(p).is(now.Ino)
}

func (r restored) undo(c nameChange) (undone bool, err error) {
	switch renamed := c.from.dir != nil; {
	case !r.holds(c.to, c.moved), renamed && !r.holds(c.from, nil):
		return false, nil
	case renamed:
		err = os.Rename(r.path(c.to), r.path(c.from))
	case c.moved != nil:
		err = os.RemoveAll(r.path(c.to))
	}
	if err == nil && c.replaced != nil {
		err = r.restore(c.replaced, r.path(c.to))
	}
	return true, err
}

// restore puts a removed file, directory or symbolic link back at a path.
func (r restored) restore(p *pinned, path string) (err error) {
	if unix.Linkat(unix.AT_FDCWD, r.current(p).path(), unix.AT_FDCWD, path, unix.AT_SYMLINK_FOLLOW) == nil {
		return nil // it still had another name
	}
	switch mode := fs.FileMode(p.Mode).Perm(); p.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		err = os.Mkdir(path, mode)
	case unix.S_IFREG:
		err = copyFile(p.path(), path, mode)
	case unix.S_IFLNK:
		target := make([]byte, p.Size)
		if _, err = unix.Readlinkat(p.fd, "", target); err == nil {
			err = os.Symlink(string(target), path)
		}
	default: // a socket or pipe holds no data
		return nil
	}
	if err != nil {
		return err
	}
	r[p.Ino].release()
	r[p.Ino] = pin(path)
	return os.Lchown(path, int(p.Uid), int(p.Gid))
}

func copyFile(from, to string, mode fs.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
