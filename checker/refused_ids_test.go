package checker

import (
	"strings"
	"testing"
)

func violationCodes(p Property) string {
	var codes []string
	for _, v := range p.Violations {
		codes = append(codes, v.Code)
	}
	return strings.Join(codes, " ")
}

func TestABrokerRefusesAnIDOnlyWhileATryIsPending(t *testing.T) {
	const (
		cutOff    = deliveredAtOnce + leaderCutOff + "2500 p1 attempt 2; 3500 p1 unknown 2;"
		overtaken = "5000 p1 attempt 3; 5001 p1 ack 3; 5002 o1 consume p1-3 @3;"
		refused   = "6000 p1 attempt 2; 6001 p1 unknown 2 what=id-in-use;"
		settled   = "7000 p1 attempt 4; 7001 p1 ack 4; 7002 o1 consume p1-4 @4;"
		repaired  = "4500 h leader-settled broker-1;"
		wrong     = cutOff + repaired + overtaken + refused + settled
		muchLater = "8100 p1 attempt 2; 8101 p1 unknown 2 what=id-in-use; 8200 p1 attempt 4; 8201 p1 ack 4; 8202 o1 consume p1-4 @4;"
		givenUp   = "9000 p1 gave-up 2;"
		arrives   = "8002 o1 consume p1-2 @2;"
	)
	for _, c := range []struct {
		name, lines string
		fails       bool
	}{
		{"never stored", wrong + givenUp, true},
		{"refused again", wrong + "8000 p1 attempt 2; 8001 p1 unknown 2 what=id-in-use; 8500 p1 attempt 2; 8501 p1 ack 2; 8502 o1 consume p1-2 @2", true},
		{"stored by a later try", wrong + "8000 p1 attempt 2; 8001 p1 ack 2;" + arrives, true},
		{"stored by the earlier try", wrong + givenUp + arrives, false},
		{"acked as a duplicate", wrong + "8000 p1 attempt 2; 8001 p1 ack 2 what=duplicate;" + arrives, false},
		{"another error", strings.Replace(wrong, " what=id-in-use", "", 1) + givenUp, false},
		{"before any later ack", cutOff + repaired + refused + settled + givenUp, false},
		{"soon after a partition", cutOff + overtaken + refused + settled + givenUp, false},
		{"long after a partition", cutOff + overtaken + muchLater + givenUp, true},
		{"during the fault", strings.Replace(wrong, "4000 h fault", "6500 h fault", 1) + givenUp, false},
		{"just before a crash", wrong + "6100 h fault kill broker-2 effective 2; 6200 h fault kill broker-2 ended 2;" + givenUp, false},
		{"before a later crash", wrong + "7100 h fault kill broker-2 effective 2; 7200 h fault kill broker-2 ended 2;" + givenUp, true},
	} {
		want := map[bool]string{true: causeIDRefused}[c.fails]
		if got := violationCodes(hazardVerdict(t, hazardConfig(3), c.lines).property(t, Refusals)); got != want {
			t.Errorf("%s: got %q, want %q", c.name, got, want)
		}
	}
}

func TestAReplicatedCountRisesThroughAFailover(t *testing.T) {
	const third = "1 h ready broker-2; 1 h ready broker-3; 102 o1 consume p1-1 @1 attempts=3 target=broker-1; 103 o1 requeue p1-1 @1 target=broker-1;"
	// The consumer asks for the message 100 ms before it gets it.
	again := func(attempts string) string {
		return "5000 o1 consume p1-1 @1 defer=100 target=broker-2 attempts=" + attempts + ";"
	}
	cfg := hazardConfig(3)
	cfg.ReplicatedCounts = true
	for _, c := range []struct {
		name, lines string
		want        Status
	}{
		{"it rises", third + killOne + again("4"), Pass},
		{"it skips", third + killOne + again("7"), Pass},
		{"it starts again", third + killOne + again("2"), Fail},
		{"it repeats after a partition", third + leaderCutOff + again("3"), Fail},
		{"on a new connection", third + killOne + "4000 o1 connected target=broker-2;" + strings.Replace(again("1"), "defer=100", "", 1), Fail},
		{"after the consumer's restart", third + killOne + "4000 o1 started 2;" + strings.Replace(again("1"), "defer=100", "", 1), Fail},
		{"an old delivery is read late", third + killOne + strings.Replace(again("2"), "defer=100", "defer=4950", 1), Inconclusive},
		{"all brokers were down", third + killOne + killRest + again("1"), Inconclusive},
		{"no failover", third + again("3"), Inconclusive},
	} {
		p := hazardVerdict(t, cfg, c.lines).property(t, AttemptsTruthful)
		if p.Status != c.want || c.want == Fail && violationCodes(p) != causeCountRestarted {
			t.Errorf("%s: it is %s with %q, want %s", c.name, p.Status, violationCodes(p), c.want)
		}
	}
	cfg.ReplicatedCounts = false
	if p := hazardVerdict(t, cfg, third+killOne+again("2")).property(t, AttemptsTruthful); strings.Contains(violationCodes(p), causeCountRestarted) {
		t.Error("a count that is not replicated must rise too")
	}
}
