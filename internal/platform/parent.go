package platform

import (
	"os"
	"time"
)

// ExitWithParent is called by a child process that was started with KillWithParent. On
// systems without a parent-death signal, it starts a goroutine that exits this process
// within a second after its parent exits, even if the process is stuck in a loop.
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
