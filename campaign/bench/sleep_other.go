//go:build !linux

package bench

import (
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
