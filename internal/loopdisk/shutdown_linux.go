package loopdisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// loopMajor is the major number of all loop devices.
const loopMajor = 7

var errForeignDisk = errors.New("it is not on the disk that Pestle created")

// shutDown drops what the file system that holds file has not written to its device, and fails all its
// further I/O. It does nothing and returns an error unless that device is a loop device of image.
func shutDown(file, image *os.File) error {
	return shutDownWith(file, image, func(fd int) error {
		const request, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
		return unix.IoctlSetPointerInt(fd, request, withoutFlush)
	})
}

// shutDownWith checks the descriptor on which it then calls ioctl, so no mount can come between the two.
func shutDownWith(file, image *os.File, ioctl func(fd int) error) error {
	err := checkDevice(file, image)
	if err == nil {
		err = ioctl(int(file.Fd()))
	}
	if err != nil {
		return fmt.Errorf("shut down the file system at %s: %w", file.Name(), err)
	}
	return nil
}

// checkDevice returns an error unless file is on a loop device of image.
func checkDevice(file, image *os.File) error {
	var ofFile, ofImage unix.Stat_t
	if err := errors.Join(unix.Fstat(int(file.Fd()), &ofFile), unix.Fstat(int(image.Fd()), &ofImage)); err != nil {
		return err
	}
	if unix.Major(ofFile.Dev) != loopMajor {
		return fmt.Errorf("%w, %s", errForeignDisk, image.Name())
	}
	loop, err := statusOf(ofFile.Dev)
	if err != nil {
		return err
	}
	if loop.Device != ofImage.Dev || loop.Inode != ofImage.Ino {
		return fmt.Errorf("%w, %s", errForeignDisk, image.Name())
	}
	return nil
}

// statusOf describes the loop device with a number. It searches for the device's file, because the
// name follows from the number only if the kernel reserves no numbers for partitions.
func statusOf(number uint64) (*unix.LoopInfo64, error) {
	paths, _ := filepath.Glob("/dev/loop[0-9]*") // it fails only for a malformed pattern
	for _, path := range paths {
		var node unix.Stat_t
		if unix.Stat(path, &node) != nil || node.Rdev != number {
			continue
		}
		device, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		status, err := unix.IoctlLoopGetStatus64(int(device.Fd()))
		return status, errors.Join(err, device.Close())
	}
	return nil, fmt.Errorf("/dev has no file for the loop device %d:%d", loopMajor, unix.Minor(number))
}
