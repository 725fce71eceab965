package messages

import (
	"testing"

	"pestle/history"
)

func ledgerOf(events ...history.Event) *Ledger {
	l := New([]string{"a", "b"}, 500)
	for i := range events {
		events[i].T, events[i].ID = int64(10*(i+1)), "m"
		l.Observe(&events[i])
	}
	return l
}

var (
	sent     = history.Event{Ev: history.Attempt, Src: "producer-1"}
	deferred = history.Event{Ev: history.Attempt, Src: "producer-1", Defer: 1000}
	acked    = history.Event{Ev: history.Ack, Src: "producer-1"}
	gaveUp   = history.Event{Ev: history.Note, What: history.NoteGaveUp, Src: "producer-1"}
	requeued = history.Event{Ev: history.Requeue, Src: "consumer-a", Channel: "a", Defer: 1000}
	restart  = history.Event{Ev: history.Note, What: history.NoteStarted, Src: "consumer-a"}
)

func on(channel string, ev history.Kind) history.Event {
	return history.Event{Ev: ev, Src: "consumer-" + channel, Channel: channel}
}

func TestStates(t *testing.T) {
	type counts struct{ publishing, waiting, held, delayed, unfinished int64 }
	got, finished := on("a", history.Consume), on("a", history.Finish)
	both := []history.Event{got, finished, on("b", history.Consume), on("b", history.Finish)}
	for name, c := range map[string]struct {
		events []history.Event
		want   counts
	}{
		"sent":                     {[]history.Event{sent}, counts{publishing: 1, unfinished: 1}},
		"given up":                 {[]history.Event{sent, gaveUp}, counts{}},
		"acknowledged":             {[]history.Event{sent, acked}, counts{waiting: 1, unfinished: 1}},
		"deferred":                 {[]history.Event{deferred, acked}, counts{delayed: 1, unfinished: 1}},
		"delivered":                {[]history.Event{sent, acked, got}, counts{held: 1, unfinished: 1}},
		"requeued":                 {[]history.Event{sent, acked, got, requeued}, counts{delayed: 1, unfinished: 1}},
		"its consumer restarted":   {[]history.Event{sent, acked, got, restart}, counts{unfinished: 1}},
		"finished on one channel":  {[]history.Event{sent, acked, got, finished}, counts{unfinished: 1}},
		"finished on both":         {append([]history.Event{sent, acked}, both...), counts{}},
		"finished before its send": {append(both[:4:4], sent, acked), counts{}},
	} {
		l := ledgerOf(c.events...)
		if have := (counts{l.Publishing(500), l.Waiting("a", 0), l.Held("a", "consumer-a"), l.Delayed(500), l.Unfinished()}); have != c.want {
			t.Errorf("%s: got %+v, want %+v", name, have, c.want)
		}
	}
}

func TestPublishingAnswersForThePast(t *testing.T) {
	l := ledgerOf(sent, acked) // at 10 and 20
	for at, want := range map[int64]int64{9: 0, 15: 1, 20: 0} {
		if got := l.Publishing(at); got != want {
			t.Errorf("at %d: %d messages, want %d", at, got, want)
		}
	}
}

func TestAnAckOfAnEarlierSendIsNoService(t *testing.T) {
	l := ledgerOf(sent, acked)
	if l.IsServed("producer-1", 15) {
		t.Error("the producer is served, although its send began earlier")
	}
	if !l.IsServed("producer-1", 10) {
		t.Error("the producer is not served")
	}
}

func TestMissingMessages(t *testing.T) {
	forgot := history.Event{Ev: history.Note, What: history.NoteForgot, Src: "consumer-a", Channel: "a"}
	consumed := on("a", history.Consume) // at 30
	for _, c := range []struct {
		name      string
		events    []history.Event
		calm, due int64
		want      int64
	}{
		{"never delivered", []history.Event{sent, acked}, 0, 100, 1},
		{"not acknowledged", []history.Event{sent}, 5, 100, 0},
		{"delivered since the last fault", []history.Event{sent, acked, consumed}, 25, 100, 0},
		{"delivered only before it", []history.Event{sent, acked, consumed}, 35, 100, 1},
		{"finished", []history.Event{sent, acked, consumed, on("a", history.Finish)}, 50, 100, 0},
		{"deferred", []history.Event{deferred, acked}, 25, 100, 0},
		{"deferred, and due", []history.Event{deferred, acked}, 25, 2000, 1},
		{"requeued with a delay", []history.Event{sent, acked, consumed, requeued}, 50, 100, 0},
		{"ignored within its lease", []history.Event{sent, acked, consumed, forgot}, 50, 100, 0},
		{"ignored beyond its lease", []history.Event{sent, acked, consumed, forgot}, 50, 600, 1},
	} {
		if got := ledgerOf(c.events...).Missing(Debt{Acked: 100, Calm: max(c.calm, 1), Delays: c.due, Leases: 1000}, "a"); got != c.want {
			t.Errorf("%s: %d are missing, want %d", c.name, got, c.want)
		}
	}
	if got := ledgerOf(sent, acked, consumed).Missing(Debt{Acked: 100, Calm: 50, Delays: 100, Leases: 100}, "a"); got != 0 {
		t.Errorf("%d are missing within their lease", got)
	}
}

// A retry stores a second copy, which some channels finish before the first copy is done, and some after.
func TestALateAckDoesNotReviveAFinishedMessage(t *testing.T) {
	retry := history.Event{Ev: history.Attempt, Src: "producer-1", Try: 2}
	done := []history.Event{sent, acked, on("a", history.Consume), on("a", history.Finish), on("b", history.Consume), on("b", history.Finish)}
	for _, late := range [][]history.Event{{on("a", history.Consume), acked}, {retry, acked}} {
		if n := ledgerOf(append(done[:6:6], late...)...).Unfinished(); n != 0 {
			t.Errorf("after a late %s, %d messages are unfinished", late[0].Ev, n)
		}
	}
}
