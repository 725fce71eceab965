package checker

import (
	"slices"
	"strings"
	"testing"
)

func TestDrain(t *testing.T) {
	for _, test := range []struct {
		name   string
		edits  []string
		status Status
		detail string // expected detail of the violation, or reason for the status
	}{
		{"every channel is seen empty", nil, Pass, ""},
		{"one is not", []string{"- 8501 h drained shared"}, Fail, "the size of its backlog is unknown"},
		{"a note says what is left", []string{"- 8501 h drained shared", "+ 8900 h backlog shared text=3_messages_left"}, Fail,
			"orders/shared did not deliver all its messages in the drain phase from 8.000000 s to 9.000000 s: 3_messages_left"},
		{"a note of a channel that is empty after all", []string{"- 8501 h drained shared", "+ 8400 h backlog shared text=x", "+ 8502 h drained shared"}, Pass, ""},
		{"seen empty before the drain", []string{"- 8501 h drained shared", "+ 7500 h drained shared"}, Fail, "backlog is unknown"},
		{"seen empty after the drain", []string{"- 8501 h drained shared", "+ 9001 h drained shared"}, Fail, "backlog is unknown"},
		{"interrupted in the drain", []string{"- 8501 h drained shared", "- 9000 h phase verify"}, Inconclusive, "the drain phase did not end"},
		{"interrupted before", []string{"- 8000 h phase drain", "- 9000 h phase verify"}, Inconclusive, "the run has no drain"},
	} {
		p := verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t)).property(t, Drain)
		said := p.Reason
		for _, v := range p.Violations {
			said += v.Detail
		}
		if p.Status != test.status || p.Total > 1 || !strings.Contains(said, test.detail) {
			t.Errorf("%s: %s (%d violations: %s), want %s (%s)", test.name, p.Status, p.Total, said, test.status, test.detail)
		}
	}
}

// The channel shared never gets message 70, and nothing counts its backlog.
func TestWithoutACountOnlyAFreshConsumerProvesALoss(t *testing.T) {
	silent := []string{"- 8501 h drained shared", "+ 7600 p1 attempt 70", "+ 7601 p1 ack 70", "+ 7602 o1 consume p1-70 @70", "+ 7603 o1 finish p1-70 @70"}
	begun := []string{"+ 8900 h fresh-consumers", "+ 8920 p1 attempt 71", "+ 8921 p1 ack 71", "+ 8922 o1 consume p1-71 @71", "+ 8923 o1 finish p1-71 @71"}
	started := []string{"+ 8910 s1 started 2"}
	served := []string{"+ 8930 s1 consume p1-71 @71", "+ 8931 s1 finish p1-71 @71"}
	whole := slices.Concat(begun, started, served)
	for _, c := range []struct {
		name  string
		edits []string
		loss  Status
	}{
		{"silence", nil, Inconclusive},
		{"a fresh consumer gets only a new message", whole, Fail},
		{"it gets nothing", slices.Concat(begun, started), Inconclusive},
		{"the old consumer gets the new message", slices.Concat(begun, served), Inconclusive},
		{"it gets the missing message, and keeps it", slices.Concat(whole, []string{"+ 8940 s1 consume p1-70 @70"}), Inconclusive},
		{"it finishes that too late", slices.Concat(whole, []string{"+ 8940 s1 consume p1-70 @70", "+ 8941 s1 finish p1-70 @70"}), Inconclusive},
		{"the run is cut off", slices.Concat(whole, []string{"- 9000 h phase verify"}), Inconclusive},
		{"the broker is down", slices.Concat(whole, []string{"+ 8950 h exited broker-1"}), Inconclusive},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, slices.Concat(silent, c.edits)...).events(t))
		if loss, drain := v.property(t, NoDataLoss).Status, v.property(t, Drain).Status; loss != c.loss || drain != Fail {
			t.Errorf("%s: no-data-loss is %s and drain is %s, want %s and fail", c.name, loss, drain, c.loss)
		}
	}
}

// A Kafka-style broker reports no backlog, but an acked message has not been delivered. The
// message may be in transit, so it is lost only if the final read of the topic misses it
// too.
func TestMessageInTransitIsNotLost(t *testing.T) {
	counted := []string{"- 8501 h drained shared", "+ 8900 h backlog shared text=0",
		"+ 7600 p1 attempt 70", "+ 7601 p1 ack 70", "+ 7602 o1 consume p1-70 @50", "+ 7603 o1 finish p1-70 @50"}
	for _, test := range []struct {
		name   string
		edits  []string
		status Status
	}{
		{"a queue has nothing but its counter", counted, Fail},
		{"it is in the log", append(counted, "+ 9001 h kept p1-70 @50"), Inconclusive},
		{"the log cannot be read", append(counted, "+ 9001 h unreadable text=timeout"), Inconclusive},
		{"all has come, and the log cannot be read", []string{"+ 9001 h unreadable text=timeout"}, Inconclusive},
	} {
		if p := verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t)).property(t, NoDataLoss); p.Status != test.status {
			t.Errorf("%s: %s (%s), want %s", test.name, p.Status, p.Reason, test.status)
		}
	}
}

// An acked message is lost if it is missing when the topic is read back at the end, even if
// the channels never drained. For example, NATS 2.10.22 can lose a stream, and then no
// consumer stays connected.
func TestMessageMissingFromTheReadBackIsLost(t *testing.T) {
	const sent = `
10  p1 started 1
100 p1 attempt 1
101 p1 ack 1
200 h  phase drain
`
	for end, want := range map[script]Status{
		"300 h read-back": Fail,
		"290 h backlog shared text=5\n300 h read-back":                        Fail,
		"290 h kept p1-1 @1\n300 h read-back":                                 Inconclusive,
		"280 h kept p1-1 @1\n290 p1 attempt 2\n291 p1 ack 2\n300 h read-back": Inconclusive,
	} {
		if p := verdictOf(t, logConfig(), (sent+end).events(t)).property(t, NoDataLoss); p.Status != want {
			t.Errorf("%q: %s (%s), want %s", end, p.Status, p.Reason, want)
		}
	}
}

// A message that its consumer never answered must be redelivered, even if the broker
// reports no backlog.
func TestUnansweredMessagesMustBeRedelivered(t *testing.T) {
	forgot := []string{"- 612 s1 finish p1-2 @3", "+ 612 s1 forgot p1-2 @3"}
	wantOnly(t, verdictOf(t, testConfig(), clean.edit(t, forgot...).events(t)), NoDataLoss)
	back := append(forgot, "+ 5600 s2 consume p1-2 @3 attempts=2", "+ 5601 s2 finish p1-2 @3")
	if v := verdictOf(t, testConfig(), clean.edit(t, back...).events(t)); v.Status != Pass {
		t.Errorf("want pass, got %s", explain(v))
	}
}

// An ephemeral channel need not get messages sent before its consumer reconnects, unless
// another consumer stayed connected.
func TestEphemeralChannelIsDeletedWithItsLastConsumer(t *testing.T) {
	cfg := testConfig()
	cfg.Streams[1].Ephemeral = true
	lost := []string{"+ 7480 s1 disconnected", "+ 7500 p1 attempt 70", "+ 7501 p1 ack 70", "+ 7502 o1 consume p1-70 @50", "+ 7503 o1 finish p1-70 @50", "+ 7510 s1 connected"}
	if p := verdictOf(t, cfg, clean.edit(t, lost...).events(t)).property(t, NoDataLoss); p.Status != Fail {
		t.Errorf("another one was there: %s", p.Status)
	}
	if p := verdictOf(t, cfg, clean.edit(t, append(lost, "- 602 s2 connected")...).events(t)).property(t, NoDataLoss); p.Status != Pass {
		t.Errorf("nobody was there: %s", p.Status)
	}
}

// An ephemeral channel must not deliver messages sent while it had no consumer.
func TestEphemeralChannelMustNotDeliverOlderMessages(t *testing.T) {
	cfg := testConfig()
	cfg.Streams[1].Ephemeral = true
	edits := []string{"- 602 s2 connected", "+ 7480 s1 hung-up p1-2 @3", "+ 7480 s1 disconnected",
		"+ 7900 p1 attempt 70", "+ 7901 p1 ack 70", "+ 7902 o1 consume p1-70 @50", "+ 7903 o1 finish p1-70 @50", "+ 8300 s1 connected"}
	if p := verdictOf(t, cfg, clean.edit(t, edits...).events(t)).property(t, Administration); p.Status == Fail {
		t.Errorf("nobody got it: %s", p.Reason)
	}
	if p := verdictOf(t, cfg, clean.edit(t, append(edits, "+ 8301 s1 consume p1-70 @50")...).events(t)).property(t, Administration); p.Status != Fail {
		t.Errorf("who came later got it: %s", p.Status)
	}
}
