package proctree

import (
	"testing"
	"time"
)

func TestRequestsGetOnlyTheirShareOfAServersWait(t *testing.T) {
	busy := usage{ran: 100 * time.Millisecond, waited: time.Second, turns: 100}
	for name, c := range map[string]struct {
		server   usage
		requests int64
		want     time.Duration
	}{
		"a broker that hangs":             {busy, 0, 0},
		"a broker with few requests":      {busy, 2, 20 * time.Millisecond},
		"many requests in each turn":      {busy, 5000, time.Second},
		"a server that has not had a CPU": {usage{}, 1, 0},
	} {
		if _, got := c.server.shareOf(c.requests); got != c.want {
			t.Errorf("%s: the requests waited for %v, want %v", name, got, c.want)
		}
	}
}
