package datadir

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes a file's data and size durable, but not its timestamps: fdatasync costs
// one device flush where fsync may cost two.
func syncData(f *os.File) error {
	if err := ignoringEINTR(f, unix.Fdatasync); err != nil {
		return fmt.Errorf("fdatasync %s: %w", f.Name(), err)
	}
	return nil
}

// syncDir makes the entries of a directory durable.
func syncDir(dir *os.File) error { return dir.Sync() }

func (f osFile) Reserve(size int64) error {
	if err := ignoringEINTR(f.File, func(fd int) error { return unix.Fallocate(fd, 0, 0, size) }); err != nil {
		return fmt.Errorf("fallocate %s: %w", f.Name(), err)
	}
	return nil
}
