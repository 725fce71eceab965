package runclock

import _ "unsafe" // for go:linkname

// Monotonic returns the run's monotonic time in ns, which on Linux is CLOCK_MONOTONIC. It reads the
// clock through the vDSO, whereas a system call would stop the process at its tracer.
//
//go:linkname Monotonic runtime.nanotime
func Monotonic() int64
