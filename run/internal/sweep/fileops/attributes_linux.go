package fileops

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncsEachWrite reports whether a file has the attribute that chattr +S sets.
func syncsEachWrite(file *os.File) bool {
	const synchronous = 0x8 // FS_SYNC_FL
	attributes, err := unix.IoctlGetUint32(int(file.Fd()), unix.FS_IOC_GETFLAGS)
	return err == nil && attributes&synchronous != 0
}
