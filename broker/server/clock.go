package server

import (
	"time"

	"pestle/broker/step"
)

// Clock is the broker's source of time. Its monotonic reading must never decrease; its wall
// clock reading may.
type Clock interface {
	Now() step.Time
}

// SystemClock returns the machine's clock. Its Mono starts at zero.
func SystemClock() Clock { return systemClock{start: time.Now()} }

type systemClock struct{ start time.Time }

func (c systemClock) Now() step.Time {
	now := time.Now()
	return step.Time{Mono: int64(now.Sub(c.start)), Wall: now.UnixNano()}
}
