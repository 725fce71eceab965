package client

import (
	"testing"
	"time"
)

func TestAClientsWaitForACPUExplainsNoLongSilence(t *testing.T) {
	const now, waited = int64(time.Minute), 800 * time.Millisecond
	for name, c := range map[string]struct {
		servedAt int64
		want     time.Duration
	}{
		"is starting":           {0, waited},
		"is being served":       {now - int64(time.Second), waited},
		"has long been ignored": {now - int64(10*time.Second), 0},
	} {
		var w cpuWatch
		w.servedAt.Store(c.servedAt)
		if got := w.starvedFor(now-int64(time.Second), now, 10*time.Millisecond, waited); got != c.want {
			t.Errorf("a client that %s was starved for %v, want %v", name, got, c.want)
		}
	}
}
