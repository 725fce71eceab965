package fileops

import (
	"syscall"

	"pestle/faults/tracer"
	"pestle/internal/filepoint"
)

// Failure is a fault that begins at one call. It is not safe for concurrent use.
type Failure struct {
	Fault filepoint.Fault

	begun     bool
	shortened string // the file whose next write fails, or ""
}

// Answer returns the answer to the call at which the fault begins, and then to each later call.
func (f *Failure) Answer(c Call) Answer {
	first := !f.begun
	f.begun = true
	switch {
	case f.Fault == filepoint.TornWrite && first && c.event.Divisible:
		return Answer{verb: tracer.Tear}
	case f.Fault.Kills():
		return Hold
	case f.Fault == filepoint.DiskFull && c.Op.NeedsSpace():
		return fail(syscall.ENOSPC)
	case c.Op == filepoint.Write && c.Path == f.shortened:
		f.shortened = ""
		return fail(syscall.ENOSPC)
	case !first || f.Fault == filepoint.DiskFull:
		return Proceed
	case f.Fault == filepoint.ShortWrite && c.event.Divisible:
		f.shortened = c.Path
		return Answer{verb: tracer.Shorten}
	case c.Op == filepoint.Open: // the usual reason why a file that exists cannot be opened
		return fail(syscall.EMFILE)
	}
	return fail(syscall.EIO)
}

func fail(errno syscall.Errno) Answer { return Answer{verb: tracer.Fail, errno: errno} }
