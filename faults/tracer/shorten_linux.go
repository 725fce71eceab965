package tracer

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
)

// shortener makes the write at which a thread is stopped write only its first bytes. The result puts
// the arguments back after the call, because the program may use them again.
type shortener func(tid int, args arguments, size int) (undo func())

func shortenPlain(tid int, args arguments, size int) (undo func()) {
	tracee.SetThirdArgument(tid, uint64(size))
	return func() { tracee.SetThirdArgument(tid, args[2]) }
}

func shortenVector(tid int, args arguments, size int) (undo func()) {
	const entrySize, lengthAt = 16, 8 // in struct iovec
	for i, part := range vectorBuffers(tid, args) {
		if part.Len < size {
			size -= part.Len
			continue
		}
		endWith := func(entries uint64, length int) {
			address := uintptr(args[1]) + uintptr(i*entrySize+lengthAt)
			_, _ = unix.PtracePokeData(tid, address, binary.NativeEndian.AppendUint64(nil, uint64(length))) // fails if the thread has been killed
			tracee.SetThirdArgument(tid, entries)
		}
		endWith(uint64(i+1), size)
		return func() { endWith(args[2], part.Len) }
	}
	return nil
}
