package process

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// shutDown shuts an ext4 file system down at once, without flushing its cached data or its
// journal to disk.
func shutDown(dir string) error {
	const request, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := unix.IoctlSetPointerInt(int(file.Fd()), request, withoutFlush); err != nil {
		return fmt.Errorf("shut down the file system at %s: %w", dir, err)
	}
	return nil
}

// private moves the spawner's thread into a private mount namespace, which the children
// inherit. Its mounts disappear when the last of them exits.
func (n *spawner) private() error {
	err := n.do(func() error {
		if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
			return err
		}
		return syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	})
	if err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	return nil
}
