package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// handover returns the lines in which message n moves from one consumer to the other, from second n on. kind is the
// fault of the first, or "".
func handover(n int, kind, from, to string) string {
	var lines strings.Builder
	line := func(ms int, format string, args ...any) {
		fmt.Fprintf(&lines, "%d %s\n", 1000*n+ms, fmt.Sprintf(format, args...))
	}
	line(0, "p1 attempt %d", n)
	line(1, "p1 ack %d pos=0/%d", n, n)
	line(2, "%s consume p1-%d @0/%d", from, n, n)
	line(3, "%s lost p1-%d @0/%d", from, n, n)
	if kind != "" {
		line(10, "h fault %s %s effective %d", kind, sources[from], n)
		line(900, "h fault %s %s ended %d", kind, sources[from], n)
	}
	line(500, "%s assigned @0/%d try=%d", to, n, n)
	line(501, "%s consume p1-%d @0/%d", to, n, n)
	return lines.String()
}

func TestRebalanceNeedsEveryWayOfMovingHeldMessages(t *testing.T) {
	const frame = `
		0 h phase chaos
		0 s1 started 1
		0 s2 started 1
		30000 h phase drain
		30001 p1 attempt 99
		30002 p1 ack 99 pos=0/5
		30002 p1 sentinel 99
		30003 s1 consume p1-99 @0/5
		30100 h drained shared
		30200 h phase verify
	`
	left, joined := handover(1, "stop", "s1", "s2"), handover(2, "", "s2", "s1")
	paused, died := handover(3, "pause", "s1", "s2"), handover(4, "kill", "s2", "s1")
	for _, c := range []struct {
		name, lines string
		why         string // "" if the hazard is tested
	}{
		{"all four", left + joined + paused + died, ""},
		{"nobody leaves", handover(1, "kill", "s1", "s2") + joined + paused + died, "left"},
		{"nobody joins", left + paused + died, "joined"},
		{"nobody dies", left + joined + paused, "died"},
		{"a pause within the session", left + joined + handover(3, "pause", "s1", "s1") + died, "was paused"},
		{"a redelivery without an assignment", left + joined + strings.Replace(paused, "s2 assigned @0/3 try=3", "h tick", 1) + died, "was paused"},
	} {
		cfg := logConfig()
		cfg.Producers = cfg.Producers[:1]
		v := verdictOf(t, cfg, script(frame+c.lines).events(t))
		h := v.Hazards[slices.IndexFunc(v.Hazards, func(h Hazard) bool { return h.Name == "rebalance" })]
		if h.Tested != (c.why == "") || !strings.HasSuffix(h.Why, c.why) {
			t.Errorf("%s: tested is %v, because %q; want the reason %q", c.name, h.Tested, h.Why, c.why)
		}
	}
}

func TestOnlyAConsumerThatWasHeldUpMayReportAnOldCommit(t *testing.T) {
	const overtaken = `
		10 s1 assigned @0/0 try=1
		100 p1 attempt 1
		101 p1 ack 1 pos=0/0
		102 s1 consume p1-1 @0/0
		110 p1 attempt 2
		111 p1 ack 2 pos=0/1
		5000 s2 assigned @0/1 try=2
		5001 s2 consume p1-2 @0/1
		5002 s2 committed @0/2
		6001 s1 committed @0/1
	`
	const paused = "103 h fault pause consumer-shared-1 effective 1\n6000 h fault pause consumer-shared-1 ended 1\n"
	for name, c := range map[string]struct {
		lines string
		want  int64
	}{
		"without a fault":                 {"", 1},
		"after a pause":                   {paused, 0},
		"after a pause that was over":     {strings.Replace(paused, "6000", "200", 1), 1},
		"a commit below its own last one": {paused + "6002 s1 committed @0/0", 1},
		"a commit after the handover":     {paused + "120 p1 attempt 3\n121 p1 ack 3 pos=0/2\n5003 s2 consume p1-3 @0/2\n5004 s2 committed @0/3\n6002 s1 committed @0/2", 1},
		"the offset has really gone back": {paused + "7000 s2 assigned @0/1 try=3", 1},
	} {
		v := verdictOf(t, logConfig(), script(overtaken+c.lines).events(t))
		if got := v.property(t, CommitMonotonic).Total; got != c.want {
			t.Errorf("%s: %d violations, want %d", name, got, c.want)
		}
	}
}
