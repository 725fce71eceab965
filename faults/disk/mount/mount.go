//go:build linux

package mount

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"pestle/faults"
	"pestle/faults/disk"
)

// device is how the kernel is reached.
const device = "/dev/fuse"

// Mount is one mount.
type Mount struct {
	dir    string
	below  *os.File // the real directory
	disk   *disk.Loose
	server *fuse.Server

	mu          sync.Mutex
	known       map[uint64]*fs.Inode // files that were opened, by their number
	directories map[*directory]bool  // that are open
}

// Over puts a file system over a directory, in the mounts of the thread that calls it.
// It shows what is there, and what happens to it goes to the real files at once. This
// process must not use it: what it waits for could be itself.
func Over(dir string, d *disk.Loose) (*Mount, error) {
	below, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	m := &Mount{dir: dir, below: below, disk: d, known: map[uint64]*fs.Inode{}, directories: map[*directory]bool{}}
	if err := m.serve(); err != nil {
		return nil, errors.Join(fmt.Errorf("put a file system over %s: %w", dir, err), below.Close())
	}
	d.OnSpoiled(m.forget)
	return m, nil
}

func (m *Mount) serve() error {
	root, err := fs.NewLoopbackRoot(fmt.Sprintf("/proc/self/fd/%d", m.below.Fd()))
	if err != nil {
		return err
	}
	fd, err := syscall.Open(device, syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", device, err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=40000,user_id=%d,group_id=%d,allow_other,default_permissions", fd, os.Geteuid(), os.Getegid())
	if err := syscall.Mount("pestle", m.dir, "fuse.pestle", syscall.MS_NOSUID|syscall.MS_NODEV, options); err != nil {
		return errors.Join(fmt.Errorf("mount: %w", err), syscall.Close(fd))
	}
	always := time.Hour // nobody else changes anything
	m.server, err = fuse.NewServer(fs.NewNodeFS(&node{root.(*fs.LoopbackNode), m}, &fs.Options{EntryTimeout: &always, AttrTimeout: &always}),
		fmt.Sprintf("/dev/fd/%d", fd), &fuse.MountOptions{
			ExplicitDataCacheControl: true, // likewise
			DisableXAttrs:            true, // else the kernel asks for one before each write
			DisabledCapabilities:     fuse.CAP_PASSTHROUGH,
		})
	if err != nil {
		return errors.Join(err, syscall.Unmount(m.dir, syscall.MNT_FORCE|syscall.MNT_DETACH))
	}
	go m.server.Serve()
	return nil
}

// Sync makes all durable that is there.
func (m *Mount) Sync() error {
	if err := unix.Syncfs(int(m.below.Fd())); err != nil {
		return fmt.Errorf("sync the files of %s: %w", m.dir, err)
	}
	m.disk.Synced()
	return nil
}

// Impose begins a fault, see disk.Disk.Impose. Reads can only fail that the kernel
// does not answer from its memory, so it forgets what it has.
func (m *Mount) Impose(f faults.Fault, seed uint64) error {
	if err := m.disk.Impose(f, seed); err != nil || f.Kind != faults.DiskReadError {
		return err
	}
	m.mu.Lock()
	all := slices.Collect(maps.Keys(m.known))
	m.mu.Unlock()
	for _, file := range all {
		m.forget(file)
	}
	return nil
}

// forget has the kernel read a file anew.
func (m *Mount) forget(file uint64) {
	m.mu.Lock()
	n := m.known[file]
	m.mu.Unlock()
	if n != nil {
		_ = n.NotifyContent(0, 0) // the kernel may have forgotten all of the file
	}
}

// Close takes the file system away, in the mounts of the thread that calls it. Whoever
// still uses it gets errors.
func (m *Mount) Close() error {
	m.disk.Idle(true)
	if err := syscall.Unmount(m.dir, syscall.MNT_FORCE|syscall.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount %s: %w", m.dir, err)
	}
	m.server.Wait()
	for d := range m.directories { // nobody serves, and the kernel tells nothing any more
		d.Releasedir(context.Background(), 0)
	}
	m.disk.Detach()
	return m.below.Close()
}
