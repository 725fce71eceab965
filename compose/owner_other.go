//go:build !linux

package compose

import (
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// startOf returns a process's start time as printed by ps. If there is no such process, it
// returns os.ErrNotExist.
func startOf(pid int) (string, error) {
	out, err := exec.Command("ps", "-o", "lstart=", "-p", strconv.Itoa(pid)).Output()
	start := strings.Join(strings.Fields(string(out)), "_")
	var none *exec.ExitError
	switch {
	case errors.As(err, &none):
		return "", os.ErrNotExist
	case err != nil:
		return "", err
	case start == "":
		return "", os.ErrNotExist
	}
	return start, nil
}

// machine identifies the scope in which a pid is meaningful: the host name.
func machine() string {
	host, _ := os.Hostname() // machines without a host name are treated as the same machine
	return host
}
