package compose

import (
	"bytes"
	"fmt"
	"os"
	"strings"
)

// startOf returns a process's start time as clock ticks since boot, followed by a prefix of
// the boot id. If there is no such process, the error matches os.ErrNotExist.
func startOf(pid int) (string, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return "", err
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", err
	}
	// The command name, in parentheses, may contain any character, so parse after the last
	// ')'.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	const start, state = 19, 0 // fields 22 and 3 of proc(5)
	if len(fields) <= start {
		return "", fmt.Errorf("/proc/%d/stat is too short: it has %d fields after the command name", pid, len(fields))
	}
	if s := fields[state][0]; s == 'Z' || s == 'X' {
		return "", os.ErrNotExist // a zombie: exited but not yet reaped
	}
	return fmt.Sprintf("%s.%.8s", fields[start], strings.TrimSpace(string(boot))), nil
}

// machine identifies the scope in which a pid is meaningful: the host name and the pid
// namespace. The namespace matters because harnesses in different containers may share an
// engine.
func machine() string {
	host, _ := os.Hostname() // without a host name, the namespace alone is used
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	return host + "/" + namespace
}
