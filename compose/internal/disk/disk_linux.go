package disk

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/loopdisk"
)

// empty is the start of an empty file system of the given size. The container has no mkfs.
//
//go:embed empty.gz
var empty []byte

const size = 8 << 30

// Disk is a block device with an ext4 file system, at Link(Dir, name). It is not safe for concurrent use.
type Disk struct {
	name   string
	medium *os.File // the image of the file system that holds image
	cache  *os.File // the loop device of medium
	image  *os.File // the content of the disk; nil until there is one
	device *os.File // the loop device of image
	synced time.Time
}

// New creates an empty disk. Its devices are released when this process has exited and no volume has
// it mounted.
func New(name string) (*Disk, error) {
	medium, err := os.Create(filepath.Join(Dir, name))
	if err != nil {
		return nil, err
	}
	if err := format(medium); err != nil {
		return nil, err
	}
	d := &Disk{name: name, medium: medium}
	if err := d.powerOn(); err != nil {
		return nil, err
	}
	// A service that has no volume for its data directory expects to be able to create it.
	return d, withRoot(d.device, "", func(root *os.File) error { return root.Chmod(0o777) })
}

// powerOn gives the disk new devices. The old ones would not do, because the kernel recovers a file
// system only after its last unmount, and any copy of the engine's mounts delays that.
func (d *Disk) powerOn() (err error) {
	isNew := d.image == nil
	d.cache, err = attach(d.medium)
	if err != nil {
		return err
	}
	// The medium never loses a write, so it needs no flush.
	err = withRoot(d.cache, "barrier=0", func(root *os.File) (err error) {
		d.image, err = os.OpenFile(filepath.Join(root.Name(), "image"), os.O_RDWR|os.O_CREATE, 0o600)
		return err
	})
	if err == nil && isNew {
		err = errors.Join(format(d.image), d.image.Sync())
	}
	if err != nil {
		return err
	}
	d.device, err = attach(d.image)
	if err != nil {
		return err
	}
	link := Link(Dir, d.name)
	return errors.Join(os.Symlink(d.device.Name(), link+".new"), os.Rename(link+".new", link))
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

// Sync makes everything on the disk durable.
func (d *Disk) Sync() error {
	mark := filepath.Join(Dir, d.name+".synced") // its time comes from the same clock as that of other files
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}
	info, err := os.Stat(mark)
	if err != nil {
		return err
	}
	d.synced = info.ModTime()
	return errors.Join(withRoot(d.device, "", func(root *os.File) error { return unix.Syncfs(int(root.Fd())) }), d.image.Sync())
}

// CutPower drops what has not been synced, and fails all further I/O until the disk is mounted anew.
// It reports whether any file has been written since Sync.
func (d *Disk) CutPower() (written bool, err error) {
	err = withRoot(d.device, "", func(root *os.File) error {
		written = hasFileSince(root.Name(), d.synced)
		// The write cache goes first, because a file system flushes its disk as it shuts down.
		return errors.Join(loopdisk.ShutDown(d.image, d.medium), loopdisk.ShutDown(root, d.image))
	})
	if err != nil {
		return written, err
	}
	if err := errors.Join(fence(d.cache), d.device.Close(), d.image.Close(), d.cache.Close()); err != nil {
		return written, err
	}
	return written, d.powerOn()
}

// hasFileSince reports whether a regular file below a directory was written at or after a time.
func hasFileSince(dir string, since time.Time) (found bool) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error { // the callback never fails
		found = err == nil && info.Mode().IsRegular() && !info.ModTime().Before(since)
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}
