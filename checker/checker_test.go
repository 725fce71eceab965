package checker

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
	"pestle/internal/testsize"
)

var update = flag.Bool("update", false, "write the saved histories of testdata again from the scripts")

func TestCleanRunPasses(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.events(t))
	for _, p := range v.Properties {
		if want := wanted(p, ""); p.Status != want {
			t.Errorf("%s: want %s", p.Slug, want)
		}
	}
	for _, c := range v.Claims {
		if c.Count < 1 || c.Count > 3 {
			t.Errorf("claim %s: met %d times, want one to three", c.Name, c.Count)
		}
	}
	if v.Status != Pass || t.Failed() {
		t.Fatalf("want pass, got %s", explain(v))
	}
}

// violations lists edits of a passing history that each make one property fail. The first
// case of each property is also saved in testdata.
var violations = []struct {
	name  string
	slug  string // the property that fails; no other does
	cause string
	edits []string
}{
	{"sum-changed", NoDataCorruption, "checksum or size differs from what was sent",
		[]string{"- 2512 s1 consume p1-6 @10", "+ 2512 s1 consume p1-6 @10 sum=00ff"}},
	{"body-truncated", NoDataCorruption, "checksum or size differs from what was sent",
		[]string{"- 2512 s1 consume p1-6 @10", "+ 2512 s1 consume p1-6 @10 size=99"}},
	{"body-malformed", NoDataCorruption, "message body does not match its own checksum",
		[]string{"- 2512 s1 consume p1-6 @10", "+ 2512 s1 malformed p1-6 @10"}},
	{"sum-changed-when-folded", NoDataCorruption, "checksum or size differs from what was sent",
		[]string{"+ 607 s2 consume p2-1 @2 attempts=2 sum=00ff"}},

	{"id-never-attempted", NoPhantomMessages, "no producer sent this message ID", []string{"+ 2613 s2 consume p2-99 @77"}},
	{"producer-unknown", NoPhantomMessages, "no producer sent this message ID", []string{"+ 2613 o1 consume producer-9-1 @77"}},
	{"no-id-in-a-damaged-body", NoPhantomMessages, "damaged message body that matches no sent message", []string{"+ 2613 s2 malformed - @77"}},
	{"sent-to-another-topic", NoPhantomMessages, "no producer sent this message ID to this topic", []string{
		"+ 2620 p2 attempt 99 topic=invoices", "+ 2621 p2 ack 99 topic=invoices", "+ 2622 s2 consume p2-99 @77"}},

	{"first-deliveries-swapped", MessageOrdering, "message delivered after one that was sent later",
		[]string{"- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6"}},
	{"passed-over-then-delivered", MessageOrdering, "message delivered after one that was sent later",
		[]string{"- 1005 o1 consume p1-4 @6", "+ 7100 o1 consume p1-4 @6"}},

	{"neighbours-swapped-in-the-file", MessageOrdering, "message delivered after one that was sent later",
		[]string{"- 2511 o1 consume p1-6 @10", "+ 2511 o1 consume p2-6 @11", "- 2611 o1 consume p2-6 @11", "+ 2611 o1 consume p1-6 @10"}},

	{"in-front-by-a-try-that-was-refused", MessageOrdering, "message delivered after one that was sent later",
		[]string{"+ 2490 p2 attempt 70", "+ 2491 p2 fail 70", "+ 2520 p2 attempt 70", "+ 2521 p2 ack 70", "+ 2522 s1 consume p2-70 @50",
			"- 2511 o1 consume p1-6 @10", "+ 2522 o1 consume p2-70 @50", "+ 2523 o1 consume p1-6 @10"}},

	{"returned-to-the-end-of-the-queue", MessageOrdering, "message redelivered out of order after a lost connection",
		[]string{"+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 s1 consume p1-70 @50", "+ 6302 o1 consume p1-70 @50", "+ 6303 o1 hung-up p1-70 @50",
			"+ 6304 p1 attempt 71", "+ 6305 p1 ack 71", "+ 6306 s1 consume p1-71 @51", "+ 6310 o1 disconnected", "+ 6360 o1 connected",
			"+ 6362 o1 consume p1-71 @51", "+ 6520 o1 consume p1-70 @50 attempts=2"}},

	{"never-delivered", NoDataLoss, "acked message neither delivered nor still stored at the end of the drain",
		[]string{"- 1006 s1 consume p1-4 @6"}},
	{"gone-long-before-it-is-due", NoDataLoss, "acked message neither delivered nor still stored at the end of the drain",
		[]string{"+ 6300 p1 attempt 70 defer=1200000", "+ 6301 p1 ack 70", "- 8500 h drained ordered", "+ 8500 h drained ordered text=1"}},
	{"passed-over-for-ever", NoDataLoss, "acked message neither delivered nor still stored at the end of the drain",
		[]string{"- 1005 o1 consume p1-4 @6"}},
	{"given-back-and-forgotten", NoDataLoss, "requeued or unfinished message never delivered again",
		[]string{"+ 2513 s1 requeue p1-6 @10"}},
	{"finished-by-who-had-it-before", NoDataLoss, "requeued or unfinished message never delivered again",
		[]string{"+ 300 p1 attempt 70", "+ 301 p1 ack 70", "+ 611 o1 consume p1-70 @50", "+ 303 s1 consume p1-70 @50",
			"+ 5400 s2 consume p1-70 @50 attempts=2", "+ 5410 s1 finish p1-70 @50", "+ 5411 s2 requeue p1-70 @50"}},
	{"given-back-again-and-forgotten", NoDataLoss, "requeued or unfinished message never delivered again",
		[]string{"+ 2513 s1 requeue p1-6 @10", "+ 2520 s2 consume p1-6 @10 attempts=2", "+ 2521 s2 requeue p1-6 @10"}},
	{"lost-before-the-channel-is-made-again", NoDataLoss, "acked message neither delivered nor still stored at the end of the drain",
		[]string{"- 1005 o1 consume p1-4 @6", "+ 6400 h created ordered"}},
	{"held-by-its-topic-and-thrown-away-with-a-channel", NoDataLoss, "acked message neither delivered nor still stored at the end of the drain",
		[]string{"+ 6010 h paused shared channel=", "+ 7010 p1 attempt 70", "+ 7011 p1 ack 70", "+ 7020 h emptied shared", "+ 7030 h resumed shared channel=",
			"+ 7031 o1 consume p1-70 @50"}},

	{"no-ack-in-a-window", ProducerProgress, "send not acked within the recovery bound while no fault was active",
		[]string{"- 2610 p2 ack 6"}},
	{"ack-too-late-in-a-window", ProducerProgress, "send not acked within the recovery bound while no fault was active",
		[]string{"- 2610 p2 ack 6", "+ 3601 p2 ack 6"}},

	{"only-an-older-send-acked-in-a-window", ProducerProgress, "send not acked within the recovery bound while no fault was active",
		[]string{"- 2610 p2 ack 6", "+ 1990 p2 attempt 60", "+ 2650 p2 ack 60", "+ 2651 o1 consume p2-60 @60", "+ 2652 s1 consume p2-60 @60"}},

	{"delivered-too-late-in-a-window", ConsumerProgress, "message not delivered within the recovery bound while no fault was active",
		[]string{"- 2512 s1 consume p1-6 @10", "+ 3511 s1 consume p1-6 @10"}},
	{"delivered-after-a-window", ConsumerProgress, "message not delivered within the recovery bound while no fault was active",
		[]string{"- 2512 s1 consume p1-6 @10", "+ 6500 s1 consume p1-6 @10"}},

	{"consumed-again", DeliveryGuarantee, "message redelivered without a requeue, timeout or fault to explain it",
		[]string{"+ 2520 s1 consume p1-6 @10 attempts=2"}},
	{"consumed-again-when-folded", DeliveryGuarantee, "message redelivered without a requeue, timeout or fault to explain it",
		[]string{"+ 3005 s2 consume p1-6 @10 attempts=2"}},
	{"consumed-again-in-spite-of-touches", DeliveryGuarantee, "message redelivered without a requeue, timeout or fault to explain it",
		[]string{"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
			"+ 10000 s1 touch p1-70 @50", "+ 14000 s1 touch p1-70 @50", "+ 16200 s2 consume p1-70 @50 attempts=2"}},
	{"more-duplicates-than-causes", DeliveryGuarantee, "message redelivered without a requeue, timeout or fault to explain it",
		[]string{"+ 606 s2 consume p1-1 @1 attempts=3"}},
	{"two-positions-one-try", DeliveryGuarantee, "message stored more often than it was sent",
		[]string{"+ 2505 s1 consume p1-6 @99"}},
	{"two-positions-when-folded", DeliveryGuarantee, "message stored more often than it was sent",
		[]string{"+ 3005 s1 consume p1-6 @99"}},
	{"refused-yet-seen", DeliveryGuarantee, "message delivered although every send of it was refused",
		[]string{"+ 2613 o1 consume p2-3 @77", "+ 2614 s1 consume p2-3 @77"}},
	{"seen-then-refused", DeliveryGuarantee, "message delivered although every send of it was refused",
		[]string{"- 501 p2 fail 3", "- 502 p2 gave-up 3", "+ 510 s1 consume p2-3 @77", "+ 520 p2 fail 3", "+ 521 p2 gave-up 3"}},

	{"finish-lost-in-a-crash", AckFinality, "message redelivered after it was durably finished",
		[]string{"+ 604 o1 consume p1-1 @1 attempts=2"}},
	{"finish-forgotten-without-a-crash", AckFinality, "message redelivered after it was durably finished",
		[]string{"+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 289 o1 consume p1-53 @43", "+ 289 s1 consume p1-53 @43",
			"+ 291 o1 consume p1-1 @1 attempts=2"}},

	{"drained-too-late", Drain, "backlog not empty at the end of the drain phase",
		[]string{"- 8500 h drained ordered", "+ 9050 h drained ordered"}},

	{"one-more-than-ready", FlowControl, "more messages in flight to a consumer than its RDY count allows",
		[]string{"+ 2511 o1 overrun p1-6 @10 text=2"}},

	{"sent-although-nothing-is-taken", FlowControl, "more messages in flight to a consumer than its RDY count allows",
		[]string{"+ 6100 s1 credit defer=1500", "+ 7200 p1 attempt 70", "+ 7201 p1 ack 70", "+ 7202 o1 consume p1-70 @50", "+ 7202 s1 consume p1-70 @50", "+ 7300 s1 credit size=5"}},

	{"deferral-dropped", NotEarly, "deferred message delivered before it was due",
		[]string{"- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41"}},
	{"delay-of-a-requeue-ignored", NotEarly, "requeued message delivered before its delay had passed",
		[]string{"+ 2513 s1 requeue p1-6 @10 defer=500", "+ 3000 s2 consume p1-6 @10 attempts=2"}},

	{"deferred-and-late", Punctual, "delayed message delivered long after it was due",
		[]string{"+ 6300 p1 attempt 70 defer=100", "+ 6301 p1 ack 70", "+ 6410 o1 consume p1-70 @50", "+ 7600 s1 consume p1-70 @50"}},
	{"given-back-and-late", Punctual, "delayed message delivered long after it was due",
		[]string{"+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 o1 consume p1-70 @50", "+ 6302 s1 consume p1-70 @50",
			"+ 6303 s1 requeue p1-70 @50 defer=100", "+ 7600 s1 consume p1-70 @50 attempts=2"}},
	{"attempts-that-do-not-grow", AttemptsTruthful, "attempts field does not match the number of deliveries",
		[]string{"- 5310 s2 consume p1-80 @80 attempts=2", "+ 5310 s2 consume p1-80 @80"}},
	{"attempts-that-begin-with-two", AttemptsTruthful, "attempts field does not match the number of deliveries",
		[]string{"- 3012 s1 consume p1-7 @12", "+ 3012 s1 consume p1-7 @12 attempts=2"}},
	{"attempts-that-count-too-much", AttemptsTruthful, "attempts field does not match the number of deliveries",
		[]string{"- 5310 s2 consume p1-80 @80 attempts=2", "+ 5310 s2 consume p1-80 @80 attempts=3"}},
	{"thrown-away-and-back", Administration, "message delivered after its channel was emptied or deleted",
		[]string{"+ 5510 p1 attempt 70", "+ 5511 p1 ack 70", "+ 5512 o1 consume p1-70 @50", "+ 6520 h emptied shared", "+ 7530 s1 consume p1-70 @50"}},
	{"delivered-during-a-pause", Administration, "message delivered while its topic or channel was paused",
		[]string{"+ 6010 h paused shared", "+ 7010 p1 attempt 70", "+ 7011 p1 ack 70", "+ 7012 o1 consume p1-70 @50", "+ 7013 s1 consume p1-70 @50", "+ 8020 h resumed shared"}},
	{"let-out-by-a-second-pause", Administration, "message delivered while its topic or channel was paused",
		[]string{"+ 6010 h paused shared channel=", "+ 7010 p1 attempt 70", "+ 7011 p1 ack 70", "+ 7012 h paused shared channel=",
			"+ 7013 s1 consume p1-70 @50", "+ 8020 h resumed shared channel=", "+ 8021 o1 consume p1-70 @50"}},
	{"refused-by-a-healthy-target", Refusals, "send refused without a fault to explain it",
		[]string{"+ 5400 p1 attempt 70", "+ 5401 p1 fail 70 what=error-code text=E_PUB_FAILED", "+ 5450 p1 attempt 70", "+ 5451 p1 ack 70",
			"+ 5452 o1 consume p1-70 @50", "+ 5452 s1 consume p1-70 @50"}},
	{"no-answer", Refusals, "send not answered, without a fault to explain it", []string{"+ 5400 p1 attempt 70", "+ 6400 p1 unknown 70"}},
	{"a-connection-that-is-closed", Refusals, "connection closed without a fault to explain it", []string{"+ 7500 s1 disconnected"}},
	{"a-connection-of-a-producer", Refusals, "connection closed without a fault to explain it", []string{"+ 7500 p1 disconnected"}},
	{"a-valid-name-refused", Refusals, "connection closed without a fault to explain it", []string{"+ 7500 p1 disconnected text=E_BAD_TOPIC"}},
	{"a-leak", BoundedMemory, "memory usage of an idle broker grew beyond the limit",
		[]string{"- 7900 h memory broker-1 size=1900", "+ 7900 h memory broker-1 size=100000000"}},
	{"tables-that-grow", BoundedMemory, "an idle broker has more table entries than expected",
		[]string{"- 7900 h memory broker-1 size=1900", "+ 7900 h memory broker-1 size=1900 held=51"}},
	{"files-that-nobody-needs", BoundedStorage, "disk usage far exceeds the size of the unfinished messages",
		[]string{"- 6501 h storage broker-1 size=3000", "+ 6501 h storage broker-1 size=2000000000"}},
	{"a-panic", ComesBack, "a broker crashed", []string{"+ 6400 h crashed broker-1 text=panic"}},
	{"an-end-without-a-reason", ComesBack, "a broker exited unexpectedly", []string{"+ 6400 h exited broker-1"}},
	{"too-slow-a-start", ComesBack, "restarted broker not ready within the recovery bound",
		[]string{"+ 6400 h fault kill broker-1 effective 9", "+ 6450 h fault kill broker-1 ended 9", "+ 7500 h ready broker-1"}},

	{"two-leaders-of-a-term", Invariants, "one-leader",
		[]string{"+ 2513 h invariant broker-1 one-leader"}},
}

func TestOneViolationFailsItsPropertyAlone(t *testing.T) {
	for _, test := range violations {
		t.Run(test.name, func(t *testing.T) {
			v := verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t))
			wantOnly(t, v, test.slug)
			p := v.property(t, test.slug)
			if p.Total != 1 || p.Violations[0].Cause != test.cause {
				t.Errorf("want one violation, %q, got %s", test.cause, explain(v))
			}
		})
	}
}

// ofSideTopics lists the properties that need a side topic.
var ofSideTopics = []string{Conservation, RetrySpacing, OrderByKey, OneOwner, MulticastCompleteness, ReplayCompleteness, StaysGone}

// wanted returns the expected status of p when only the property named by slug is violated.
// The target is a queue, so properties about partition offsets do not apply.
func wanted(p Property, slug string) Status {
	switch {
	case p.Slug == slug:
		return Fail
	case slices.Contains(ofLogs, p.Slug), p.Slug == TransactionIsolation, slices.Contains(ofSideTopics, p.Slug), p.Slug == DeliveryRules, p.Slug == ResponsesTruthful, slices.Contains(ofDiscovery, p.Slug), slices.Contains(ofApplications, p.Slug), p.Slug == ApplicationInvariant, p.Slug == AdminCalls, p.Slug == LastValue, p.Slug == EachTopic, p.Slug == ConfirmedFinish, p.Slug == Administration && p.Counters["pauses"]+p.Counters["channels-discarded"] == 0:
		return NotApplicable
	}
	return Pass
}

// wantOnly checks that the run fails, that the property named by slug fails, and that every
// other property passes.
func wantOnly(t *testing.T, v Verdict, slug string) {
	t.Helper()
	for _, p := range v.Properties {
		if want := wanted(p, slug); p.Status != want {
			t.Errorf("%s: %s, want %s", p.Slug, p.Status, want)
		}
	}
	if v.Status != Fail || t.Failed() {
		t.Fatalf("want fail of %s alone, got %s", slug, explain(v))
	}
}

// TestSavedHistories checks the histories in testdata. Each is named after the property
// that fails, and clean.ndjson passes. Their times are stretched tenfold, so that they also
// miss the generous deadlines that apply when a history is checked without a plan.
func TestSavedHistories(t *testing.T) {
	slow := func(s script) []history.Event {
		events := s.events(t)
		for i := range events {
			events[i].T *= 10
			events[i].Defer *= 10
		}
		return events
	}
	cfg := testConfig()
	cfg.Recovery, cfg.MsgTimeout = 5e9, 50e9
	saved := map[string][]history.Event{"clean": slow(clean)}
	order := []string{"clean"}
	for _, test := range violations {
		if saved[test.slug] == nil {
			saved[test.slug] = slow(clean.edit(t, test.edits...))
			order = append(order, test.slug)
		}
	}
	for _, name := range order {
		t.Run(name, func(t *testing.T) {
			v := verdictOf(t, cfg, asSaved(t, name, saved[name]))
			if name == "clean" {
				if v.Status != Pass {
					t.Fatalf("want pass, got %s", explain(v))
				}
				return
			}
			wantOnly(t, v, name)
		})
	}
}

// asSaved returns the named history from testdata, which must equal the scripted one.
func asSaved(t *testing.T, name string, scripted []history.Event) []history.Event {
	t.Helper()
	path := filepath.Join("testdata", name+".ndjson")
	if *update {
		var file []byte
		for _, e := range scripted {
			file = history.AppendLine(file, e)
		}
		if err := os.WriteFile(path, file, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	events := readHistory(t, path)
	if diff := cmp.Diff(scripted, events); diff != "" {
		t.Errorf("%s differs from its script; run .ci/run fix (-script +file):\n%s", path, diff)
	}
	return events
}

func readHistory(t *testing.T, path string) []history.Event {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var events []history.Event
	for line := range bytes.Lines(file) {
		e, err := history.ParseLine(line)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		events = append(events, e)
	}
	return events
}

func TestEmptyHistoryProvesNothing(t *testing.T) {
	v := verdictOf(t, testConfig(), nil)
	for _, p := range v.Properties {
		if p.Status != Inconclusive || p.Reason == "" || len(p.Counters) == 0 {
			t.Errorf("%s: %s (%s), exposure %v; want inconclusive with reason and exposure", p.Slug, p.Status, p.Reason, p.Counters)
		}
		for name, n := range p.Counters {
			if n != 0 {
				t.Errorf("%s: %s is %d", p.Slug, name, n)
			}
		}
	}
	if v.Status != Inconclusive {
		t.Errorf("run: %s, want inconclusive", v.Status)
	}
}

// Verdict can be called after any event. Repeated calls return the same result and do not
// affect the final verdict.
func TestVerdictChangesNothing(t *testing.T) {
	// The histories have most events in common, so each asks at different places.
	every := testsize.Pick(64, testsize.Choose(8, 1))
	for n, test := range violations {
		events := clean.edit(t, test.edits...).events(t)
		c := New(testConfig())
		for i, e := range events {
			if err := c.Observe(&e); err != nil {
				t.Fatal(err)
			}
			if (n+i)%every != 0 {
				continue
			}
			if first, second := c.Verdict(), c.Verdict(); !reflect.DeepEqual(first, second) { // much faster than cmp.Diff
				t.Fatalf("%s: two verdicts at one place differ:\n%s", test.name, cmp.Diff(first, second))
			}
		}
		if diff := cmp.Diff(verdictOf(t, testConfig(), events), c.Verdict()); diff != "" {
			t.Fatalf("%s: asking on the way changed the verdict:\n%s", test.name, diff)
		}
	}
}
