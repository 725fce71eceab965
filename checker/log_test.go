package checker

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// ofLogs lists the properties that need log positions (partition and offset).
var ofLogs = []string{PositionConsistency, AckPositionOrder, PollMonotonic, CommitMonotonic, ExclusiveDelivery, WrongDestination}

// cleanLog is a passing history of a Kafka-style topic with two partitions. The consumers
// of a channel share the partitions, and one consumer is killed.
const cleanLog script = `
0   h  phase boot
10  s1 started 1
11  s2 started 1
12  p1 started 1
13  p2 started 1
20  s1 assigned @0/0 try=1
21  s2 assigned @1/0 try=1
100 p1 attempt 1
101 p1 ack 1 pos=0/0
102 s1 consume p1-1 @0/0
103 s1 committed @0/1
110 p1 attempt 2
111 p1 ack 2 pos=1/0
112 s2 consume p1-2 @1/0
113 s2 committed @1/1
120 p2 attempt 1
121 p2 ack 1 pos=0/1
122 s1 consume p2-1 @0/1
130 p1 attempt 3
131 p1 ack 3 pos=0/2
132 s1 consume p1-3 @0/2
133 s1 committed @0/3
140 h  fault kill consumer-shared-1 effective 1
150 p1 attempt 4
151 p1 ack 4 pos=0/3
160 p1 attempt 5
161 p1 ack 5 pos=0/5
200 h  fault kill consumer-shared-1 ended 1
300 s2 assigned @0/3 try=2
301 s2 assigned @1/1 try=2
302 s2 consume p1-4 @0/3
303 s2 consume p1-5 @0/5
304 s2 committed @0/6
400 h  kept p1-1 @0/0
401 h  kept p2-1 @0/1
402 h  kept p1-3 @0/2
403 h  kept p1-4 @0/3
404 h  kept p1-5 @0/5
405 h  kept p1-2 @1/0
406 h  read-back
`

// logConfig returns the checker configuration for the cleanLog script.
func logConfig() Config {
	cfg := testConfig()
	cfg.Streams = cfg.Streams[1:]
	return cfg
}

// A Kafka-style topic retains consumed messages, so a fault can still lose them. If the
// topic is read back at the end, they count as having been exposed to the fault (found by
// seed 1 of scenario targets/kafka-alone).
func TestConsumedMessagesOfALogCountAsStored(t *testing.T) {
	for edit, want := range map[string]int64{"+ 406 h tick": 6, "- 406 h read-back": 0} {
		cfg := logConfig()
		v := verdictOf(t, cfg, cleanLog.edit(t, edit, "+ 350 h fault pause broker-1 effective 2", "+ 360 h fault pause broker-1 ended 2").events(t))
		if got := v.property(t, NoDataLoss).Counters["acked-during-pause"]; got != want {
			t.Errorf("%s: %d messages, want %d", edit, got, want)
		}
	}
}

// The unedited cleanLog history passes. Offset 4 of partition 0 holds no known message, so
// skipping it is allowed.
func TestCleanLog(t *testing.T) {
	cfg := logConfig()
	cfg.Required = ofLogs
	v := verdictOf(t, cfg, cleanLog.events(t))
	for _, slug := range ofLogs {
		if p := v.property(t, slug); p.Status != Pass {
			t.Errorf("%s: %s (%s), want pass", slug, p.Status, p.Reason)
		}
	}
}

// The properties about partition offsets do not apply to a queue, which has no offsets.
func TestOffsetPropertiesDoNotApplyToAQueue(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.events(t))
	for _, slug := range ofLogs {
		if p := v.property(t, slug); p.Status != NotApplicable {
			t.Errorf("%s: %s, want not applicable", slug, p.Status)
		}
	}
}

// A transactional log has an empty offset after each transaction. A skipped message is
// detected however many such gaps precede it.
func TestSkippedMessageAfterManyEmptyOffsets(t *testing.T) {
	var s strings.Builder
	s.WriteString("1 s1 assigned @0/0 try=1\n")
	for n := range 70 {
		fmt.Fprintf(&s, "%d p1 attempt %d\n%d p1 ack %d pos=0/%d\n", 10*n+10, n+1, 10*n+11, n+1, 2*n)
		if n != 65 {
			fmt.Fprintf(&s, "%d s1 consume p1-%d @0/%d\n", 10*n+12, n+1, 2*n)
		}
	}
	if v := verdictOf(t, logConfig(), script(s.String()).events(t)); v.property(t, PollMonotonic).Total != 1 {
		t.Error(explain(v))
	}
}

// logViolations lists edits of the passing cleanLog history that each make one property
// fail. The first case of each property is also saved in testdata/histories.
var logViolations = []struct {
	name, slug, cause string
	edits             []string
}{
	{"overwritten", PositionConsistency, "two different messages at the same position",
		[]string{"- 302 s2 consume p1-4 @0/3", "+ 302 s2 consume p1-5 @0/3"}},
	{"two-readers-see-two-messages", PositionConsistency, "two different messages at the same position",
		[]string{"+ 305 p1 attempt 6", "+ 306 s2 consume p1-6 @0/2"}},

	{"overwritten-unseen", PositionConsistency, "two different messages at the same position",
		[]string{"- 404 h kept p1-5 @0/5", "+ 404 h kept p1-5 @0/3"}},
	{"gone-after-it-was-consumed", NoDataLoss, "acked and consumed message missing when the topic was read back",
		[]string{"- 400 h kept p1-1 @0/0"}},

	{"stored-in-front", AckPositionOrder, "message stored at a lower offset than one that was acked earlier",
		[]string{"- 161 p1 ack 5 pos=0/5", "+ 161 p1 ack 5 pos=0/1"}},

	{"read-backwards", PollMonotonic, "a consumer moved backwards in a partition",
		[]string{"+ 305 s2 consume p1-4 @0/3"}},
	{"passed-over", PollMonotonic, "a consumer skipped a message in a partition",
		[]string{"- 302 s2 consume p1-4 @0/3"}},
	{"passed-over-at-the-beginning", PollMonotonic, "a consumer skipped a message in a partition",
		[]string{"- 102 s1 consume p1-1 @0/0"}},
	{"passed-over-and-acked-later", PollMonotonic, "a consumer skipped a message in a partition",
		[]string{"- 121 p2 ack 1 pos=0/1", "- 122 s1 consume p2-1 @0/1", "+ 135 p2 ack 1 pos=0/1"}},

	{"commit-lost", CommitMonotonic, "committed offset moved backwards",
		[]string{"- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/2 try=2"}},
	{"committed-backwards", CommitMonotonic, "committed offset moved backwards",
		[]string{"+ 134 s1 committed @0/1"}},
	{"begins-too-late", CommitMonotonic, "committed offset skips a message that was never consumed",
		[]string{"- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/4 try=2"}},
	{"committed-too-much", CommitMonotonic, "committed offset skips a message that was never consumed",
		[]string{"+ 170 s2 committed @0/4", "- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/4 try=2", "- 302 s2 consume p1-4 @0/3"}},

	{"two-owners", ExclusiveDelivery, "one partition assigned to two consumers at once",
		[]string{"+ 30 s2 assigned @0/0 try=1"}},

	{"in-another-partition", WrongDestination, "message consumed from a different partition than it was sent to",
		[]string{"- 111 p1 ack 2 pos=1/0", "+ 111 p1 ack 2 pos=2/0"}},
	{"acked-in-another-partition", WrongDestination, "message consumed from a different partition than it was sent to",
		[]string{"- 111 p1 ack 2 pos=1/0", "+ 114 p1 ack 2 pos=2/0"}},
}

func TestOneViolationOfALog(t *testing.T) {
	saved := map[string]bool{}
	for _, test := range logViolations {
		t.Run(test.name, func(t *testing.T) {
			events := cleanLog.edit(t, test.edits...).events(t)
			if !saved[test.slug] {
				saved[test.slug] = true
				events = asSaved(t, filepath.Join("histories", "log-"+test.name), events)
			}
			v := verdictOf(t, logConfig(), events)
			if p := v.property(t, test.slug); p.Total != 1 || p.Violations[0].Cause != test.cause {
				t.Errorf("want one violation of %s, %q, got %s", test.slug, test.cause, explain(v))
			}
			if v.Status != Fail {
				t.Errorf("the run: %s, want fail", v.Status)
			}
		})
	}
}

// In at-most-once mode, a commit may skip one unconsumed message, but not two.
func TestAtMostOnceCommitMayBeOneAhead(t *testing.T) {
	cfg := logConfig()
	cfg.AtMostOnce = true
	for edits, want := range map[string]Status{
		"4": Pass,
		"6": Fail,
	} {
		v := verdictOf(t, cfg, cleanLog.edit(t, "- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/"+edits+" try=2", "- 302 s2 consume p1-4 @0/3",
			"- 303 s2 consume p1-5 @0/5").events(t))
		if p := v.property(t, CommitMonotonic); p.Status != want {
			t.Errorf("begins at %s: %s, want %s", edits, p.Status, want)
		}
	}
}

// A channel created during the run may start reading at the end of the log.
func TestALateChannelOfALog(t *testing.T) {
	for since, want := range map[int64]int64{0: 1, 1.4e9: 0} {
		cfg := logConfig()
		cfg.Streams = append(cfg.Streams, Stream{Topic: testTopic, Channel: "ordered", Consumers: []string{"consumer-ordered-1"}, Since: since})
		v := verdictOf(t, cfg, cleanLog.edit(t, "+ 410 o1 assigned @0/6 try=1").events(t))
		if p := v.property(t, CommitMonotonic); p.Total != want {
			t.Errorf("made at %d: %s", since, explain(v))
		}
	}
}

// A newly assigned consumer resumes at the last committed offset.
func TestReassignedPartitionResumesAtTheCommit(t *testing.T) {
	for given, want := range map[string]int64{"+ 502 s1 assigned @0/6 try=3": 0, "+ 502 s1 tick": 1} {
		v := verdictOf(t, logConfig(), cleanLog.edit(t, "+ 500 p1 attempt 6", "+ 500 p1 ack 6 pos=0/6", "+ 501 s2 consume p1-6 @0/6", given, "+ 503 s1 consume p1-6 @0/6").events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != want {
			t.Errorf("%s: %s", given, explain(v))
		}
	}
}

// In a Kafka-style topic, anomalies that have a legitimate cause are not violations.
func TestLegalAnomaliesOfALog(t *testing.T) {
	for name, edits := range map[string][]string{
		"a commit that was not confirmed": {"- 304 s2 committed @0/6"},
		"what was not committed is read again": {
			"- 133 s1 committed @0/3", "- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/1 try=2",
			"+ 301 s2 consume p2-1 @0/1", "+ 301 s2 consume p1-3 @0/2"},
		"a topic is made anew": {
			"+ 500 h deleted shared channel=", "+ 501 h created shared", "+ 502 s2 assigned @0/0 try=1", "+ 503 p1 attempt 6", "+ 504 p1 ack 6 pos=0/0", "+ 505 s2 consume p1-6 @0/0"},
		"a channel that was forgotten counts anew": {
			"- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/3 try=1"},
		"two acks that crossed": {
			"- 160 p1 attempt 5", "+ 150 p1 attempt 5", "- 161 p1 ack 5 pos=0/5", "- 151 p1 ack 4 pos=0/3",
			"- 302 s2 consume p1-4 @0/3", "- 303 s2 consume p1-5 @0/5",
			"+ 151 p1 ack 5 pos=0/3", "+ 152 p1 ack 4 pos=0/5", "+ 302 s2 consume p1-5 @0/3", "+ 303 s2 consume p1-4 @0/5",
			"- 403 h kept p1-4 @0/3", "- 404 h kept p1-5 @0/5", "+ 403 h kept p1-5 @0/3", "+ 404 h kept p1-4 @0/5"},
		"a log that knows the id again": {
			"- 150 p1 attempt 4", "- 151 p1 ack 4 pos=0/3", "+ 150 p1 attempt 4", "+ 151 p1 unknown 4", "+ 162 p1 attempt 4", "+ 163 p1 ack 4 pos=0/3"},
		"a copy in another partition, by a try that nobody answered": {
			"- 111 p1 ack 2 pos=1/0", "+ 110 p1 unknown 2", "+ 111 p1 attempt 2", "+ 113 p1 ack 2 pos=2/0"},
	} {
		t.Run(name, func(t *testing.T) {
			v := verdictOf(t, logConfig(), cleanLog.edit(t, edits...).events(t))
			for _, p := range v.Properties {
				if slices.Contains(ofLogs, p.Slug) && p.Status == Fail {
					t.Errorf("%s", explain(v))
				}
			}
		})
	}
}

// A client library may not expose the group's generation.
func TestAssignmentsWithoutARoundAreNotCompared(t *testing.T) {
	v := verdictOf(t, logConfig(), cleanLog.edit(t, "- 20  s1 assigned @0/0 try=1", "+ 20 s1 assigned @0/0", "- 21  s2 assigned @1/0 try=1", "+ 21 s2 assigned @1/0",
		"- 300 s2 assigned @0/3 try=2", "+ 300 s2 assigned @0/3", "- 301 s2 assigned @1/1 try=2", "+ 301 s2 assigned @1/1", "+ 22 s2 assigned @0/0", "+ 23 s1 assigned @0/0").events(t))
	for _, p := range v.Properties {
		if p.Slug == ExclusiveDelivery && p.Status != Inconclusive {
			t.Errorf("exclusive-delivery is %s, want inconclusive", p.Status)
		}
	}
}
