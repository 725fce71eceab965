package tracer

import "golang.org/x/sys/unix"

// Newer architectures have only the forms of these calls that take a directory.
func init() {
	calls[unix.SYS_RENAME] = changesName(Rename, noDirectory, 1)
	calls[unix.SYS_LINK] = changesName(Link, noDirectory, 1)
	calls[unix.SYS_UNLINK] = changesName(Unlink, noDirectory, 0)
}
