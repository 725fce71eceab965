//go:build !linux

package runclock

import "time"

var started = time.Now()

func ask(Request, uintptr, []byte) (result int, answered bool) { return 0, false }

// Real returns the machine's monotonic time, which no jump changes.
func Real() time.Duration { return time.Since(started) }
