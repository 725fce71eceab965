package tracer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// maxData limits the bytes that are reported of one call.
const maxData = 64 << 10

// layout finds the buffers of a call in the memory of a stopped thread.
type layout func(tid int, args arguments) []unix.RemoteIovec

func noBuffers(int, arguments) []unix.RemoteIovec { return nil }

func plainBuffer(_ int, args arguments) []unix.RemoteIovec {
	return []unix.RemoteIovec{{Base: uintptr(args[1]), Len: int(args[2])}}
}

func vectorBuffers(tid int, args arguments) (parts []unix.RemoteIovec) {
	const entrySize, maxEntries = 16, 1024
	for raw := peek(tid, args[1], entrySize*int(min(args[2], maxEntries))); len(raw) >= entrySize; raw = raw[entrySize:] {
		parts = append(parts, unix.RemoteIovec{Base: uintptr(binary.NativeEndian.Uint64(raw)), Len: int(binary.NativeEndian.Uint64(raw[8:]))})
	}
	return parts
}

func messageBuffers(tid int, args arguments) []unix.RemoteIovec {
	const vectorAt, size = 16, 16 // msg_iov and msg_iovlen in struct msghdr
	raw := peek(tid, args[1]+vectorAt, size)
	if len(raw) < size {
		return nil
	}
	return vectorBuffers(tid, arguments{1: binary.NativeEndian.Uint64(raw), 2: binary.NativeEndian.Uint64(raw[8:])})
}

// peek returns up to size bytes of a thread's memory.
func peek(tid int, address uint64, size int) []byte {
	return gather(tid, []unix.RemoteIovec{{Base: uintptr(address), Len: size}}, make([]byte, size))
}

// gather copies as much of the parts as is readable and fits, and returns it.
func gather(tid int, parts []unix.RemoteIovec, into []byte) []byte {
	if len(into) == 0 {
		return nil
	}
	local := []unix.Iovec{{Base: &into[0]}}
	local[0].SetLen(len(into))
	n, err := unix.ProcessVMReadv(tid, local, parts, 0)
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSYS) { // as with the seccomp profile of Docker 20.10
		return gatherFromFile(tid, parts, into)
	} else if err != nil {
		return nil
	}
	return into[:n]
}

// gatherFromFile is a slower gather.
func gatherFromFile(tid int, parts []unix.RemoteIovec, into []byte) []byte {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", tid))
	if err != nil {
		return nil
	}
	defer memory.Close()
	filled := 0
	for _, part := range parts {
		n, err := memory.ReadAt(into[filled:][:min(max(part.Len, 0), len(into)-filled)], int64(part.Base))
		if filled += n; err != nil {
			break
		}
	}
	return into[:filled]
}
