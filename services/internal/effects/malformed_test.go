package effects

import (
	"testing"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

func exactlyOnceLedger() *Ledger {
	var plan services.Plan
	plan.Application = &services.Application{Guarantee: history.EffectsExactlyOnce}
	plan.Phases.Recovery = int64(8 * time.Second)
	plan.Phases.DrainWithin = int64(70 * time.Second)
	return newTestLedger(plan, func(appnote.Note) {})
}

// secondsToSettle polls once a second.
func secondsToSettle(l *Ledger, b Backlog) (seconds int) {
	for !l.Settled(time.Unix(int64(seconds), 0), b) {
		seconds++
	}
	return seconds
}

func TestTheWaitAfterMalformedInputs(t *testing.T) {
	for name, test := range map[string]struct {
		after func(*Ledger)
		want  int
	}{
		"an earlier loss is not awaited again": {func(*Ledger) {}, 8},
		"a later loss is awaited":              {func(l *Ledger) { accept(l, "producer-1-2") }, 70},
		"unless the service has stalled":       {func(l *Ledger) { accept(l, "producer-1-2"); l.GiveUp() }, 8},
	} {
		l := exactlyOnceLedger()
		accept(l, "producer-1-1")
		secondsToSettle(l, Backlog{Known: true})
		l.inputs.Get("producer-1-1").GivenUp = true
		l.Resume(false)
		test.after(l)
		if got := secondsToSettle(l, Backlog{Known: true}); got != test.want {
			t.Errorf("%s: the wait took %d s, want %d", name, got, test.want)
		}
	}
}

func TestMalformedInputsAreNoBacklog(t *testing.T) {
	for _, test := range []struct{ earlier, now, want int64 }{{0, 2, 0}, {0, 5, 3}, {1, 1, 1}, {1, 3, 1}, {1, 0, 0}} {
		l := exactlyOnceLedger()
		secondsToSettle(l, Backlog{Messages: test.earlier, Known: true})
		l.Resume(false)
		l.SentMalformed()
		l.SentMalformed()
		if got := l.WithoutMalformed(Backlog{Messages: test.now}).Messages; got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}
