package simdir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"pestle/broker/server/datadir"
	"pestle/sim/internal/disk"
)

const (
	// unfinishedSuffix ends the name of a journal file that is being created or recycled.
	unfinishedSuffix = ".new"

	// In a crowded process, shortagePermille of the calls that need a descriptor find none.
	// The broker then waits for shortagePause, in ns.
	shortagePermille = 200
	shortagePause    = 1_000_000
)

// errExited is the result of every system call after the process has ended.
var errExited = errors.New("the process has exited")

// nameOf returns the name that the broker uses for a file of the simulated disk.
func nameOf(file uint64) string {
	if file&disk.Unfinished != 0 {
		return datadir.FileName(file&^disk.Unfinished) + unfinishedSuffix
	}
	return datadir.FileName(file)
}

// numberOf is the inverse of nameOf.
func numberOf(name string) (uint64, error) {
	whole, unfinished := strings.CutSuffix(name, unfinishedSuffix)
	_, digits, _ := strings.Cut(strings.TrimSuffix(whole, ".log"), "-")
	file, err := strconv.ParseUint(digits, 16, 63)
	if err != nil {
		return 0, fmt.Errorf("%s: the simulated disk holds only journal files", name)
	}
	if unfinished {
		file |= disk.Unfinished
	}
	return file, nil
}

// enter begins a system call. It waits while the disk is stuck.
func (d *dir) enter() error {
	for !d.closed && d.running != nil && d.Disk.Hangs() {
		d.suspend(stuck)
	}
	if d.closed {
		return errExited
	}
	return nil
}

// enterAt begins a system call on a named file, and returns the file's number.
func (d *dir) enterAt(name string) (uint64, error) {
	if err := d.enter(); err != nil {
		return 0, err
	}
	return numberOf(name)
}

// injected records that a system call failed with err, unless err is nil, and returns err.
func (d *dir) injected(err error) error {
	if err != nil && d.running != nil {
		d.running.failure = err
	}
	return err
}

// noDescriptor reports whether a call that needs a descriptor finds none.
func (d *dir) noDescriptor() bool {
	return d.crowded && d.running != nil && d.Rand.Permille(shortagePermille)
}

// pause waits for a free descriptor.
func (d *dir) pause() bool { return d.wait(shortagePause) }

// sync syncs a file, or the directory if n is the zero Inode.
func (d *dir) sync(n disk.Inode) error {
	flush := d.Disk.BeginSync(n)
	if !d.wait(flush.Latency) {
		return errExited
	}
	return d.injected(d.Disk.EndSync(flush))
}

// fileSystem implements datadir.FS.
type fileSystem struct{ *dir }

// Lock succeeds, because a simulated disk belongs to one broker.
func (fileSystem) Lock() (io.Closer, error) { return io.NopCloser(nil), nil }

func (s fileSystem) List() ([]string, error) {
	var names []string
	for _, file := range s.Disk.Names() {
		names = append(names, nameOf(file))
	}
	slices.Sort(names)
	return names, nil
}

func (s fileSystem) Create(name string) (datadir.File, error) {
	file, err := s.enterAt(name)
	switch {
	case err != nil:
		return nil, err
	case s.noDescriptor():
		return nil, syscall.EMFILE
	}
	return s.open(file, s.Disk.Link(file)), nil
}

func (s fileSystem) Open(name string) (datadir.File, error) {
	file, err := s.enterAt(name)
	if err != nil {
		return nil, err
	}
	n, exists := s.Disk.Lookup(file)
	switch {
	case !exists:
		return nil, notFound("open", name)
	case s.noDescriptor():
		return nil, syscall.EMFILE
	}
	s.checkOpen(file)
	return s.open(file, n), nil
}

func (s fileSystem) open(file uint64, n disk.Inode) *handle {
	h := &handle{dir: s.dir, inode: n, name: file, former: file}
	s.handles = append(s.handles, h)
	return h
}

func (s fileSystem) Rename(from, to string) error {
	old, err := s.enterAt(from)
	if err != nil {
		return err
	}
	file, err := numberOf(to)
	if err != nil {
		return err
	}
	n, _ := s.Disk.Lookup(old)
	if !s.Disk.Rename(old, file) {
		return notFound("rename", from)
	}
	s.checkRename(n, file)
	for _, h := range s.handles {
		if h.inode == n {
			h.former, h.name = h.name, file
		}
	}
	return nil
}

func (s fileSystem) Remove(name string) error {
	file, err := s.enterAt(name)
	if err == nil && !s.Disk.Unlink(file) {
		return notFound("remove", name)
	}
	return err
}

func (s fileSystem) Sync() error {
	switch err := s.enter(); {
	case err != nil:
		return err
	case s.running == nil:
		s.Disk.SyncDirectory()
		return nil
	case s.noDescriptor():
		return syscall.EMFILE
	}
	return s.sync(disk.Inode{})
}

func notFound(op, name string) error { return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist} }

// handle is an open descriptor. It implements datadir.File and datadir.Reserver.
type handle struct {
	dir          *dir
	inode        disk.Inode
	name, former uint64 // the file's latest name, and the one before that
	dirty        bool   // written through this descriptor since its last sync
	closed       bool
}

// enter begins a system call on the descriptor.
func (h *handle) enter() error {
	err := h.dir.enter()
	if err == nil && h.closed {
		return fs.ErrClosed
	}
	return err
}

func (h *handle) Size() (int64, error) { return h.inode.Size(), h.enter() }

func (h *handle) ReadAt(p []byte, at int64) (int, error) {
	d := h.dir
	if err := h.enter(); err != nil {
		return 0, err
	}
	if d.running != nil {
		// The other workers run first, so they can close the descriptor or reuse the file
		// under a reader that does not guard against that.
		latency, err := d.Disk.BeginRead(h.inode)
		switch {
		case !d.wait(latency):
			return 0, errExited
		case h.closed:
			return 0, fs.ErrClosed
		case err != nil:
			return 0, d.injected(err)
		}
	}
	if d.loading && d.Disk.FailsRead(h.inode) {
		return 0, disk.ErrIO
	}
	n := d.Disk.ReadAt(h.inode, at, p)
	if d.loading && d.Loaded != nil {
		d.Loaded(h.name, p[:n])
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (h *handle) WriteAt(p []byte, at int64) (int, error) {
	d := h.dir
	if err := h.enter(); err != nil {
		return 0, err
	}
	d.checkWrite(h)
	if at >= h.inode.Size() && len(p) > 0 && p[0] == 0 && bytes.Equal(p[1:], p[:len(p)-1]) { // only zeros are appended
		if err := h.extend(at + int64(len(p))); err != nil {
			return 0, err
		}
		return len(p), nil
	}
	h.dirty = true
	n, latency, err := d.Disk.WriteAt(h.inode, at, p)
	if !d.wait(latency) {
		return 0, errExited
	}
	d.Disk.EndWrite()
	return n, d.injected(err)
}

func (h *handle) Reserve(size int64) error {
	if !h.dir.canReserve {
		return errors.ErrUnsupported
	}
	if err := h.enter(); err != nil {
		return err
	}
	return h.extend(size)
}

func (h *handle) extend(size int64) error {
	latency, err := h.dir.Disk.Extend(h.inode, size)
	h.dirty = h.dirty || err == nil
	if !h.dir.wait(latency) {
		return errExited
	}
	return h.dir.injected(err)
}

func (h *handle) Sync() error {
	if err := h.enter(); err != nil {
		return err
	}
	h.dirty = false
	return h.dir.sync(h.inode)
}

// Close never suspends the worker, because the broker calls it while it holds a lock.
func (h *handle) Close() error {
	d := h.dir
	if h.closed {
		return fs.ErrClosed
	}
	h.closed = true
	d.handles = slices.DeleteFunc(d.handles, func(other *handle) bool { return other == h })
	if h.dirty && h.name&disk.Unfinished == 0 {
		d.abandoned = append(d.abandoned, h.name)
	}
	return nil
}
