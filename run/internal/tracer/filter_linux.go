package tracer

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// filter returns the seccomp program that stops a thread at the calls in the table.
func filter(arch uint32) []unix.SockFilter {
	const numberAt, archAt, secondArgumentAt = 0, 4, 24 // offsets in struct seccomp_data
	var program []unix.SockFilter
	load := func(offset uint32) {
		program = append(program, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset})
	}
	returnIf := func(value, result uint32) {
		program = append(program, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: value, Jf: 1}, unix.SockFilter{Code: unix.BPF_RET, K: result})
	}
	allow := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	allowUnless := func(value uint32) {
		program = append(program, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: value, Jt: 1}, allow)
	}
	load(archAt)
	allowUnless(arch)
	load(numberAt)
	// Writes through io_uring cannot be seen or held. Libraries such as libuv fall back to plain
	// calls, as they do in a container.
	returnIf(unix.SYS_IO_URING_SETUP, unix.SECCOMP_RET_ERRNO|uint32(unix.ENOSYS))
	for _, number := range slices.Sorted(maps.Keys(calls)) {
		if number != unix.SYS_FCNTL {
			returnIf(uint32(number), unix.SECCOMP_RET_TRACE)
		}
	}
	allowUnless(unix.SYS_FCNTL)
	load(secondArgumentAt)
	for _, command := range []uint32{unix.F_SETLK, unix.F_SETLKW, unix.F_OFD_SETLK, unix.F_OFD_SETLKW} {
		returnIf(command, unix.SECCOMP_RET_TRACE)
	}
	return append(program, allow)
}

// installFilter applies the filter to the calling thread and all that it starts.
func installFilter() error {
	arch, known := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !known {
		return fmt.Errorf("tracing needs amd64 or arm64, not %s", runtime.GOARCH)
	}
	instructions := filter(arch)
	program := unix.SockFprog{Len: uint16(len(instructions)), Filter: &instructions[0]}
	install := func() unix.Errno {
		// The filter is no sandbox, so the flag declines the slow mitigations that older kernels add.
		_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, uintptr(unsafe.Pointer(&program)))
		return errno
	}
	errno := install()
	if errno == unix.EACCES && unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == nil { // required without root
		errno = install()
	}
	if errno != 0 {
		return fmt.Errorf("seccomp filters are not allowed (%w); check the kernel's configuration and the container's seccomp profile", errno)
	}
	return nil
}
