package rundir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// CopyData replaces the content of the data directory to with that of from. It copies directories,
// regular files and symbolic links, with their owners and permissions. Zeros take no space in the copy.
func CopyData(from, to string) error {
	source, err := os.OpenRoot(from) // a broker's links must not lead root elsewhere
	if err != nil {
		return err
	}
	defer source.Close() //nolint:errcheck // it is only a directory
	target, err := os.OpenRoot(to)
	if err != nil {
		return err
	}
	defer target.Close() //nolint:errcheck // it is only a directory
	if err := EmptyData(to); err != nil {
		return err
	}
	err = fs.WalkDir(source.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return copyEntry(source, target, name)
	})
	if err != nil {
		return fmt.Errorf("copy a data directory: %w", err)
	}
	return nil
}

func copyEntry(source, target *os.Root, name string) error {
	info, err := source.Lstat(name)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	switch info.Mode().Type() {
	case fs.ModeSymlink:
		link, err := source.Readlink(name)
		if err != nil {
			return err
		}
		return errors.Join(target.Symlink(link, name), target.Lchown(name, int(owner.Uid), int(owner.Gid)))
	case fs.ModeDir:
		err = target.MkdirAll(name, 0o700)
	case 0:
		err = errors.Join(copyFile(source, target, name, info.Size()), target.Chtimes(name, info.ModTime(), info.ModTime()))
	default: // a socket or a pipe holds no data
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(target.Lchown(name, int(owner.Uid), int(owner.Gid)), target.Chmod(name, info.Mode().Perm()))
}

func copyFile(source, target *os.Root, name string, size int64) error {
	from, err := source.Open(name)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := target.Create(name)
	if err != nil {
		return err
	}
	chunk := make([]byte, min(size, 64<<10))
	for at := int64(0); err == nil && at < size; at += int64(len(chunk)) {
		chunk = chunk[:min(int64(len(chunk)), size-at)]
		if _, err = io.ReadFull(from, chunk); err == nil && bytes.Count(chunk, []byte{0}) < len(chunk) {
			_, err = to.WriteAt(chunk, at)
		}
	}
	return errors.Join(err, to.Truncate(size), to.Close())
}

// ShareData lets everybody who can enter the run directory dir read the brokers' files, because CI often
// runs Pestle as root and collects its results as another user. It skips what it may not change.
func ShareData(dir string) {
	data, err := os.OpenRoot(Data(dir, ""))
	if err != nil {
		return
	}
	defer data.Close()                                                               //nolint:errcheck // it is only a directory
	_ = fs.WalkDir(data.FS(), ".", func(name string, _ fs.DirEntry, _ error) error { // the callback never fails
		switch info, err := data.Lstat(name); {
		case err != nil:
		case info.IsDir():
			_ = data.Chmod(name, info.Mode().Perm()|0o555)
		case info.Mode().IsRegular():
			_ = data.Chmod(name, info.Mode().Perm()|0o444)
		}
		return nil
	})
}
