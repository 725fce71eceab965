package process

import (
	"fmt"
	"os"
	"syscall"

	"pestle/internal/loopdisk"
)

// shutDown shuts down the file system of a volume's image at once, without flushing its cached data
// or its journal. It fails if another file system holds the volume's directory.
func shutDown(v *volume) error {
	image, err := os.Open(v.image)
	if err != nil {
		return err
	}
	defer image.Close()
	dir, err := os.Open(v.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return loopdisk.ShutDown(dir, image)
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
