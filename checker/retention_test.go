package checker

import (
	"fmt"
	"testing"
)

// laggingLog is a history of a log whose consumer is away while offsets 1 and 2 disappear.
// Offset 0 disappears after it was consumed.
const laggingLog script = `
1    h  phase boot
10   s1 started 1
20   s1 assigned @0/0 try=1
100  p1 attempt 1
101  p1 ack 1 pos=0/0
102  s1 consume p1-1 @0/0
103  s1 committed @0/1
200  p1 attempt 2
201  p1 ack 2 pos=0/1
1200 p1 attempt 3
1201 p1 ack 3 pos=0/2
4900 p1 attempt 4
4901 p1 ack 4 pos=0/3
4902 p1 sentinel 4
5000 s1 assigned @0/3 try=2
5001 s1 consume p1-4 @0/3
5002 s1 committed @0/4
9000 h  drained shared
9100 h  kept p1-4 @0/3
9101 h  read-back
`

func TestRetentionOfALog(t *testing.T) {
	for name, test := range map[string]struct {
		edits                           []string
		lost, skipped, unread, consumed int64
	}{
		"no retention":                     {nil, 3, 1, 0, 0},
		"all were old enough":              {[]string{"+ 0 h retention defer=3000"}, 0, 0, 2, 1},
		"one was skipped too early":        {[]string{"+ 0 h retention defer=4500"}, 1, 1, 1, 1},
		"all are gone too early":           {[]string{"+ 0 h retention defer=60000"}, 3, 1, 0, 0},
		"a wrong clock ages messages":      {[]string{"+ 0 h retention defer=60000", "+ 2000 h fault clock-jump broker-1 effective 1"}, 0, 0, 2, 1},
		"all were displaced":               {[]string{"+ 0 h retention held=1"}, 0, 0, 2, 1},
		"too few newer messages":           {[]string{"+ 0 h retention held=3"}, 1, 1, 1, 1},
		"displaced by bytes":               {[]string{"+ 0 h retention size=1000"}, 0, 0, 2, 1},
		"too few newer bytes":              {[]string{"+ 0 h retention size=100000"}, 3, 1, 0, 0},
		"a consumed one is gone too early": {[]string{"+ 0 h retention defer=4500", "- 9100 h kept p1-4 @0/3", "- 5000 s1 assigned @0/3 try=2", "+ 4999 s1 assigned @0/2 try=2", "+ 5000 s1 consume p1-3 @0/2"}, 1, 0, 1, 2},
	} {
		cfg := logConfig()
		cfg.Producers, cfg.FaultKinds = cfg.Producers[:1], []string{"clock-jump"}
		v := verdictOf(t, cfg, laggingLog.edit(t, test.edits...).events(t))
		loss := v.property(t, NoDataLoss)
		if loss.Total != test.lost || v.property(t, CommitMonotonic).Total != test.skipped ||
			loss.Count("messages-expired-unread") != test.unread || loss.Count("messages-expired") != test.consumed {
			t.Errorf("%s: want %+v, got the counters %v and %s", name, test, loss.Counters, explain(v))
		}
	}
}

// A client may move to the start of the log without reporting a new assignment.
func TestAConsumerMayJumpOverExpiredOffsets(t *testing.T) {
	for retention, want := range map[string]int64{"defer=3000": 0, "defer=4500": 1} {
		v := verdictOf(t, logConfig(), laggingLog.edit(t, "+ 0 h retention "+retention, "- 5000 s1 assigned @0/3 try=2").events(t))
		if v.property(t, PollMonotonic).Total != want {
			t.Errorf("%s: %s", retention, explain(v))
		}
	}
}

// A queue has no offsets. A message is lost if the channel was up to date without it while
// it was still retained, even though its retention has ended by the end of the run.
func TestRetentionOfAQueue(t *testing.T) {
	var missing script = `
		1     h  phase boot
		100   p1 attempt 1
		101   p1 ack 1
		8000  p1 attempt 2
		8001  p1 ack 2
		8002  p1 sentinel 2
		8003  o1 consume p1-2 @2
		20000 h  drained ordered`
	for name, test := range map[string]struct {
		edits []string
		lost  int64
	}{
		"expired before the channel caught up": {[]string{"+ 0 h retention defer=7000"}, 0},
		"missing while it was retained":        {[]string{"+ 0 h retention defer=10000"}, 1},
		"a fault may have delayed it":          {[]string{"+ 0 h retention defer=10000", "+ 7000 h fault pause broker-1 effective 1", "+ 7500 h fault pause broker-1 ended 1"}, 0},
		"still retained at the end":            {[]string{"+ 0 h retention defer=30000", "+ 7000 h fault pause broker-1 effective 1", "+ 7500 h fault pause broker-1 ended 1"}, 1},
	} {
		cfg := testConfig()
		cfg.Streams, cfg.Producers = cfg.Streams[:1], cfg.Producers[:1]
		history := missing.edit(t, test.edits...)
		for ms := 500; ms < 20000; ms += 500 { // without heartbeats, the machine would count as frozen
			history += script(fmt.Sprintf("\n%d h tick", ms))
		}
		v := verdictOf(t, cfg, history.events(t))
		if loss := v.property(t, NoDataLoss); loss.Total != test.lost || loss.Count("messages-expired-unread") != 1-test.lost {
			t.Errorf("%s: %v %s", name, loss.Counters, explain(v))
		}
	}
}
