package checker

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
)

// Each case removes the events that exercise a property. The passing history must then
// become inconclusive.
func TestMissingExposureIsInconclusive(t *testing.T) {
	const run = "" // Used instead of a property name: every property passes, but the run is inconclusive.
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

		{"one producer silent in the window", ProducerProgress, "producer-2 got no ack in any quiet window",
			[]string{"- 2600 p2 attempt 6", "+ 1990 p2 attempt 6", "- 2610 p2 ack 6", "+ 1991 p2 ack 6",
				"- 2611 o1 consume p2-6 @11", "+ 1992 o1 consume p2-6 @11"}, nil},
		{"one producer sends too late in the window", ProducerProgress, "producer-2 got no ack in any quiet window",
			[]string{"- 2600 p2 attempt 6", "- 2610 p2 ack 6", "- 2611 o1 consume p2-6 @11", "- 2612 s2 consume p2-6 @11",
				"+ 5001 p2 attempt 6", "+ 6002 p2 ack 6", "+ 6003 o1 consume p2-6 @11", "+ 6004 s1 consume p2-6 @11"}, nil},

		{"no window was ever full", FlowControl, "no consumer ever had as many messages in flight as its RDY count allows",
			[]string{"+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 289 o1 consume p1-53 @43", "+ 289 s1 consume p1-53 @43",
				"+ 290 p1 attempt 55 defer=1", "+ 291 p1 ack 55", "+ 292 o1 consume p1-55 @45", "+ 292 s1 consume p1-55 @45"},
			func(c *Config) { c.Ready["consumer-ordered-1"] = 2 }},
		{"nothing was held back while its clock was right", NotEarly, "no deferred or requeued message with a delay was delivered unaffected by faults",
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
			v := verdictOf(t, cfg, clean.edit(t, test.edits...).events(t))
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

// TestExposureOfCleanRun pins the coverage counters of the passing baseline run.
func TestExposureOfCleanRun(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.events(t))
	want := map[string]counts{
		NoDataCorruption: {
			"messages-checked": 40, "messages-without-checksum": 0,
			"smallest-messages": 11, "largest-messages": 2,
		},
		NoPhantomMessages: {"messages-consumed": 40},
		MessageOrdering: {"first-deliveries": 18, "faults-between-ordered-messages": 3,
			"redeliveries-after-disconnect": 0},
		NoDataLoss: {
			"messages-acked": 17, "messages-stored": 0, "messages-passed-over": 0,
			"channels-proven-drained": 2,
			"acked-during-kill":       5,
			"acked-during-pause":      2,
		},
		ProducerProgress: {"quiet-windows": 1, "windows-with-sends": 2},
		ConsumerProgress: {
			"quiet-windows": 1, "messages-in-time": 8,
			"windows-with-backlog": 0,
		},
		DeliveryGuarantee: {
			"messages-consumed": 40, "retries": 3, "extra-copies": 0,
			"duplicates": 2, "duplicates-explained": 2, "deliveries-at-risk": 15,
		},
		AckFinality: {"durable-finishes": 18, "durable-finishes-before-failover": 1},
		Drain:       {"channels-drained": 2},
		FlowControl: {"deliveries-counted": 40, "deliveries-at-limit": 19, "deliveries-after-rdy-change": 0},
		NotEarly: {
			"deferred-deliveries": 2, "requeued-deliveries": 0,
			"deliveries-exempt": 0,
		},
		Punctual:         {"delayed-in-time": 2, "late-exempt": 0},
		AttemptsTruthful: {"first-deliveries": 24, "redeliveries": 1, "deliveries-exempt": 15},
		Refusals:         {"sends-refused": 0, "sends-unanswered": 0, "consumer-disconnects": 0},
		BoundedMemory:    {"memory-samples": 1, "max-growth-bytes": 900, "max-table-entries": 0},
		BoundedStorage:   {"storage-samples": 1, "max-excess-bytes": 2288},
		ComesBack:        {"brokers-recovered": 1},
		Invariants:       {"clusters-watched": 1},
	}
	got := map[string]counts{}
	for _, p := range v.Properties {
		if p.Status != NotApplicable {
			got[p.Slug] = p.Counters
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestExposureOfOneMessage adds one message to a passing history, and checks how that
// changes the coverage counters.
func TestExposureOfOneMessage(t *testing.T) {
	const during = "acked-during-pause"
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
		more  int64 // expected increase of the counter over the passing baseline run
	}{
		{"over before the fault", append(message("7100", "7110", "7120", "7199"), pause...), NoDataLoss, during, 0},
		{"sent before and consumed during the fault", append(message("7100", "7110", "7120", "7201"), pause...), NoDataLoss, during, 1},
		{"acked last, during the fault", append(message("7100", "7201", "7120", "7130"), pause...), NoDataLoss, during, 1},
		{"all of it during the fault", append(message("7210", "7220", "7230", "7240"), pause...), NoDataLoss, during, 1},
		{"sent during and consumed after the fault", append(message("7299", "7310", "7320", "7330"), pause...), NoDataLoss, during, 1},
		{"sent after the fault", append(message("7301", "7310", "7320", "7330"), pause...), NoDataLoss, during, 0},
		{"never acked", []string{"+ 7100 p1 attempt 70", "+ 7220 o1 consume p1-70 @70", pause[0], pause[1]}, NoDataLoss, during, 0},
		{"never consumed", []string{"+ 7100 p1 attempt 70", "+ 7110 p1 ack 70", pause[0], pause[1]}, NoDataLoss, during, 1},

		{"in a window", message("5500", "5501", "5502", "5503"), ConsumerProgress, "messages-in-time", 2},
		{"in a window, consumed before the ack", message("5500", "5503", "5501", "5502"), ConsumerProgress, "messages-in-time", 2},
		{"in a window, deferred, consumed before the ack", []string{"+ 5500 p1 attempt 70 defer=1", "+ 5501 o1 consume p1-70 @70",
			"+ 5502 s1 consume p1-70 @70", "+ 5503 p1 ack 70"}, ConsumerProgress, "messages-in-time", 0},
		{"in a window, on one channel after it", message("5500", "5501", "5502", "6100"), ConsumerProgress, "messages-in-time", 1},
	} {
		before := verdictOf(t, testConfig(), clean.events(t)).property(t, test.slug).Counters[test.entry]
		after := verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t)).property(t, test.slug).Counters[test.entry]
		if after-before != test.more {
			t.Errorf("%s: %s went from %d to %d, want %d more", test.name, test.entry, before, after, test.more)
		}
	}
}

// Successful checks by background clients count as test coverage. They are counted
// separately from checks of the brokers' internal state.
func TestBackgroundClientChecksCountAsCoverage(t *testing.T) {
	p := invariants{run: &run{}}
	p.watch(&history.Event{Text: history.InvariantNeighbours})
	if j := p.result(); j.uncheckable != "" || len(j.missing) > 0 || j.exposure["neighbour-checks"] != 1 {
		t.Errorf("judged %+v", j)
	}
}
