//go:build linux

package mount

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"pestle/faults/disk"
)

// This file lets other mount namespaces have the file system, without any propagation of mounts.

// OverDevice is like Over, and names the file system after an unused block device, which it never reads or
// writes. Any process that mounts that device with the type DeviceType gets the same file system. That
// needs Linux 5.15.
func OverDevice(dir, block string, d *disk.Loose) (*Mount, error) {
	const fuseMajor, fuseMinor = 10, 229
	err := unix.Mknod(device, unix.S_IFCHR|0o600, int(unix.Mkdev(fuseMajor, fuseMinor))) // a container has no such file
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("create %s: %w", device, err)
	}
	m, err := mountOver(dir, block, DeviceType, d)
	if err != nil {
		return nil, err
	}
	m.pin, err = mountAgain(block)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("mount the fault-injecting file system a second time: %w", err), m.Close())
	}
	return m, nil
}

// mountAgain returns a mount of the file system on a device, without a mount point.
func mountAgain(block string) (*os.File, error) {
	settings, err := unix.Fsopen(DeviceType, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil, err
	}
	defer unix.Close(settings) //nolint:errcheck // it holds no data
	if err := unix.FsconfigSetString(settings, "source", block); err != nil {
		return nil, err
	}
	if err := unix.FsconfigCreate(settings); err != nil {
		return nil, err
	}
	mount, err := unix.Fsmount(settings, unix.FSMOUNT_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(mount), block), nil
}
