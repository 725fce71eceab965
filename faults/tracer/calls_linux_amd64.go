package tracer

import (
	"golang.org/x/sys/unix"

	"pestle/internal/filepoint"
)

// Newer architectures have only the forms of these calls that take a directory.
func init() {
	calls[unix.SYS_RENAME] = changesName(Rename, noDirectory, 1)
	calls[unix.SYS_LINK] = changesName(Link, noDirectory, 1)
	calls[unix.SYS_UNLINK] = changesName(Unlink, noDirectory, 0)

	fileCalls[unix.SYS_OPEN] = opensFile(noDirectory, 0)
	fileCalls[unix.SYS_CREAT] = func(s *service, th *thread, args arguments) {
		s.enterOpen(th, pathArgument(th.tid, args, noDirectory, 0), unix.O_CREAT|unix.O_TRUNC)
	}
	fileCalls[unix.SYS_SYMLINK] = namesFile(filepoint.Create, noDirectory, 1)
	fileCalls[unix.SYS_MKDIR] = namesFile(filepoint.Create, noDirectory, 0)
	fileCalls[unix.SYS_LINK] = namesFile(filepoint.Create, noDirectory, 1)
	fileCalls[unix.SYS_RENAME] = renamesFile(noDirectory, 0, noDirectory, 1)
	fileCalls[unix.SYS_UNLINK] = namesFile(filepoint.Remove, noDirectory, 0)
	fileCalls[unix.SYS_RMDIR] = namesFile(filepoint.Remove, noDirectory, 0)
}
