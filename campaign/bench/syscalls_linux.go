package bench

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// sharpenTimers removes the calling thread's timer slack. If that fails, sends
// are up to 50 µs later, which the results report.
func sharpenTimers() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0) }

// sleepInKernel blocks the calling thread. A signal may end the sleep early.
func sleepInKernel(d time.Duration) {
	t := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&t, nil) // the caller checks the time
}

// syncData makes a file's data durable with the same call as the broker.
func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }
