package checker

import "testing"

func TestOnlyCompactionRemovesTheFirstCopyOfAMessage(t *testing.T) {
	const (
		start   = "10 s1 assigned @0/0 try=1\n100 p1 attempt 1\n"
		retried = start + "110 p1 unknown 1\n120 p1 attempt 1\n130 p1 ack 1 try=1 pos=0/0\n131 p1 ack 1 pos=0/1\n140 s1 consume p1-1 @0/1\n"
		once    = start + "110 p1 ack 1 pos=0/0\n120 p1 attempt 2\n130 p1 ack 2 pos=0/1\n140 s1 consume p1-2 @0/1\n"
	)
	for name, c := range map[string]struct {
		history   script
		compacted bool
		want      Status
	}{
		"a retry on a compacted topic":  {retried, true, Pass},
		"a retry on another topic":      {retried, false, Fail},
		"one send on a compacted topic": {once, true, Fail},
	} {
		cfg := logConfig()
		cfg.Compacted = c.compacted
		if p := verdictOf(t, cfg, c.history.events(t)).property(t, PollMonotonic); p.Status != c.want {
			t.Errorf("%s: %s (%s), want %s", name, p.Status, p.Reason, c.want)
		}
	}
}
