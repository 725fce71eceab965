package process

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// serviceDirs hold the sockets of the machine's services that resolve names or forward logs. A
// read-only mount does not close a socket.
var serviceDirs = []string{"/run/systemd", "/run/dbus", "/run/nscd"}

// cell is a mount namespace in which only one directory can be written. The volumes that the spawner
// mounts later appear in it too.
type cell struct {
	inside, outside view
	workDir         string
}

// view is a mount namespace with its root directory.
type view struct{ namespace, root *os.File }

// makeCell creates a cell whose writable directory is dir.
func (n *spawner) makeCell(dir string) (*cell, error) {
	workDir, err := os.Getwd()
	if err == nil {
		err = n.private()
	}
	if err != nil {
		return nil, err
	}
	c := &cell{workDir: workDir}
	if err := n.do(func() error { return c.make(dir) }); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *cell) make(dir string) (err error) {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, ""); err != nil {
		return fmt.Errorf("share the run's mounts: %w", err)
	}
	if err := c.outside.open(); err != nil {
		return err
	}
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	defer func() { err = errors.Join(err, c.outside.enter(c.workDir)) }()
	if err := lockAllBut(dir); err != nil {
		return err
	}
	return c.inside.open()
}

// lockAllBut makes the calling thread's mounts read-only, apart from one directory.
func lockAllBut(dir string) error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("keep the brokers' mounts to themselves: %w", err)
	}
	if err := unix.Mount(dir, dir, "", unix.MS_REC|unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s: %w", dir, err)
	}
	for _, hidden := range serviceDirs {
		if err := unix.Mount("tmpfs", hidden, "tmpfs", 0, ""); err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("hide %s: %w", hidden, err)
		}
	}
	if err := unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}); err != nil {
		return fmt.Errorf("make the files read-only, which needs Linux 5.12: %w", err)
	}
	if err := unix.MountSetattr(unix.AT_FDCWD, dir, 0, &unix.MountAttr{Attr_clr: unix.MOUNT_ATTR_RDONLY}); err != nil {
		return fmt.Errorf("make %s writable: %w", dir, err)
	}
	return nil
}

// open records the view of the calling thread.
func (v *view) open() (err error) {
	if v.namespace, err = os.Open("/proc/thread-self/ns/mnt"); err != nil {
		return err
	}
	v.root, err = os.Open("/")
	return err
}

// enter gives the calling thread the view. A change of the namespace resets the thread's root and
// working directory.
func (v *view) enter(workDir string) error {
	if err := unix.Setns(int(v.namespace.Fd()), unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("enter a mount namespace: %w", err)
	}
	if err := unix.Fchdir(int(v.root.Fd())); err != nil {
		return fmt.Errorf("enter the root of a mount namespace: %w", err)
	}
	return errors.Join(unix.Chroot("."), unix.Chdir(workDir))
}

// within runs the callback in the cell, so that a child started there stays in it. It must run on the
// spawner's thread. If c is nil, the callback runs where the thread is.
func (c *cell) within(do func() error) error {
	if c == nil {
		return do()
	}
	err := c.inside.enter(c.workDir)
	if err == nil {
		err = do()
	}
	return errors.Join(err, c.outside.enter(c.workDir))
}

// close releases the namespace. c may be nil.
func (c *cell) close() {
	if c == nil {
		return
	}
	for _, f := range []*os.File{c.inside.namespace, c.inside.root, c.outside.namespace, c.outside.root} {
		_ = f.Close() // it was only read, or is nil
	}
}
