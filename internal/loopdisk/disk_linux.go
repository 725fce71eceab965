package loopdisk

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/rundir"
)

// empty is the start of an empty file system of the given size. A container has no mkfs.
//
//go:embed empty.gz
var empty []byte

const size, blockSize = 8 << 30, 4096

// Disk is a block device with an ext4 file system. It is not safe for concurrent use.
type Disk struct {
	medium *os.File // the image of the file system that holds image; it has no name
	cache  *os.File // the loop device of medium
	image  *os.File // the content of the disk; nil until there is one
	device *os.File // the loop device of image
	// root keeps the disk's file system mounted. Otherwise an engine would unmount it when it kills a
	// container, and that would sync it.
	root       *os.File
	setupEnded time.Time
}

// New creates an empty disk, which takes its space from the file system of dir, but has no file there.
// Its devices and its space are released when it is closed or this process has exited, and nothing has
// it mounted.
func New(dir string) (*Disk, error) {
	medium, err := os.CreateTemp(dir, "disk")
	if err != nil {
		return nil, err
	}
	d := &Disk{medium: medium}
	err = errors.Join(os.Remove(medium.Name()), format(medium))
	if err == nil {
		err = d.powerOn()
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// powerOn gives the disk new devices. The old ones would not do, because the kernel recovers a file
// system only after its last unmount, and any copy of a mount delays that.
func (d *Disk) powerOn() (err error) {
	isNew := d.image == nil
	d.cache, err = attach(d.medium)
	if err != nil {
		return err
	}
	outer, err := openRoot(d.cache, "nobarrier") // the medium never loses a write, so it needs no flush
	if err != nil {
		return err
	}
	defer outer.Close()
	d.image, err = os.OpenFile(pathOf(outer)+"image", os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil && isNew {
		err = errors.Join(format(d.image), d.image.Sync())
	}
	if err == nil {
		d.device, err = attach(d.image)
	}
	if err == nil {
		d.root, err = openRoot(d.device)
	}
	return err
}

// emptyBlocks returns the blocks of empty that are not all zeros, by their offset.
var emptyBlocks = sync.OnceValues(func() (map[int64][]byte, error) {
	used := map[int64][]byte{}
	blocks, err := gzip.NewReader(bytes.NewReader(empty))
	var block, zeros [blockSize]byte
	for at := int64(0); err == nil; at += blockSize {
		if _, err = io.ReadFull(blocks, block[:]); err == nil && block != zeros {
			used[at] = bytes.Clone(block[:])
		}
	}
	if errors.Is(err, io.EOF) {
		return used, nil
	}
	return nil, err
})

// format writes an empty file system as a sparse file.
func format(image *os.File) error {
	blocks, err := emptyBlocks()
	for _, at := range slices.Sorted(maps.Keys(blocks)) {
		if err == nil {
			_, err = image.WriteAt(blocks[at], at)
		}
	}
	return errors.Join(err, image.Truncate(size))
}

// pathOf returns a path of an open directory, which ends in a slash.
func pathOf(dir *os.File) string { return fmt.Sprintf("/proc/self/fd/%d/", dir.Fd()) }

// Device returns the path of the disk's device, which changes with each power loss.
func (d *Disk) Device() string { return d.device.Name() }

// Root returns a path by which this process reaches the disk's files until the next power loss.
func (d *Disk) Root() string { return pathOf(d.root) }

// Mount mounts the disk in the calling thread's mount namespace.
func (d *Disk) Mount(dir string) error {
	if err := unix.Mount(d.Device(), dir, "ext4", 0, ""); err != nil {
		return fmt.Errorf("mount a disk at %s: %w", dir, err)
	}
	return nil
}

// Unmount undoes Mount, even if a process still has a file open.
func (*Disk) Unmount(dir string) error {
	if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount the disk at %s: %w", dir, err)
	}
	return nil
}

// Load makes the disk a durable copy of a directory.
func (d *Disk) Load(dir string) error { return errors.Join(rundir.CopyData(dir, d.Root()), d.Flush()) }

// Save makes a directory a copy of the disk.
func (d *Disk) Save(dir string) error { return rundir.CopyData(d.Root(), dir) }

// Wipe removes all files for good.
func (d *Disk) Wipe() error { return errors.Join(rundir.EmptyData(d.Root()), d.Flush()) }

// Flush makes everything on the disk durable.
func (d *Disk) Flush() error {
	if err := errors.Join(unix.Syncfs(int(d.root.Fd())), d.image.Sync()); err != nil {
		return fmt.Errorf("sync a disk: %w", err)
	}
	return nil
}

// EndSetup is like Flush, and sets SetupEnded.
func (d *Disk) EndSetup() error {
	mark, err := os.OpenFile(d.Root(), os.O_WRONLY|unix.O_TMPFILE, 0o600) // its time comes from the same clock as that of other files
	if err != nil {
		return err
	}
	defer mark.Close()
	info, err := mark.Stat()
	if err != nil {
		return err
	}
	d.setupEnded = info.ModTime()
	return d.Flush()
}

// SetupEnded returns the time of EndSetup by the clock of the disk's files, or the zero time.
func (d *Disk) SetupEnded() time.Time { return d.setupEnded }

// CutPower drops what has not been synced. All further I/O fails on the mounts that exist by then.
func (d *Disk) CutPower() error {
	// The write cache goes first, because a file system flushes its disk as it shuts down.
	if err := errors.Join(shutDown(d.image, d.medium), shutDown(d.root, d.image)); err != nil {
		return err
	}
	if err := fence(d.cache); err != nil {
		return err
	}
	d.closeDevices()
	return d.powerOn()
}

// Close releases the disk.
func (d *Disk) Close() {
	d.closeDevices()
	d.medium.Close()
}

// closeDevices ignores errors, because nothing that they could concern is read again.
func (d *Disk) closeDevices() {
	for _, f := range []*os.File{d.root, d.device, d.image, d.cache} {
		f.Close()
	}
}
