package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

func TestLostMessagesAreCountedOncePerMessage(t *testing.T) {
	loss := checker.Property{Slug: checker.NoDataLoss, Total: 4,
		Violations: []checker.Violation{lossOf("producer-1-1"), lossOf("producer-1-1"), {ID: "producer-1-2", Code: checker.CauseBatchTorn}},
		Unlisted:   []checker.Violation{lossOf("producer-1-3")},
	}
	if lost, more := countLost(checker.Verdict{Properties: []checker.Property{loss}}); lost != 2 || more {
		t.Errorf("%d lost, more: %v; want exactly 2", lost, more)
	}
	loss.Unlisted = nil // as in a stored verdict
	if lost, more := countLost(checker.Verdict{Properties: []checker.Property{loss}}); lost != 1 || !more {
		t.Errorf("%d lost, more: %v; want at least 1", lost, more)
	}
}

func TestAVanishedTopicOrChannelMakesTheLostMessagesALowerBound(t *testing.T) {
	for _, code := range []string{"topic-vanished", "channel-vanished"} {
		loss := checker.Property{Slug: checker.NoDataLoss, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: code}}}
		if lost, more := countLost(checker.Verdict{Properties: []checker.Property{loss}}); lost != 0 || !more {
			t.Errorf("%s: %d lost, more: %v; want a lower bound of 0", code, lost, more)
		}
	}
}

func TestTheWarningOfAStallCallsNoSingleBrokerAMajority(t *testing.T) {
	c := newBrokerCase("nats", nil).outage(2, faults.Kill).send(4, quoted).ack(36, quoted)
	c.plan.Target.Nodes = 1
	run := Run{World: scenarios.WorldProcess}
	run.Measure(Count(c.plan, c.events), passing())
	if warnings := run.StallWarnings(15 * second); len(warnings) != 1 || strings.Contains(warnings[0], "majority") {
		t.Errorf("warnings %q", warnings)
	}
}

func TestOneStalledProducerIsNamedEverywhere(t *testing.T) {
	c := newBrokerCase("rabbitmq", nil)
	c.plan.Target.Nodes = 3
	c.outage(2, faults.Kill).send(4, quoted)
	c.events = append(c.events,
		history.Event{T: 5 * second, Src: "producer-2", Ev: history.Attempt, ID: "producer-2-1"},
		history.Event{T: 5*second + millisecond, Src: "producer-2", Ev: history.Ack, ID: "producer-2-1"})
	c.ack(36, quoted)
	run, verdict := Run{World: scenarios.WorldProcess}, passing()
	run.Measure(Count(c.plan, c.events), verdict)
	for _, text := range []string{summaryWords(t, run, verdict), c.pageText(t, run, verdict)} {
		wantParts(t, text, "producer-1 waited 32.0 s after kill of broker-1", "p99")
	}
	if warnings := run.StallWarnings(15 * second); len(warnings) != 1 || !strings.Contains(warnings[0], "producer-1") {
		t.Errorf("warnings %q", warnings)
	}
	if warnings := run.StallWarnings(32 * second); warnings != nil {
		t.Errorf("warnings %q within the bound", warnings)
	}
}

func TestAKillBesideAPowerLossIsNotBlamed(t *testing.T) {
	c := newBrokerCase("redis", nil)
	c.send(9, quoted).ack(9, quoted).episode(10, faults.Kill).fault(12, faults.Fault{Kind: faults.PowerLoss, Episode: 1})
	c.plan.Episodes[0].Moment, c.plan.Episodes[0].Details.Again = "in-recovery", "reboot"
	run, verdict := c.fails(checker.NoDataLoss, lossOf(quoted))
	wantParts(t, summaryWords(t, run, verdict), "a kill and a power loss during the recovery", "node-crash, power-loss (failed)")
}

func TestASuspectLacksAnImpairmentWithoutEffect(t *testing.T) {
	c := newBrokerCase("redis", nil)
	c.send(9, quoted).ack(9, quoted).episode(10, faults.Kill)
	c.plan.Faults = append(c.plan.Faults, faults.Fault{Ref: 2, Kind: faults.FsyncError, Episode: 1})
	c.plan.Episodes[0].Impairment = "failing-syncs"
	run, verdict := c.fails(checker.NoDataLoss, lossOf(quoted))
	wantParts(t, summaryWords(t, run, verdict), "episode 1: a kill, with waiting messages")
}

func TestOnlyThePageOfAnotherBrokerLacksWhatItCouldNotShow(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Pass, Claims: []checker.Claim{{Name: checker.ClaimGaveUp}},
		Properties: []checker.Property{{Slug: checker.NoDataLoss, Status: checker.Pass}, {Slug: checker.FlowControl, Status: checker.Inconclusive}}}
	for kind, want := range map[string]bool{"pestle": true, "redis": false} {
		text := newBrokerCase(kind, nil).pageText(t, Run{}, verdict)
		if strings.Contains(text, checker.FlowControl) != want || strings.Contains(text, checker.ClaimGaveUp) != want {
			t.Errorf("the page of %s:\n%s", kind, text)
		}
	}
}
