package disk

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// empty is the start of an empty file system of the given size. The container has no mkfs.
//
//go:embed empty.gz
var empty []byte

const size = 8 << 30

func device(name string) string { return "/dev/disk-" + name }

// syncMark is a file whose modification time is that of the latest Sync.
func syncMark(name string) string { return filepath.Join(Dir, name+".synced") }

// Attach creates a disk, and returns its device on the engine's machine. The device is released when
// this process has exited and no volume has it mounted.
func Attach(name string) (string, error) {
	const loopMajor, tries = 7, 100
	image, err := os.Create(filepath.Join(Dir, name))
	if err != nil {
		return "", err
	}
	defer image.Close()
	if err := format(image); err != nil {
		return "", err
	}
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer control.Close()
	for try := 1; ; try++ {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return "", fmt.Errorf("find a free loop device: %w", err)
		}
		made := unix.Mknod(device(name), unix.S_IFBLK|0o600, int(unix.Mkdev(loopMajor, uint32(number))))
		fd, err := unix.Open(device(name), unix.O_RDWR|unix.O_CLOEXEC, 0) // stays open
		if err != nil {
			return "", fmt.Errorf("open a loop device: %w", errors.Join(made, err))
		}
		err = unix.IoctlLoopConfigure(fd, &unix.LoopConfig{Fd: uint32(image.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}})
		if err == nil {
			// A service that has no volume for its data directory expects to be able to create it.
			return fmt.Sprintf("/dev/loop%d", number), mounted(name, func(root *os.File) error { return root.Chmod(0o777) })
		}
		if again := errors.Join(unix.Close(fd), os.Remove(device(name))); again != nil || !errors.Is(err, unix.EBUSY) || try == tries { // another run may have taken it
			return "", fmt.Errorf("attach a loop device: %w", errors.Join(err, again))
		}
	}
}

// format writes an empty file system as a sparse file.
func format(image *os.File) error {
	blocks, err := gzip.NewReader(bytes.NewReader(empty))
	var block, zeros [4096]byte
	for at := int64(0); err == nil; at += int64(len(block)) {
		if _, err = io.ReadFull(blocks, block[:]); err == nil && block != zeros {
			_, err = image.WriteAt(block[:], at)
		}
	}
	if errors.Is(err, io.EOF) {
		return image.Truncate(size)
	}
	return err
}

// mounted mounts a disk for one call. A lasting mount would keep the kernel from recovering the file
// system when its service restarts.
func mounted(name string, use func(root *os.File) error) error {
	dir, err := os.MkdirTemp(Dir, "mount")
	if err != nil {
		return err
	}
	if err := unix.Mount(device(name), dir, "ext4", 0, ""); err != nil {
		return fmt.Errorf("mount an ext4 file system: %w", err)
	}
	root, err := os.Open(dir)
	if err == nil {
		err = errors.Join(use(root), root.Close())
	}
	return errors.Join(err, unix.Unmount(dir, unix.MNT_DETACH))
}

// Sync makes everything on a disk durable.
func Sync(name string) error {
	return errors.Join(os.WriteFile(syncMark(name), nil, 0o600), mounted(name, func(root *os.File) error { return unix.Syncfs(int(root.Fd())) }))
}

// CutPower drops what has not been synced, and fails all further I/O until the disk is mounted anew.
// It reports whether any file has been written since Sync.
func CutPower(name string) (written bool, err error) {
	const shutDown, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	synced, err := os.Stat(syncMark(name))
	if err != nil {
		return false, err
	}
	err = mounted(name, func(root *os.File) error {
		_ = filepath.Walk(root.Name(), func(_ string, info fs.FileInfo, err error) error { // the callback never fails
			if written = err == nil && info.Mode().IsRegular() && !info.ModTime().Before(synced.ModTime()); written {
				return fs.SkipAll
			}
			return nil
		})
		return unix.IoctlSetPointerInt(int(root.Fd()), shutDown, withoutFlush)
	})
	return written, err
}

// AwaitRelease waits until nothing has a disk mounted. Only then does the next mount recover it.
func AwaitRelease(name string) error {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		fd, err := unix.Open(device(name), unix.O_RDONLY|unix.O_EXCL|unix.O_CLOEXEC, 0)
		if err == nil {
			return unix.Close(fd)
		}
		if time.Now().After(deadline) {
			return err
		}
	}
}
