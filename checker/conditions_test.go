package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
)

// TestMissingExposureIsInconclusive removes from the clean run exactly the coverage that
// one property, or the run as a whole, needs.
func TestMissingExposureIsInconclusive(t *testing.T) {
	const run = "" // In place of a slug: every property passes, but the run is inconclusive.
	for _, test := range []struct {
		name   string
		slug   string
		reason string
		edits  []string
		config func(*Config)
	}{
		{"sentinel consumed only after the statistics", NoDataLoss, "statistics never showed it empty after the producers' last messages",
			[]string{"- 8113 s1 consume p1-8 @13", "+ 8600 s1 consume p1-8 @13"}, nil},
		{"no sentinel", NoDataLoss, "the last message of producer-2 was not consumed",
			[]string{"- 8211 p2 sentinel 7"}, nil},
		{"statistics empty only before the sentinel", NoDataLoss, "statistics never showed it empty after the producers' last messages",
			[]string{"- 8500 h drained ordered", "+ 8211 h drained ordered"}, nil},
		{"a message missing, and the statistics know of it", NoDataLoss, "was not fully drained",
			[]string{"- 1005 o1 consume p1-4 @6", "- 8500 h drained ordered", "+ 8501 h drained ordered", "+ 8600 h backlog ordered text=1"}, nil},
		{"a send after the proof", NoDataLoss, "the last message of producer-1 was not consumed",
			[]string{"+ 8600 p1 attempt 9"}, nil},
		{"a new sentinel after the proof", NoDataLoss, "statistics never showed it empty after the producers' last messages",
			[]string{"+ 8600 p1 attempt 9", "+ 8601 p1 ack 9", "+ 8602 p1 sentinel 9", "+ 8603 o1 consume p1-9 @15", "+ 8604 s1 consume p1-9 @15"}, nil},
		{"a fault kind without effect", run, "no stop fault took effect",
			nil, func(c *Config) { c.FaultKinds = append(c.FaultKinds, "stop") }},
		{"a fault kind with nothing in flight", NoDataLoss, "no acked message was in flight or stored during any stop fault",
			[]string{"+ 7200 h fault stop broker-1 effective 9", "+ 7300 h fault stop broker-1 ended 9", "+ 7301 h ready broker-1"},
			func(c *Config) { c.FaultKinds = append(c.FaultKinds, "stop") }},

		{"no small message", NoDataCorruption, "no message near the smallest size",
			nil, func(c *Config) { c.MinSize = -9000 }},
		{"no large message", NoDataCorruption, "no message near the largest size",
			nil, func(c *Config) { c.MaxSize = 9000 }},

		{"one producer silent in the window", ProducerProgress, "producer-2 sent no message early enough in a quiet window",
			[]string{"- 2600 p2 attempt 6", "+ 1990 p2 attempt 6", "- 2610 p2 ack 6", "+ 1991 p2 ack 6",
				"- 2611 o1 consume p2-6 @11", "+ 1992 o1 consume p2-6 @11"}, nil},
		{"one producer sends too late in the window", ProducerProgress, "producer-2 sent no message early enough in a quiet window",
			[]string{"- 2600 p2 attempt 6", "- 2610 p2 ack 6", "- 2611 o1 consume p2-6 @11", "- 2612 s2 consume p2-6 @11",
				"+ 5001 p2 attempt 6", "+ 6002 p2 ack 6", "+ 6003 o1 consume p2-6 @11", "+ 6004 s1 consume p2-6 @11"}, nil},

		{"no window was ever full", FlowControl, "no consumer ever had as many messages in flight as its RDY count allows",
			[]string{"+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 289 o1 consume p1-53 @43", "+ 289 s1 consume p1-53 @43",
				"+ 290 p1 attempt 55 defer=1", "+ 291 p1 ack 55", "+ 292 o1 consume p1-55 @45", "+ 292 s1 consume p1-55 @45"},
			func(c *Config) { c.Ready["consumer-ordered-1"] = 2 }},
		{"nothing was held back while its clock was right", NotEarly, "no deferred or requeued message with a delay was delivered without a fault affecting it",
			[]string{"+ 155 h fault clock-jump broker-1 effective 9", "+ 161 h fault clock-jump broker-1 ended 9"}, nil},

		{"warm-up short of its floor", run, "the warm-up reached only 4 of 5 acks",
			nil, func(c *Config) { c.WarmUpFloor = 5 }},
		{"warm-up never ended", run, "the warm-up never ended",
			[]string{"- 200 h phase chaos"}, nil},
		{"a consume before its attempt", run, "the history's timestamps are inconsistent: 1 delivery came before the message was sent",
			[]string{"- 2611 o1 consume p2-6 @11", "+ 1300 o1 consume p2-6 @11"}, nil},
		{"an unknown claim", run, "claim no-such-claim was not reached",
			nil, func(c *Config) { c.Claims = []string{ClaimGaveUp, "no-such-claim"} }},
		{"an unknown property", run, `property "no-such-thing" is not in the catalog`,
			nil, func(c *Config) { c.Required = []string{NoDataLoss, "no-such-thing"} }},
	} {
		t.Run(test.name, func(t *testing.T) {
			cfg := testConfig()
			if test.config != nil {
				test.config(&cfg)
			}
			if test.slug != run && !slices.Contains(Core(), test.slug) {
				cfg.Required = append(Core(), test.slug)
			}
			v := judge(t, cfg, clean.edit(t, test.edits...).events(t))
			for _, p := range v.Properties {
				want := wanted(p, "")
				if p.Slug == test.slug {
					want = Inconclusive
				}
				if p.Status != want {
					t.Errorf("%s: %s (%s), want %s", p.Slug, p.Status, p.Reason, want)
				}
			}
			if v.Status != Inconclusive || !strings.Contains(v.Reason, test.reason) {
				t.Errorf("run: %s (%s), want inconclusive (%s)", v.Status, v.Reason, test.reason)
			}
		})
	}
}

// A broker may keep working during a graceful stop. That does not mean that the stop fault
// had no effect.
func TestAStopTakesItsTime(t *testing.T) {
	cfg := testConfig()
	cfg.FaultKinds = []string{"stop"}
	v := judge(t, cfg, clean.edit(t, "+ 6010 h fault stop broker-1 effective 9",
		"+ 7050 p1 attempt 70", "+ 7051 p1 ack 70", "+ 7052 o1 consume p1-70 @90", "+ 7052 s1 consume p1-70 @90",
		"+ 8299 h restarted broker-1", "+ 8300 h fault stop broker-1 ended 9", "+ 8301 h ready broker-1").events(t))
	if v.Status != Pass {
		t.Error(explain(v))
	}
}

// A simulated clock starts at 0. Looking back before that time must not find a disruption
// that never happened.
func TestNothingWasWrongBeforeTheClockBegan(t *testing.T) {
	const late script = `
		0    h  phase boot
		10   o1 connected
		100  p1 attempt 1 defer=100
		101  p1 ack 1
		3000 o1 consume p1-1 @1`
	if v := judge(t, testConfig(), late.events(t)); v.property(t, Punctual).Total != 1 {
		t.Error(explain(v))
	}
}

// TestExposureOfCleanRun pins the coverage counters of the clean run.
func TestExposureOfCleanRun(t *testing.T) {
	v := judge(t, testConfig(), clean.events(t))
	want := map[string]Exposure{
		NoDataCorruption: {
			"messages checked": 40, "messages without a checksum": 0,
			"messages of the least sizes": 11, "messages of the largest sizes": 2,
		},
		NoPhantomMessages: {"messages consumed": 40},
		MessageOrdering: {"first deliveries compared": 18, "faults that separated an ordered pair": 3,
			"messages that came back to their consumer after its connection was lost": 0},
		NoDataLoss: {
			"messages acked": 17, "messages seen still stored": 0, "acked messages passed over so far": 0,
			"channels proven drained":                         2,
			"acked messages in flight or stored during kill":  5,
			"acked messages in flight or stored during pause": 2,
		},
		ProducerProgress: {"quiet windows after a fault": 1, "windows with sends, over all producers": 2},
		ConsumerProgress: {
			"quiet windows after a fault": 1, "messages of a window consumed in time": 8,
			"windows that a backlog outlasted": 0,
		},
		DeliveryGuarantee: {
			"messages consumed": 40, "retries": 3, "second positions of an id": 0,
			"duplicates consumed": 2, "duplicates explained": 2,
		},
		AckFinality: {"finishes proven durable": 18, "finishes proven durable before their broker ended or another took over": 1},
		Drain:       {"channels drained": 2},
		FlowControl: {"deliveries counted by their client": 40, "deliveries that filled the window": 19, "deliveries after RDY had changed": 0},
		NotEarly: {
			"deferred deliveries judged": 2, "deliveries after a delayed requeue judged": 0,
			"deliveries exempt for a wrong clock or a fault": 0,
		},
		Punctual:         {"messages held back that came in time": 2, "late ones exempt for a fault or a backlog": 0},
		AttemptsTruthful: {"first deliveries counted": 24, "later deliveries counted": 1, "deliveries exempt for a fault": 15},
		Refusals:         {"sends refused": 0, "sends without an answer": 0, "connections of consumers that ended": 0},
		BoundedMemory:    {"quiet points compared with the first": 1, "bytes more than at the first, at most": 900, "entries in tables, at most": 0},
		BoundedStorage:   {"looks at the files of a broker": 1, "bytes beyond what was needed, at most": 2288},
		ComesBack:        {"brokers ready again after a fault had ended them": 1},
		Invariants:       {"clusters watched from inside": 1},
	}
	got := map[string]Exposure{}
	for _, p := range v.Properties {
		if p.Status != NotApplicable {
			got[p.Slug] = p.Exposure
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestExposureOfOneMessage adds a message to the clean run, after its faults.
func TestExposureOfOneMessage(t *testing.T) {
	const during = "acked messages in flight or stored during pause"
	pause := []string{"+ 7200 h fault pause broker-1 effective 9", "+ 7300 h fault pause broker-1 ended 9"}
	message := func(sent, acked, ordered, shared string) []string {
		return []string{"+ " + sent + " p1 attempt 70", "+ " + acked + " p1 ack 70",
			"+ " + ordered + " o1 consume p1-70 @70", "+ " + shared + " s1 consume p1-70 @70"}
	}
	for _, test := range []struct {
		name  string
		edits []string
		slug  string
		entry string
		more  int64 // expected increase of the counter over the clean run
	}{
		{"over before the fault", append(message("7100", "7110", "7120", "7199"), pause...), NoDataLoss, during, 0},
		{"sent before and consumed during the fault", append(message("7100", "7110", "7120", "7201"), pause...), NoDataLoss, during, 1},
		{"acked last, during the fault", append(message("7100", "7201", "7120", "7130"), pause...), NoDataLoss, during, 1},
		{"all of it during the fault", append(message("7210", "7220", "7230", "7240"), pause...), NoDataLoss, during, 1},
		{"sent during and consumed after the fault", append(message("7299", "7310", "7320", "7330"), pause...), NoDataLoss, during, 1},
		{"sent after the fault", append(message("7301", "7310", "7320", "7330"), pause...), NoDataLoss, during, 0},
		{"never acked", []string{"+ 7100 p1 attempt 70", "+ 7220 o1 consume p1-70 @70", pause[0], pause[1]}, NoDataLoss, during, 0},
		{"never consumed", []string{"+ 7100 p1 attempt 70", "+ 7110 p1 ack 70", pause[0], pause[1]}, NoDataLoss, during, 1},

		{"in a window", message("5500", "5501", "5502", "5503"), ConsumerProgress, "messages of a window consumed in time", 2},
		{"in a window, consumed before the ack", message("5500", "5503", "5501", "5502"), ConsumerProgress, "messages of a window consumed in time", 2},
		{"in a window, deferred, consumed before the ack", []string{"+ 5500 p1 attempt 70 defer=1", "+ 5501 o1 consume p1-70 @70",
			"+ 5502 s1 consume p1-70 @70", "+ 5503 p1 ack 70"}, ConsumerProgress, "messages of a window consumed in time", 0},
		{"in a window, on one channel after it", message("5500", "5501", "5502", "6100"), ConsumerProgress, "messages of a window consumed in time", 1},
	} {
		before := judge(t, testConfig(), clean.events(t)).property(t, test.slug).Exposure[test.entry]
		after := judge(t, testConfig(), clean.edit(t, test.edits...).events(t)).property(t, test.slug).Exposure[test.entry]
		if after-before != test.more {
			t.Errorf("%s: %s went from %d to %d, want %d more", test.name, test.entry, before, after, test.more)
		}
	}
}

// TestWindows checks which quiet windows count for the liveness properties.
func TestWindows(t *testing.T) {
	for _, test := range []struct {
		name   string
		edits  []string
		config func(*Config)
		status Status // expected status of both liveness properties
	}{
		{"no window", []string{"- 2000 h phase quiet", "- 6000 h phase quiet-end"}, nil, Inconclusive},
		{"window not over", []string{"- 6000 h phase quiet-end", "- 7000 h phase heal", "- 8000 h phase drain",
			"- 9000 h phase verify", "- 9100 h phase end"}, nil, Inconclusive},
		{"interrupted in the window", []string{"- 6000 h phase quiet-end", "- 7000 h phase heal", "- 8000 h phase drain",
			"- 9000 h phase verify"}, nil, Inconclusive},
		{"fault inside the window", []string{"+ 2100 h fault kill broker-1 effective 9", "+ 2200 h fault kill broker-1 ended 9"}, nil, Inconclusive},
		{"fault throughout the window", []string{"+ 1900 h fault kill broker-1 effective 9", "+ 6100 h fault kill broker-1 ended 9"}, nil, Inconclusive},
		{"recovery bound not known", nil, func(c *Config) { c.Recovery = 0 }, Inconclusive},
		{"a second window", []string{"+ 6100 h phase quiet", "+ 6900 h phase quiet-end"}, nil, Pass},
	} {
		cfg := testConfig()
		if test.config != nil {
			test.config(&cfg)
		}
		v := judge(t, cfg, clean.edit(t, test.edits...).events(t))
		for _, slug := range []string{ProducerProgress, ConsumerProgress} {
			if p := v.property(t, slug); p.Status != test.status {
				t.Errorf("%s: %s is %s, want %s: %s", test.name, slug, p.Status, test.status, explain(v))
			}
		}
	}
}

func TestWindowBeforeAnyFaultProvesNothing(t *testing.T) {
	const calm script = `
		100 h  phase chaos
		200 h  phase quiet
		300 p1 attempt 1
		301 p1 ack 1
		302 o1 consume p1-1 @1
		303 s1 consume p1-1 @1
		3000 h phase quiet-end`
	v := judge(t, testConfig(), calm.events(t))
	for _, slug := range []string{ProducerProgress, ConsumerProgress} {
		if p := v.property(t, slug); p.Status != Inconclusive || p.Exposure["quiet windows after a fault"] != 0 {
			t.Errorf("%s: %s with %v, want inconclusive without a window", slug, p.Status, p.Exposure)
		}
	}
}

// A stall violates liveness even if no fault was ever injected.
func TestProgressNeedsNoFault(t *testing.T) {
	const calm script = `
		100  h  phase chaos
		300  p1 attempt 1
		301  p1 ack 1
		302  o1 consume p1-1 @1
		303  s1 consume p1-1 @1`
	for slug, edits := range map[string][]string{
		ConsumerProgress: {"+ 400 h phase quiet", "+ 500 p1 attempt 2", "+ 501 p1 ack 2", "+ 502 o1 consume p1-2 @2", "+ 3000 h phase quiet-end", "+ 3100 s1 consume p1-2 @2"},
		ProducerProgress: {"+ 1000 p1 attempt 2", "+ 1900 p1 unknown 2", "+ 2000 p1 attempt 3", "+ 2900 p1 unknown 3",
			"+ 3000 p1 attempt 4", "+ 3900 p1 unknown 4", "+ 4000 p1 attempt 5", "+ 4900 p1 unknown 5", "+ 5000 p1 attempt 6", "+ 5001 p1 ack 6"},
	} {
		if v := judge(t, testConfig(), calm.edit(t, edits...).events(t)); v.property(t, slug).Total != 1 {
			t.Errorf("%s: %s", slug, explain(v))
		}
	}
}

// A backlog must make progress in every quarter of a quiet window. The window runs from 2 s
// to 6 s and the recovery bound is 1 s, so the first quarter is checked too.
func TestBacklogMustMoveInEachQuarter(t *testing.T) {
	backlog := []string{
		"- 104 s1 consume p1-1 @1", "+ 3100 s1 consume p1-1 @1 attempts=2",
		"- 611 s1 consume p1-2 @3", "- 612 s1 finish p1-2 @3", "+ 4100 s1 consume p1-2 @3",
		"- 1006 s1 consume p1-4 @6", "+ 5500 s1 consume p1-4 @6",
		"- 2512 s1 consume p1-6 @10", "+ 6300 s1 consume p1-6 @10",
	}
	for _, test := range []struct {
		name   string
		edits  []string
		detail string // expected detail of the violation; empty if none
	}{
		{"it moves in each", nil, ""},
		{"nothing in the first", []string{"- 2612 s2 consume p2-6 @11", "+ 3050 s2 consume p2-6 @11"}, "delivered no message between 2.000000 s and 3.000000 s"},
		{"nothing in the third", []string{"- 4100 s1 consume p1-2 @3", "+ 5400 s1 consume p1-2 @3"}, "delivered no message between 4.000000 s and 5.000000 s"},
		{"nothing in the second", []string{
			"- 3012 s1 consume p1-7 @12", "+ 4012 s1 consume p1-7 @12", "- 3100 s1 consume p1-1 @1 attempts=2", "+ 4013 s1 consume p1-1 @1 attempts=2"}, "delivered no message between 3.000000 s and 4.000000 s"},
		{"nothing in the last, but no backlog either", []string{"- 5500 s1 consume p1-4 @6", "+ 4900 s1 consume p1-4 @6", "- 6300 s1 consume p1-6 @10", "+ 4950 s1 consume p1-6 @10"}, ""},
	} {
		s := clean.edit(t, "+ 2999 s1 tick")
		for _, edits := range [][]string{backlog, test.edits} {
			s = s.edit(t, edits...)
		}
		v := judge(t, testConfig(), s.events(t))
		p := v.property(t, ConsumerProgress)
		switch {
		case test.detail == "" && p.Status != Pass:
			t.Errorf("%s: want pass, got %s", test.name, explain(v))
		case test.detail != "" && (p.Total != 1 || !strings.Contains(p.Violations[0].Detail, test.detail)):
			t.Errorf("%s: want one violation that says %q, got %s", test.name, test.detail, explain(v))
		}
	}
}

// In at-most-once mode, a run passes without a retry or a duplicate, and each message ID
// may have only one position.
func TestAtMostOnce(t *testing.T) {
	cfg := testConfig()
	cfg.AtMostOnce, cfg.MaxTries = true, 1
	cfg.Claims = []string{ClaimUnknownLaterSeen, ClaimConsumerResumed, ClaimProducerKilledBetween}
	once := clean.edit(t,
		"- 450 p2 attempt 3", "- 451 p2 fail 3", "- 500 p2 attempt 3", "- 501 p2 fail 3", "- 502 p2 gave-up 3",
		"- 310 p1 attempt 3", "- 311 p1 fail 3", "- 605 s2 consume p1-1 @1 attempts=2", "- 606 s2 finish p1-1 @1")
	if v := judge(t, cfg, once.events(t)); v.Status != Pass {
		t.Errorf("want pass, got %s", explain(v))
	}
	twice := once.edit(t, "+ 622 s2 consume p2-2 @44")
	wantOnly(t, judge(t, cfg, twice.events(t)), DeliveryGuarantee)
}

func TestLossInOneChannelOutranksAnUnprovenDrainOfAnother(t *testing.T) {
	v := judge(t, testConfig(), clean.edit(t, "- 1005 o1 consume p1-4 @6", "- 8501 h drained shared").events(t))
	p := v.property(t, NoDataLoss)
	if p.Status != Fail || p.Total != 1 || p.Exposure["channels proven drained"] != 1 {
		t.Errorf("want one loss and one proven channel, got %s", explain(v))
	}
}

// A message due long after the run is not lost, even if the target cannot list it. Nor may
// it mask a loss: a message tried twice may have only one copy, so the rest of the backlog
// had to be delivered.
func TestWhatIsLeftMayOnlyWaitForItsTime(t *testing.T) {
	far := []string{"+ 6300 p1 attempt 70 defer=1200000", "+ 6301 p1 unknown 70", "+ 6302 p1 attempt 70 defer=1200000", "+ 6303 p1 ack 70"}
	for name, test := range map[string]struct {
		edits []string
		want  int64
	}{
		"no statistics": {[]string{"- 8500 h drained ordered", "- 8501 h drained shared"}, 0},
		"a message is stuck": {[]string{"- 1005 o1 consume p1-4 @6", "- 8500 h drained ordered", "+ 8500 h drained ordered text=2",
			"- 8501 h drained shared", "+ 8501 h drained shared text=1"}, 1},
	} {
		v := judge(t, testConfig(), clean.edit(t, append(test.edits, far...)...).events(t))
		if p := v.property(t, NoDataLoss); p.Total != test.want {
			t.Errorf("%s: %s", name, explain(v))
		}
	}
}

// Each edit removes the situation behind one reachability claim, and only that claim
// becomes unreached.
func TestClaims(t *testing.T) {
	for claim, edits := range map[string][]string{
		ClaimRetriedFailedSend: {"- 450 p2 attempt 3", "- 451 p2 fail 3", "- 500 p2 attempt 3", "- 501 p2 fail 3", "- 502 p2 gave-up 3",
			"- 310 p1 attempt 3", "- 311 p1 fail 3", "+ 6500 p1 gave-up 5"},
		ClaimGaveUp: {"- 500 p2 attempt 3", "- 501 p2 fail 3"},
		ClaimDuplicateConsumed: {"- 605 s2 consume p1-1 @1 attempts=2", "- 606 s2 finish p1-1 @1",
			"- 5304 s1 requeue p1-80 @80", "- 5310 s2 consume p1-80 @80 attempts=2"},
		ClaimUnknownLaterSeen: {"- 390 p2 unknown 2", "+ 1500 p2 started 2"},
		ClaimConsumerResumed: {"- 1100 h fault kill consumer-ordered-1 effective 4", "- 1200 h fault kill consumer-ordered-1 ended 4",
			"+ 1100 h fault stop consumer-ordered-1 effective 4", "+ 1200 h fault stop consumer-ordered-1 ended 4"},
		ClaimProducerKilledBetween: {"- 800 h fault kill producer-1 effective 3", "- 900 h fault kill producer-1 ended 3",
			"+ 800 h fault stop producer-1 effective 3", "+ 900 h fault stop producer-1 ended 3", // The stop leaves a try open.
			"+ 7200 h fault kill producer-1 effective 9", "+ 7300 h fault kill producer-1 ended 9"}, // The killed incarnation has no open try.
	} {
		v := judge(t, testConfig(), clean.edit(t, edits...).events(t))
		for _, c := range v.Claims {
			gone := c.Name == claim || claim == ClaimRetriedFailedSend && c.Name == ClaimGaveUp
			if c.Reached == gone {
				t.Errorf("without %s: claim %s is met %d times", claim, c.Name, c.Count)
			}
		}
		if v.Status != Inconclusive || !strings.Contains(v.Reason, "claim "+claim+" was not reached") {
			t.Errorf("without %s: %s (%s)", claim, v.Status, v.Reason)
		}
	}
}

// Situations that only resemble a reachability claim do not increase its count.
func TestClaimsAreNotMetByLess(t *testing.T) {
	for _, test := range []struct {
		name  string
		claim string
		edits []string
	}{
		{"unknown turned refused, retry open", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 unknown 70", "+ 6300 p1 attempt 70", "+ 6400 p1 fail 70 try=1",
			"+ 6401 o1 consume p1-70 @70"}},
		{"the copy may be the retry's", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 unknown 70", "+ 6300 p1 attempt 70", "+ 6401 o1 consume p1-70 @70"}},
		{"the try was refused", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 fail 70", "+ 6401 o1 consume p1-70 @70"}},
		{"the consume was rebuilt from the state file", ClaimConsumerResumed, []string{
			"+ 8600 h fault kill consumer-shared-1 effective 9", "+ 8700 h fault kill consumer-shared-1 ended 9",
			"+ 8701 s1 consume p1-8 @13 attempts=0 size=0 sum=", "+ 8702 s1 replayed"}},
		{"given up before the last try", ClaimGaveUp, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 fail 70", "+ 6201 p1 gave-up 70"}},
	} {
		for _, c := range judge(t, testConfig(), clean.edit(t, test.edits...).events(t)).Claims {
			if c.Name == test.claim && c.Count != 1 {
				t.Errorf("%s: claim %s was met %d times, want once as in the clean run", test.name, c.Name, c.Count)
			}
		}
	}
}

// A backlog is checked only until its last message. With a recovery bound longer than a
// quarter of the window, a backlog that ends mid-window still counts as outlasting it, but
// an idle third quarter is not a stall.
func TestBacklogIsJudgedAsLongAsItLasts(t *testing.T) {
	cfg := testConfig()
	cfg.Recovery = 2.1e9
	s := clean.edit(t, "- 1006 s1 consume p1-4 @6", "+ 4000 s1 consume p1-4 @6",
		"+ 5490 p1 attempt 60", "+ 5491 p1 ack 60", "+ 5492 o1 consume p1-60 @60", "+ 5500 s1 consume p1-60 @60")
	if p := judge(t, cfg, s.events(t)).property(t, ConsumerProgress); p.Status != Pass || p.Exposure["windows that a backlog outlasted"] != 1 {
		t.Errorf("want pass with a backlog that outlasted a window, got %s %v %v", p.Status, p.Exposure, p.Violations)
	}
}

// Quarters of a quiet window that end within the recovery bound are not checked for
// progress.
func TestBacklogMayWaitForTheRecoveryBound(t *testing.T) {
	cfg := testConfig()
	cfg.Recovery = 1.2e9
	s := clean.edit(t, "- 2612 s2 consume p2-6 @11", "+ 3050 s2 consume p2-6 @11", "- 2512 s1 consume p1-6 @10", "+ 3051 s1 consume p1-6 @10",
		"- 611 s1 consume p1-2 @3", "- 612 s1 finish p1-2 @3", "+ 4100 s1 consume p1-2 @3",
		"- 1006 s1 consume p1-4 @6", "+ 5500 s1 consume p1-4 @6")
	if p := judge(t, cfg, s.events(t)).property(t, ConsumerProgress); p.Status != Pass || p.Exposure["windows that a backlog outlasted"] != 1 {
		t.Errorf("want pass with a backlog that outlasted the window, got %s %v %v", p.Status, p.Exposure, p.Violations)
	}
}

// Late deliveries are not a violation if the consumer was busy the whole time.
func TestWindowThatTheConsumersHeldUp(t *testing.T) {
	for work, slow := range map[int]bool{995: false, 5: true} { // work is the processing time per message in ms; one message arrives per second.
		window := []string{"+ 100 h fault reset broker-1 effective 1", "+ 100 h fault reset broker-1 ended 1", "+ 1000 h phase quiet", "+ 9000 h phase quiet-end"}
		for n := 1; n <= 5; n++ {
			window = append(window, fmt.Sprintf("+ %d p1 attempt %d", 1000+n, n), fmt.Sprintf("+ %d p1 ack %d", 1000+n, n), fmt.Sprintf("+ 1010 s1 consume p1-%d @%d", n, n),
				fmt.Sprintf("+ %d o1 consume p1-%d @%d", 10+1000*n, n, n), fmt.Sprintf("+ %d o1 finish p1-%d @%d", 10+1000*n+work, n, n))
		}
		v := judge(t, testConfig(), script("0 h phase boot").edit(t, window...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != slow {
			t.Errorf("each takes %d ms: %s", work, explain(v))
		}
	}
}

// A leader with a hung disk may keep leading, so that publishes are acked but no message is
// delivered. That must be a violation.
func TestNothingComesWhileAMinorityHangs(t *testing.T) {
	for name, row := range map[string]struct {
		edits       []string
		unavailable bool
		red         bool
	}{
		"one of three hangs":       {red: true},
		"that is not promised":     {unavailable: true},
		"two of three hang":        {edits: []string{"+ 1000 h fault pause broker-2 effective 2"}},
		"another one delivers":     {edits: []string{"+ 5000 o1 consume p1-2 @2"}},
		"the consumer has a break": {edits: []string{"+ 2000 o1 credit size=0 defer=4000"}},
		"the channel is paused":    {edits: []string{"+ 1500 h paused ordered"}},
	} {
		cfg := testConfig()
		cfg.Available = !row.unavailable
		edits := append(row.edits, "+ 1 h ready broker-1", "+ 1 h ready broker-2", "+ 1 h ready broker-3", "+ 10 o1 connected", "+ 1000 h fault disk-stuck broker-1 effective 1")
		for n := 2; n <= 9; n++ {
			edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d", 1000*n, n), fmt.Sprintf("+ %d p1 ack %d", 1000*n+1, n))
		}
		v := judge(t, cfg, script("0 h phase boot").edit(t, edits...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != row.red {
			t.Errorf("%s: %s %v", name, p.Status, p.Violations)
		}
	}
}

// With real processes, the end of a kill is recorded just after the restart. It must not
// count as a new fault that excuses a slow recovery.
func TestARestartIsJudgedFromTheEndOfItsFault(t *testing.T) {
	for name, row := range map[string]struct {
		edits     []string
		available bool
		want      int64
	}{
		"it is late":                      {want: 1},
		"of an available target":          {available: true, want: 1},
		"it has waited for another":       {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 4500 h fault pause broker-2 ended 2"}},
		"the other was back long ago":     {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 1500 h fault pause broker-2 ended 2"}, want: 1},
		"it needs no other, and is late":  {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 4500 h fault pause broker-2 ended 2"}, available: true, want: 1},
		"the other one is not back again": {edits: []string{"+ 500 h fault pause broker-2 effective 2"}},
	} {
		cfg := testConfig()
		cfg.Available = row.available
		v := judge(t, cfg, script("0 h phase boot").edit(t, append(row.edits, "+ 100 h fault kill broker-1 effective 1",
			"+ 1000 h restarted broker-1", "+ 1004 h fault kill broker-1 ended 1", "+ 5000 h ready broker-1")...).events(t))
		if p := v.property(t, ComesBack); p.Total != row.want {
			t.Errorf("%s: %v", name, p.Violations)
		}
	}
}

// A consumer's deliberate breaks count as busy time and excuse late deliveries (seed
// 29001295 of swarm).
func TestWindowThatBreaksHeldUp(t *testing.T) {
	for rest, slow := range map[int]bool{600: false, 10: true} { // rest is the break in ms per second; the consumer works for 200 ms.
		window := []string{"+ 100 h fault reset broker-1 effective 1", "+ 100 h fault reset broker-1 ended 1", "+ 1000 h phase quiet", "+ 9000 h phase quiet-end"}
		for n := 1; n <= 5; n++ {
			window = append(window, fmt.Sprintf("+ %d p1 attempt %d", 1000+n, n), fmt.Sprintf("+ %d p1 ack %d", 1000+n, n), fmt.Sprintf("+ 1010 s1 consume p1-%d @%d", n, n),
				fmt.Sprintf("+ %d o1 consume p1-%d @%d", 10+1000*n, n, n), fmt.Sprintf("+ %d o1 finish p1-%d @%d", 210+1000*n, n, n),
				fmt.Sprintf("+ %d o1 credit size=0 defer=%d", 300+1000*n, rest), fmt.Sprintf("+ %d o1 credit size=1", 300+1000*n+rest))
		}
		cfg := testConfig()
		cfg.Ready = map[string]int{"consumer-ordered-1": 1}
		v := judge(t, cfg, script("0 h phase boot").edit(t, window...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != slow {
			t.Errorf("breaks of %d ms: %s", rest, explain(v))
		}
	}
}

// An unfinished drain is not the target's fault if the consumers were busy throughout.
func TestDrainThatTheConsumersHeldUp(t *testing.T) {
	p := drain{run: newRun(&Config{Streams: []Stream{{Topic: "t", Channel: "c", Consumers: []string{"slow"}}}, Ready: map[string]int{"slow": 2}})}
	p.emptied, p.left, p.work = make([]bool, 1), make([]string, 1), make([]int64, 1)
	for _, row := range []struct {
		held int64 // processing time of each of two messages, in a drain of length 900
		want int   // expected number of violations
	}{{200, 1}, {350, 0}} {
		p.began, p.ended, p.findings = 0, 0, findings{}
		p.begin(100)
		for range 2 {
			p.worked(p.streams[0], 50, 100+row.held)
		}
		p.end(1000)
		if j := p.judge(); len(j.findings.list) != row.want || (row.want == 0) != strings.Contains(strings.Join(j.missing, " "), "still busy") {
			t.Errorf("held for %d of 900 each: %d violations, missing %q; want %d", row.held, len(j.findings.list), j.missing, row.want)
		}
	}
}

// Successful checks by neighbour clients count as coverage, but not as internal inspection
// of the cluster.
func TestNeighboursAreExposure(t *testing.T) {
	p := invariants{run: &run{}}
	p.watch(&history.Event{Text: history.InvariantNeighbours})
	if j := p.judge(); j.blind != "" || len(j.missing) > 0 || j.exposure["neighbour-checks"] != 1 {
		t.Errorf("judged %+v", j)
	}
}

// A slow startup extends the recovery bound, but the setup time of neighbour clients does
// not.
func TestSettlingIsNoPartOfTheStart(t *testing.T) {
	cfg := testConfig()
	cfg.Exact = false
	c := New(cfg)
	for _, e := range script("0 h phase boot\n9000 h settled defer=8000\n9000 h phase warm-up").events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	if more := c.recovery() - c.cfg.Recovery; more != 2e9 {
		t.Errorf("the bound is longer by %d ns", more)
	}
}
