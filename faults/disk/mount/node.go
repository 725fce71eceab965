//go:build linux

package mount

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"pestle/faults/disk"
)

// node is a file or a directory.
type node struct {
	*fs.LoopbackNode
	m *Mount
}

// WrapChild implements fs.NodeWrapChilder.
func (n *node) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &node{child.(*fs.LoopbackNode), n.m}
}

// errno converts err to an errno. nil becomes 0, and an error without an errno becomes EIO.
func errno(err error) syscall.Errno {
	if number, ok := errors.AsType[syscall.Errno](err); ok || err == nil {
		return number
	}
	return syscall.EIO
}

// change runs an operation on file names or sizes under the active faults. Pass true if the
// operation needs disk space.
func (n *node) change(room bool, do func() syscall.Errno) syscall.Errno {
	return errno(n.m.disk.Change(room, func() error { return asError(do()) }))
}

// asError is the inverse of errno.
func asError(number syscall.Errno) error {
	if number != 0 {
		return number
	}
	return nil
}

// changeName is like change, for an operation that a power loss may undo; see nameLog.record.
func (n *node) changeName(room bool, from, to string, do func() syscall.Errno) syscall.Errno {
	return n.change(room, func() syscall.Errno { return n.m.names.Load().record(from, to, do) })
}

// child returns the real path of a name in the directory n.
func (n *node) child(name string) string { return filepath.Join(n.path(), name) }

// path returns the path of the real file that n represents.
func (n *node) path() string { return filepath.Join(n.RootData.Path, n.Path(n.Root())) }

func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (child *fs.Inode, e syscall.Errno) {
	e = n.changeName(true, "", n.child(name), func() (e syscall.Errno) { child, e = n.LoopbackNode.Mkdir(ctx, name, mode, out); return e })
	return child, e
}

func (n *node) Mknod(ctx context.Context, name string, mode, device uint32, out *fuse.EntryOut) (child *fs.Inode, e syscall.Errno) {
	e = n.changeName(true, "", n.child(name), func() (e syscall.Errno) { child, e = n.LoopbackNode.Mknod(ctx, name, mode, device, out); return e })
	return child, e
}

func (n *node) Symlink(ctx context.Context, to, name string, out *fuse.EntryOut) (child *fs.Inode, e syscall.Errno) {
	e = n.changeName(true, "", n.child(name), func() (e syscall.Errno) { child, e = n.LoopbackNode.Symlink(ctx, to, name, out); return e })
	return child, e
}

func (n *node) Link(ctx context.Context, to fs.InodeEmbedder, name string, out *fuse.EntryOut) (child *fs.Inode, e syscall.Errno) {
	e = n.changeName(true, "", n.child(name), func() (e syscall.Errno) { child, e = n.LoopbackNode.Link(ctx, to, name, out); return e })
	return child, e
}

func (n *node) Rename(ctx context.Context, name string, parent fs.InodeEmbedder, other string, flags uint32) syscall.Errno {
	return n.changeName(false, n.child(name), parent.(*node).child(other), func() syscall.Errno { return n.LoopbackNode.Rename(ctx, name, parent, other, flags) })
}

func (n *node) Unlink(ctx context.Context, name string) syscall.Errno {
	return n.changeName(false, "", n.child(name), func() syscall.Errno { return n.LoopbackNode.Unlink(ctx, name) })
}

func (n *node) Rmdir(ctx context.Context, name string) syscall.Errno {
	return n.changeName(false, "", n.child(name), func() syscall.Errno { return n.LoopbackNode.Rmdir(ctx, name) })
}

// Tmpfile returns EOPNOTSUPP: support for O_TMPFILE is optional.
func (n *node) Tmpfile(context.Context, uint32, uint32, *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return nil, nil, 0, syscall.EOPNOTSUPP
}

func (n *node) Statfs(ctx context.Context, out *fuse.StatfsOut) syscall.Errno {
	e := n.LoopbackNode.Statfs(ctx, out)
	if n.m.disk.Full() {
		out.Bfree, out.Bavail = 0, 0
	}
	return e
}

// Setattr sets a file's attributes and reports any change of size to the disk.
func (n *node) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if n.IsRoot() { // its real path is a link in /proc, which would get the new owner and times itself
		f = fs.NewLoopbackFileFromOS(n.m.below)
	}
	size, resizes := in.GetSize()
	if !resizes {
		return n.LoopbackNode.Setattr(ctx, f, in, out)
	}
	e := n.change(false, func() syscall.Errno { return n.LoopbackNode.Setattr(ctx, f, in, out) })
	if e == 0 {
		n.m.disk.Resized(out.Ino, int64(size))
	}
	return e
}

func (n *node) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (child *fs.Inode, f fs.FileHandle, _ uint32, e syscall.Errno) {
	create := func() (e syscall.Errno) {
		child, f, _, e = n.LoopbackNode.Create(ctx, name, flags, mode, out)
		return e
	}
	path := n.child(name)
	e = errno(n.m.disk.Create(path, func() error { return asError(n.m.names.Load().record("", path, create)) }))
	if e == 0 {
		e = f.(fs.FileReleaser).Release(ctx) // close the loopback handle; the file is reopened through the disk below
	}
	if e != 0 {
		return nil, nil, 0, e
	}
	f, e = n.m.open(n.child(name), flags, child)
	return child, f, 0, e
}

func (n *node) Open(_ context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if n.m.disk.FailsOpen() {
		return nil, 0, syscall.EIO
	}
	f, e := n.m.open(n.path(), flags, n.EmbeddedInode())
	return f, 0, e
}

// listing is the set of operations on an open directory handle.
type listing interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileFsyncdirer
	fs.FileReleasedirer
}

// directory is an open directory handle that the Mount tracks, so that Close can release
// it.
type directory struct {
	listing
	m     *Mount
	inode uint64 // number of the real directory
}

func (n *node) OpendirHandle(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	var stat syscall.Stat_t
	if err := syscall.Stat(n.path(), &stat); err != nil {
		return nil, 0, errno(err)
	}
	real, fuseFlags, e := n.LoopbackNode.OpendirHandle(ctx, flags)
	if e != 0 {
		return nil, 0, e
	}
	d := &directory{real.(listing), n.m, stat.Ino}
	n.m.mu.Lock()
	defer n.m.mu.Unlock()
	n.m.directories[d] = true
	return d, fuseFlags, 0
}

func (d *directory) Fsyncdir(ctx context.Context, flags uint32) syscall.Errno {
	if d.m.disk.FailsDirectorySync() {
		return syscall.EIO // the names stay unsynced, and a later sync can still make them durable
	}
	d.m.names.Load().syncDirectory(d.inode)
	return d.listing.Fsyncdir(ctx, flags)
}

func (d *directory) Releasedir(ctx context.Context, flags uint32) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	delete(d.m.directories, d)
	d.listing.Releasedir(ctx, flags)
}

// file is an open file.
type file struct {
	m    *Mount
	real *fs.LoopbackFile // used for operations that faults do not affect
	*disk.File
	syncs bool                      // opened with O_DSYNC: sync after every write
	torn  atomic.Pointer[remainder] // what a short write left out, so that its retry fails; nil if nothing
}

// remainder is the part of a short write that was not written.
type remainder struct {
	offset int64
	data   []byte
}

// isContinuedBy reports whether a write tries the remainder again, whole or in part.
func (r *remainder) isContinuedBy(p []byte, offset int64) bool {
	return r != nil && r.offset == offset && (bytes.HasPrefix(p, r.data) || bytes.HasPrefix(r.data, p))
}

func (m *Mount) open(path string, flags uint32, of *fs.Inode) (fs.FileHandle, syscall.Errno) {
	f, err := os.OpenFile(path, os.O_RDWR, 0) // the kernel has already checked the caller's permissions
	if err != nil {
		return nil, errno(err)
	}
	opened, real, err := m.disk.Open(f)
	if err != nil {
		return nil, errno(err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[opened.Number()] = of
	return &file{m: m, real: fs.NewLoopbackFileFromOS(real), File: opened, syncs: flags&syscall.O_DSYNC != 0}, 0
}

func (f *file) Release(context.Context) syscall.Errno {
	f.m.disk.Close(f.File)
	return 0
}

func (f *file) Getattr(ctx context.Context, out *fuse.AttrOut) syscall.Errno {
	return f.real.Getattr(ctx, out)
}

func (f *file) Setattr(ctx context.Context, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	return f.real.Setattr(ctx, in, out)
}

func (f *file) Read(_ context.Context, p []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	n, err := f.ReadAt(p, off)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return fuse.ReadResultData(p[:n]), errno(err)
}

// Write writes p at off. If the write fails partway, it returns a short count without an
// error, and the write that continues it fails with EIO. A program that ignores the count writes
// other data next. That write succeeds, so the program gets no second chance to notice the damage.
func (f *file) Write(_ context.Context, p []byte, off int64) (uint32, syscall.Errno) {
	if left := f.torn.Load(); left.isContinuedBy(p, off) && f.torn.CompareAndSwap(left, nil) {
		return 0, syscall.EIO
	}
	n, err := f.WriteAt(p, off)
	if err != nil && n > 0 {
		f.torn.Store(&remainder{offset: off + int64(n), data: bytes.Clone(p[n:])})
		return uint32(n), 0
	}
	if err == nil && f.syncs {
		err = f.Sync()
	}
	return uint32(n), errno(err)
}

func (f *file) Fsync(context.Context, uint32) syscall.Errno { return errno(f.Sync()) }

// Allocate implements fallocate. Optional modes, such as punching holes, are not supported.
func (f *file) Allocate(ctx context.Context, off, size uint64, mode uint32) syscall.Errno {
	const keepSize = 1 // FALLOC_FL_KEEP_SIZE
	if mode&^keepSize != 0 {
		return syscall.EOPNOTSUPP
	}
	e := errno(f.m.disk.Allocate(f.File, func() error { return asError(f.real.Allocate(ctx, off, size, mode)) }))
	if was, err := f.Size(); e == 0 && err == nil {
		f.m.disk.Resized(f.Number(), was)
	}
	return e
}
