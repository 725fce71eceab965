package datadir

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes the data and the size of a file durable. On macOS fsync leaves
// them in the drive's cache, and only F_FULLFSYNC flushes that. Unlike
// os.File.Sync, this never falls back to fsync: an acknowledged message must
// survive a power loss.
func syncData(f *os.File) error {
	err := ignoringEINTR(f, func(fd int) error {
		_, err := unix.FcntlInt(uintptr(fd), unix.F_FULLFSYNC, 0)
		return err
	})
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return fmt.Errorf("F_FULLFSYNC %s: %w; this file system cannot make writes durable, so use a directory on a local APFS volume", f.Name(), err)
	case err != nil:
		return fmt.Errorf("F_FULLFSYNC %s: %w", f.Name(), err)
	}
	return nil
}

// syncDir makes the entries of a directory durable.
func syncDir(dir *os.File) error { return syncData(dir) }

// Reserve allocates the space and then sets the size, which F_PREALLOCATE does not change.
func (f osFile) Reserve(size int64) error {
	err := ignoringEINTR(f.File, func(fd int) error {
		return unix.FcntlFstore(uintptr(fd), unix.F_PREALLOCATE, &unix.Fstore_t{Flags: unix.F_ALLOCATEALL, Posmode: unix.F_PEOFPOSMODE, Length: size})
	})
	if errors.Is(err, unix.EINVAL) { // some file systems return EINVAL if they cannot preallocate
		err = errors.ErrUnsupported
	}
	if err != nil {
		return fmt.Errorf("F_PREALLOCATE %s: %w", f.Name(), err)
	}
	return f.Truncate(size)
}
