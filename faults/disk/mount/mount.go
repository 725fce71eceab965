//go:build linux

package mount

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/history/random"
)

// device is the kernel's FUSE device.
const device = "/dev/fuse"

// Mount is a fault-injecting FUSE file system mounted over one directory.
type Mount struct {
	dir    string
	below  *os.File // the real directory underneath the mount
	disk   *disk.Loose
	server *fuse.Server
	names  atomic.Pointer[nameLog] // nil before TrackNames

	// pin is a second mount of OverDevice, or nil. The last unmount of such a file system waits for its
	// server. If this process is killed, the pin delays that unmount until the server's connection has closed.
	pin *os.File

	mu          sync.Mutex
	known       map[uint64]*fs.Inode // files that have been opened, by inode number
	directories map[*directory]bool  // the open directory handles
}

// Over mounts a fault-injecting file system over dir, in the calling thread's mount
// namespace. Existing files stay visible, and changes go straight to the real files. The
// calling process must not access the mount, because it could deadlock on itself.
func Over(dir string, d *disk.Loose) (*Mount, error) {
	return mountOver(dir, "pestle", "fuse.pestle", d)
}

// mountOver is Over with the source and the type of the mount call.
func mountOver(dir, source, fileSystem string, d *disk.Loose) (*Mount, error) {
	below, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	m := &Mount{dir: dir, below: below, disk: d, known: map[uint64]*fs.Inode{}, directories: map[*directory]bool{}}
	if err := m.serve(source, fileSystem); err != nil {
		return nil, errors.Join(fmt.Errorf("mount the fault-injecting file system on %s: %w", dir, err), below.Close())
	}
	d.OnSpoiled(m.invalidate)
	return m, nil
}

func (m *Mount) serve(source, fileSystem string) error {
	root, err := fs.NewLoopbackRoot(m.Real())
	if err != nil {
		return err
	}
	fd, err := syscall.Open(device, syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", device, err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=40000,user_id=%d,group_id=%d,allow_other,default_permissions", fd, os.Geteuid(), os.Getegid())
	if err := syscall.Mount(source, m.dir, fileSystem, syscall.MS_NOSUID|syscall.MS_NODEV, options); err != nil {
		return errors.Join(fmt.Errorf("mount: %w", err), syscall.Close(fd))
	}
	always := time.Hour // long caching is safe: the files change only through this mount
	nodes := fs.NewNodeFS(&node{root.(*fs.LoopbackNode), m}, &fs.Options{EntryTimeout: &always, AttrTimeout: &always})
	m.server, err = fuse.NewServer(counted{nodes, &m.disk.Requests},
		fmt.Sprintf("/dev/fd/%d", fd), &fuse.MountOptions{
			ExplicitDataCacheControl: true, // this package invalidates cached data itself
			DisableXAttrs:            true, // otherwise the kernel requests an xattr before every write
			Logger:                   log.New(libraryLog{os.Stderr}, "fuse: ", 0),
			DisabledCapabilities:     fuse.CAP_PASSTHROUGH,
		})
	if err != nil {
		return errors.Join(err, syscall.Unmount(m.dir, syscall.MNT_FORCE|syscall.MNT_DETACH))
	}
	go m.server.Serve()
	return nil
}

// Real returns a path by which the calling process reaches the files underneath the mount.
func (m *Mount) Real() string { return fmt.Sprintf("/proc/self/fd/%d", m.below.Fd()) }

// TrackNames starts to record the changes of directories, so that CutPower can undo them.
func (m *Mount) TrackNames() { m.names.Store(&nameLog{}) }

// Sync makes all files under the mount durable.
func (m *Mount) Sync() error { return m.syncWith((*nameLog).syncAll) }

// SyncSetup is like Sync, but CutPower can still undo the creation of a file that is written again
// later. Such a file holds more than the setup, so its directory needs a sync.
func (m *Mount) SyncSetup() error { return m.syncWith((*nameLog).syncSetup) }

func (m *Mount) syncWith(syncNames func(*nameLog)) error {
	if err := unix.Syncfs(int(m.below.Fd())); err != nil {
		return fmt.Errorf("sync the files of %s: %w", m.dir, err)
	}
	m.disk.Synced()
	syncNames(m.names.Load())
	return nil
}

// Impose injects a fault; see disk.Disk.Impose. For read errors it also invalidates the
// kernel's page cache, because cached reads would never reach the disk.
func (m *Mount) Impose(f faults.Fault, seed uint64) error {
	if err := m.disk.Impose(f, seed); err != nil || f.Kind != faults.DiskReadError {
		return err
	}
	m.mu.Lock()
	all := slices.Collect(maps.Keys(m.known))
	m.mu.Unlock()
	for _, file := range all {
		m.invalidate(file)
	}
	return nil
}

// invalidate drops a file's content from the kernel's page cache.
func (m *Mount) invalidate(file uint64) {
	m.mu.Lock()
	n := m.known[file]
	m.mu.Unlock()
	if n != nil {
		_ = n.NotifyContent(0, 0) // fails harmlessly if the kernel has already forgotten the inode
	}
}

// Close unmounts the file system in the calling thread's mount namespace. Processes that
// still use it get errors.
func (m *Mount) Close() error { return m.closeAfter(func() error { return nil }) }

// CutPower is like Close, and leaves the real files in a state that POSIX allows after a power
// loss, as chosen by a fault's model and seed. It returns a description of what was lost.
func (m *Mount) CutPower(model string, seed uint64) (lost string, err error) {
	err = m.closeAfter(func() error {
		writes, err := m.disk.LoseWrites(model, seed)
		if err != nil {
			return err
		}
		lost = fmt.Sprintf("unsynced writes: %d kept, %d torn, %d dropped", writes.Kept, writes.Torn, writes.Dropped)
		log := m.names.Load()
		log.forget(nameChange.isIdleSinceSetup)
		if log != nil && len(log.changes) > 0 {
			kept := 0
			if model != faults.ModelTotal {
				kept = int(random.New(seed, "names").Below(int64(len(log.changes))))
			}
			undone, err := log.undoAfter(kept)
			if err != nil {
				return err
			}
			const listed = 8
			lost += fmt.Sprintf("; unsynced directory changes: %d of %d undone, beginning with %q", len(undone), len(log.changes), undone[:min(listed, len(undone))])
		}
		return m.Sync()
	})
	return lost, err
}

// closeAfter unmounts the file system, and runs last before it closes the real files.
func (m *Mount) closeAfter(last func() error) error {
	m.disk.Idle(true)
	if err := syscall.Unmount(m.dir, syscall.MNT_FORCE|syscall.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount %s: %w", m.dir, err)
	}
	m.server.Wait()
	if m.pin != nil {
		m.pin.Close()
	}
	for d := range m.directories { // the server has stopped, so the kernel will not release these
		d.Releasedir(context.Background(), 0)
	}
	err := last()
	m.names.Load().syncAll()
	m.disk.Detach()
	return errors.Join(err, m.below.Close())
}
