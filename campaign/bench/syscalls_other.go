//go:build !linux

package bench

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// sharpenTimers does nothing: only Linux lets a thread choose its timer slack.
func sharpenTimers() {}

// sleepInKernel blocks the calling thread. A signal may end the sleep early.
func sleepInKernel(d time.Duration) {
	t := unix.NsecToTimeval(int64(d))
	_, _ = unix.Select(0, nil, nil, nil, &t) // the caller checks the time
}

// syncData makes a file's data durable. On macOS that is F_FULLFSYNC, as in the broker.
func syncData(f *os.File) error { return f.Sync() }
