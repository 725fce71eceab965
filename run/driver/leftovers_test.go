package driver

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"pestle/systems"
)

// fakeQueue is a work queue that stores one message until a given time.
type fakeQueue struct {
	until time.Time
	err   error
}

func (fakeQueue) RemovalTime() time.Duration { return time.Minute }

func (q fakeQueue) Leftovers(context.Context, []systems.Node, string) ([]systems.Leftover, error) {
	if q.err == nil && time.Now().Before(q.until) {
		return []systems.Leftover{{ID: "producer-1-1"}}, nil
	}
	return nil, q.err
}

func TestAwaitRemoval(t *testing.T) {
	for name, c := range map[string]struct {
		stored, takes time.Duration
		err           error
		left          int
	}{
		"an empty queue":          {},
		"a message removed late":  {stored: 59 * time.Second, takes: 59 * time.Second},
		"a message that stays":    {stored: time.Hour, takes: 61 * time.Second, left: 1},
		"a queue without a state": {err: errors.New("no leader"), takes: 3 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			left := awaitRemoval(t.Context(), fakeQueue{began.Add(c.stored), c.err}, nil, "orders")
			if took := time.Since(began); len(left) != c.left || took != c.takes {
				t.Errorf("%s: %d messages are left after %v, want %d after %v", name, len(left), took, c.left, c.takes)
			}
		})
	}
}
