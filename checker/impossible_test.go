package checker

import (
	"strings"
	"testing"

	"pestle/history"
)

// An impossible history is a harness error, reported at the first line that reveals it.
func TestImpossibleHistoriesAreRefused(t *testing.T) {
	for _, test := range []struct {
		name  string
		want  string
		edits []string
	}{
		{"ack of what was never sent", "producer-1-99 was never attempted", []string{"+ 3500 p1 ack 99"}},
		{"fail of what was never sent", "producer-1-99 was never attempted", []string{"+ 3500 p1 fail 99"}},
		{"ack twice, long after", "producer-1-6 was already acked", []string{"+ 6500 p1 ack 6"}},
		{"ack twice before it is consumed", "try 1 already has an outcome", []string{"+ 696 p1 ack 4"}},
		{"ack after a sure failure", "try 1 already has an outcome", []string{"+ 312 p1 ack 3"}},
		{"failure after an ack", "try 1 already has an outcome", []string{"+ 696 p1 fail 4"}},
		{"unknown twice", "try 1 already has an outcome", []string{"+ 391 p2 unknown 2"}},
		{"ack of a later try than was sent", "try 2 was never started", []string{"- 695 p1 ack 4", "+ 695 p1 ack 4 try=2"}},
		{"ack on another topic", `the message was sent to topic "orders", not "invoices"`, []string{"- 695 p1 ack 4", "+ 695 p1 ack 4 topic=invoices"}},
		{"attempt after the ack", "producer-1-6 was already acked", []string{"+ 3500 p1 attempt 6 try=2"}},
		{"attempt after the ack, before it is consumed", "producer-1-4 was already acked", []string{"+ 696 p1 attempt 4"}},
		{"attempt while one is open", "try 1 has no outcome yet", []string{"+ 295 p2 attempt 2"}},
		{"attempt after giving up", "the producer already gave up on producer-2-2", []string{"+ 395 p2 gave-up 2", "+ 460 p2 attempt 2"}},
		{"attempt with a wrong number", "try 3 cannot follow try 1", []string{"- 450 p2 attempt 3", "+ 450 p2 attempt 3 try=3"}},
		{"more tries than planned", "try 4, but the plan allows only 3", []string{"- 502 p2 gave-up 3", "+ 503 p2 attempt 3"}},
		{"attempt with other content", "changed the message's content from", []string{"- 450 p2 attempt 3", "+ 450 p2 attempt 3 sum=00ff"}},
		{"attempt on another topic", `changed the message's topic from "orders" to "invoices"`, []string{"- 450 p2 attempt 3", "+ 450 p2 attempt 3 topic=invoices"}},
		{"another deferral", "changed the message's deferral from 0 ns to 5000000 ns", []string{"- 450 p2 attempt 3", "+ 450 p2 attempt 3 defer=5"}},
		{"attempt without topic", "an attempt event must have a topic", []string{"+ 3500 p1 attempt 70 topic="}},
		{"attempt of another's id", "producer-2-70 does not belong to the producer producer-1", []string{"+ 3500 p1 attempt 70 id=producer-2-70"}},
		{"attempt of no id", `"seven" must have the form`, []string{"+ 3500 p1 attempt 70 id=seven"}},
		{"attempt of counter nought", `"producer-1-0" must have the form`, []string{"+ 3500 p1 attempt 0"}},
		{"attempt by an unknown producer", "the plan has no producer producer-9", []string{"+ 3500 p1 attempt 70 id=producer-9-1 src=producer-9"}},
		{"giving up what was acked", "producer-1-6, which was already acked or never attempted", []string{"+ 3500 p1 gave-up 6"}},
		{"giving up what was never sent", "producer-1-99, which was already acked or never attempted", []string{"+ 3500 p1 gave-up 99"}},
		{"sentinel that is not acked", "producer-1-5 has not been acked", []string{"+ 8300 p1 sentinel 5"}},

		{"unknown channel", "the plan has no channel orders/lost", []string{"+ 3500 o1 consume p1-6 @10 channel=lost"}},
		{"unknown topic", "the plan has no channel invoices/ordered", []string{"+ 3500 o1 finish p1-6 @10 topic=invoices"}},
		{"consumer of another channel", "the plan has no consumer consumer-shared-1 on orders/ordered", []string{"+ 3500 s1 requeue p1-6 @10 channel=ordered"}},
		{"consumer in another's name", "names the consumer consumer-shared-2, which is not the process that recorded it", []string{"+ 3500 s1 consume p1-6 @10 consumer=consumer-shared-2"}},
		{"consume without checksum", "with an attempts field must have a checksum", []string{"+ 3500 s1 consume p1-6 @10 sum="}},
		{"finish of what was never consumed", "consumer-shared-2 has not consumed this message from position", []string{"+ 2513 s2 finish p1-6 @10"}},
		{"finish of what was never sent", "consumer-shared-1 has not consumed this message", []string{"+ 8701 s1 finish p1-99 @99"}},
		{"requeue of another position", "consumer-shared-1 has not consumed this message from position", []string{"+ 2513 s1 requeue p1-6 @11"}},
		{"touch of what was never consumed", "consumer-shared-2 has not consumed this message from position", []string{"+ 2513 s2 touch p1-6 @10"}},
		{"drain of an unknown channel", "the plan has no channel orders/lost", []string{"+ 8502 h drained lost"}},
		{"backlog of an unknown channel", "the plan has no channel orders/lost", []string{"+ 8502 h backlog lost"}},
		{"forgotten by a consumer of another channel", "the plan has no consumer consumer-shared-1 on orders/ordered", []string{"+ 3500 s1 forgot p1-6 @10 channel=ordered"}},
		{"overrun of a consumer of another channel", "the plan has no consumer consumer-shared-1 on orders/ordered", []string{"+ 3500 s1 overrun p1-6 @10 channel=ordered"}},
		{"stored for an unknown channel", "the plan has no channel orders/lost", []string{"+ 8502 h stored lost p1-6"}},

		{"quiet within quiet", "starts before the previous one has ended", []string{"+ 3500 h phase quiet"}},
		{"end of no quiet window", "ends, but none has started", []string{"+ 6001 h phase quiet-end"}},
		{"heal within quiet", "the quiet window has not ended", []string{"- 6000 h phase quiet-end"}},
		{"unknown phase", "unknown phase", []string{"+ 3500 h phase lunch"}},
		{"fault twice", "fault 1 is already active on broker-1", []string{"+ 400 h fault kill broker-1 effective 1"}},
		{"fault that begins after its end", "fault 9 has already ended", []string{"+ 400 h fault kill broker-1 ended 9", "+ 401 h fault kill broker-1 effective 9"}},
		{"fault with a strange edge", `edge must be effective or ended, not "asked"`, []string{"+ 400 h fault kill broker-1 asked 9"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := New(testConfig())
			var err error
			for _, e := range clean.edit(t, test.edits...).events(t) {
				if err = c.Observe(&e); err != nil {
					break
				}
			}
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got error %v, want one that says %q", err, test.want)
			}
		})
	}
}

// TestEventsMustBeInOrder checks the ordering rules for times and line numbers, which apply
// to all kinds of event.
func TestEventsMustBeInOrder(t *testing.T) {
	tick := func(src string, seq uint64, t int64) history.Event {
		return history.Event{Seq: seq, T: t, Src: src, Ev: history.Note, What: history.NoteTick}
	}
	for _, test := range []struct {
		name   string
		events []history.Event
		want   string // expected error; empty if the order is valid
	}{
		{"one after another", []history.Event{tick("a", 1, 5), tick("b", 1, 5), tick("b", 2, 5), tick("a", 2, 6)}, ""},
		{"time goes back", []history.Event{tick("a", 1, 5), tick("b", 1, 4)}, "must come after event 1 of a at time 5"},
		{"sources of one time swapped", []history.Event{tick("b", 1, 5), tick("a", 1, 5)}, "must come after event 1 of b"},
		{"line repeated", []history.Event{tick("a", 1, 5), tick("a", 1, 6)}, "this source already had event 1"},
		{"line number goes back", []history.Event{tick("a", 1, 5), tick("a", 2, 6), tick("a", 1, 7)}, "this source already had event 2"},
		{"line number nought", []history.Event{tick("a", 0, 5)}, "a seq of at least 1"},
		{"no source", []history.Event{tick("", 1, 5)}, "an event must have a src"},
		{"no such event", []history.Event{{Seq: 1, T: 1, Src: "a", Ev: "sneeze"}}, "unknown event type"},
	} {
		c := New(testConfig())
		var err error
		for _, e := range test.events {
			if err = c.Observe(&e); err != nil {
				break
			}
		}
		switch {
		case test.want == "" && err != nil:
			t.Errorf("%s: refused: %v", test.name, err)
		case test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)):
			t.Errorf("%s: got error %v, want one that says %q", test.name, err, test.want)
		}
	}
}

// TestErrorsSayWhereAndWhat pins the error format: line, source, event, reason and the
// component at fault.
func TestErrorsSayWhereAndWhat(t *testing.T) {
	err := New(testConfig()).Observe(&history.Event{Seq: 1, T: 1, Src: "producer-1", Ev: history.Ack, ID: "producer-1-7"})
	const want = "invalid event 1 of producer-1 (ack producer-1-7): producer-1-7 was never attempted; this is an error in the history, not in the target"
	if err == nil || err.Error() != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
}
