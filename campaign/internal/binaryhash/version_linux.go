package binaryhash

import (
	"fmt"
	"os"
	"syscall"
)

// versionOf returns a text that changes with a file's content. It includes the time of the inode's
// last change, which, unlike the modification time, no installer can set.
func versionOf(info os.FileInfo) string {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return ""
	}
	return fmt.Sprint(stat.Dev, stat.Ino, stat.Size, stat.Mtim, stat.Ctim)
}
