package loopdisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"pestle/internal/platform"
)

const controlPath = "/dev/loop-control"

// Available reports whether this process may create disks. Root may not in an ordinary container.
func Available() bool {
	control, err := os.OpenFile(controlPath, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	control.Close()
	return platform.Privileged()
}

// NewPlaceholder returns a loop device that holds no data, and only gives a file system a name. It takes its
// space from dir. It is released when it is closed and nothing has it mounted.
func NewPlaceholder(dir string) (*os.File, error) {
	image, err := os.CreateTemp(dir, "placeholder")
	if err != nil {
		return nil, err
	}
	defer image.Close()
	if err := errors.Join(os.Remove(image.Name()), image.Truncate(blockSize)); err != nil {
		return nil, err
	}
	return attach(image)
}

// Link creates a file by which a process with another /dev can mount a device. That is a node of the device,
// because the /dev of an engine in a container lacks the devices that are newer than the container. Where a
// node cannot be opened, as on a file system with nodev, it is a symbolic link.
func Link(device, link string) error {
	var found unix.Stat_t
	if err := unix.Stat(device, &found); err != nil {
		return fmt.Errorf("look up %s: %w", device, err)
	}
	if unix.Mknod(link, unix.S_IFBLK|0o600, int(found.Rdev)) == nil {
		if node, err := os.Open(link); err == nil {
			return node.Close()
		}
		if err := os.Remove(link); err != nil {
			return err
		}
	}
	return os.Symlink(device, link)
}

// attach returns a new loop device for a file. It is released when it is closed and nothing has it mounted.
func attach(image *os.File) (*os.File, error) {
	const tries = 100
	control, err := os.OpenFile(controlPath, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer control.Close()
	for try := 1; ; try++ {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return nil, fmt.Errorf("find a free loop device: %w", err)
		}
		path := fmt.Sprintf("/dev/loop%d", number)
		err = unix.Mknod(path, unix.S_IFBLK|0o600, int(unix.Mkdev(loopMajor, uint32(number))))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("create %s: %w", path, err)
		}
		device, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		err = unix.IoctlLoopConfigure(int(device.Fd()), &unix.LoopConfig{Fd: uint32(image.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}})
		if err == nil {
			return device, nil
		}
		device.Close()
		if !errors.Is(err, unix.EBUSY) || try == tries { // another run may have taken it
			return nil, fmt.Errorf("attach a loop device: %w", err)
		}
	}
}

// fence shrinks a loop device to less than a superblock. A file system that has been shut down still
// writes its superblock when it is unmounted, and by then another device may have the image.
func fence(device *os.File) error {
	const sector = 512
	status, err := unix.IoctlLoopGetStatus64(int(device.Fd()))
	if err == nil {
		status.Sizelimit = sector
		err = unix.IoctlLoopSetStatus64(int(device.Fd()), status)
	}
	if err != nil {
		return fmt.Errorf("disconnect a loop device: %w", err)
	}
	return nil
}

// openRoot opens the root directory of the ext4 file system on a device. The file system has no mount
// point, so not even a killed process leaves one behind. It stays in use while a file in it is open.
func openRoot(device *os.File, flags ...string) (*os.File, error) {
	settings, err := unix.Fsopen("ext4", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("prepare an ext4 file system: %w", err)
	}
	defer unix.Close(settings) //nolint:errcheck // it holds no data
	err = unix.FsconfigSetString(settings, "source", device.Name())
	for _, flag := range flags {
		err = errors.Join(err, unix.FsconfigSetFlag(settings, flag))
	}
	if err == nil {
		err = unix.FsconfigCreate(settings)
	}
	var mount int
	if err == nil {
		mount, err = unix.Fsmount(settings, unix.FSMOUNT_CLOEXEC, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("mount an ext4 file system: %w", err)
	}
	defer unix.Close(mount) //nolint:errcheck // it holds no data
	return os.Open(fmt.Sprintf("/proc/self/fd/%d/", mount))
}
