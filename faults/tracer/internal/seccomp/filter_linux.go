package seccomp

import (
	"fmt"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Rule stops a thread at a call whose arguments meet all conditions. Only the first rule of a call counts.
type Rule struct {
	Call int64
	If   []Condition
}

// Condition is a part of a filter that allows the call unless one of its arguments passes a test.
type Condition []unix.SockFilter

// Offsets in struct seccomp_data. Both supported architectures are little-endian.
const numberAt, archAt, argumentsAt = 0, 4, 16

var allow = verdict(unix.SECCOMP_RET_ALLOW)

func verdict(action uint32) unix.SockFilter { return unix.SockFilter{Code: unix.BPF_RET, K: action} }

func load(offset int) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: uint32(offset)}
}

func lowHalf(argument int) unix.SockFilter  { return load(argumentsAt + 8*argument) }
func highHalf(argument int) unix.SockFilter { return load(argumentsAt + 8*argument + 4) }

// skip jumps over a number of instructions, which depends on whether the loaded word has a value.
func skip(value uint32, ifEqual, otherwise int) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: value, Jt: uint8(ifEqual), Jf: uint8(otherwise)}
}

// OneOf tests whether the bits of an argument that a mask selects have one of the values.
func OneOf(argument int, mask uint32, values ...uint32) Condition {
	c := Condition{lowHalf(argument), {Code: unix.BPF_ALU | unix.BPF_AND, K: mask}}
	for i, value := range values {
		c = append(c, skip(value, len(values)-i, 0))
	}
	return append(c, allow)
}

// Not tests whether an argument differs from a value.
func Not(argument int, value uint32) Condition {
	return Condition{lowHalf(argument), skip(value, 0, 1), allow}
}

// Positive tests whether an argument of type int is above zero.
func Positive(argument int) Condition {
	const signBit = 1 << 31
	return slices.Concat(Not(argument, 0), OneOf(argument, signBit, 0))
}

// NotNull tests whether an argument is a pointer to something.
func NotNull(argument int) Condition {
	return Condition{lowHalf(argument), skip(0, 0, 3), highHalf(argument), skip(0, 0, 1), allow}
}

func compile(arch uint32, rules []Rule) []unix.SockFilter {
	program := []unix.SockFilter{load(archAt), skip(arch, 1, 0), allow, load(numberAt)}
	// Requests through io_uring cannot be seen or held. Libraries such as libuv fall back to plain
	// calls, as they do in a container.
	program = append(program, skip(unix.SYS_IO_URING_SETUP, 0, 1), verdict(unix.SECCOMP_RET_ERRNO|uint32(unix.ENOSYS)))
	for _, rule := range rules {
		body := append(slices.Concat(rule.If...), verdict(unix.SECCOMP_RET_TRACE))
		program = append(program, skip(uint32(rule.Call), 0, len(body)))
		program = append(program, body...)
	}
	return append(program, allow)
}

// Install adds a filter to the calling thread and all that it starts.
func Install(rules []Rule) error {
	arch, known := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !known {
		return fmt.Errorf("tracing needs amd64 or arm64, not %s", runtime.GOARCH)
	}
	instructions := compile(arch, rules)
	program := unix.SockFprog{Len: uint16(len(instructions)), Filter: &instructions[0]}
	install := func() unix.Errno {
		// The flag declines the slow mitigations that older kernels add to a sandbox.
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
