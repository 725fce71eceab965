package process

import (
	"fmt"
	"syscall"
)

// private moves the spawner's thread into a private mount namespace, which the children
// inherit. Its mounts disappear when the last of them exits.
func (n *spawner) private() error {
	if n.isPrivate {
		return nil
	}
	err := n.do(func() error {
		if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
			return err
		}
		return syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	})
	if err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	n.isPrivate = true
	return nil
}
