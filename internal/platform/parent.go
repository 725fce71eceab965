package platform

import (
	"os"
	"time"
)

// ExitWithParent is the child's half of KillWithParent. Where the kernel has no
// parent-death signal, it starts a goroutine that ends this process within a
// second of its parent's end, even if the process is stuck in a loop.
func ExitWithParent() {
	if hasParentDeathSignal {
		return
	}
	parent := os.Getppid()
	go func() {
		awaitNewParent(parent, os.Getppid, time.Tick(time.Second))
		os.Exit(2)
	}()
}

// awaitNewParent returns at the first tick at which the parent has changed. The
// kernel gives a process a new parent when its own has ended.
func awaitNewParent(parent int, current func() int, ticks <-chan time.Time) {
	for range ticks {
		if current() != parent {
			return
		}
	}
}
