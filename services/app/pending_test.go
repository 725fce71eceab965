package app

import (
	"testing"

	"pestle/history"
	"pestle/services"
	"pestle/services/internal/effects"
	"pestle/services/internal/inputs"
)

// appWithPending returns an App whose command application.pending prints the given outputs in turn.
func appWithPending(t *testing.T, outputs ...string) (a *App, notes *[]history.Event) {
	t.Helper()
	notes = new([]history.Event)
	a = &App{background: t.Context(), interrupt: t.Context()}
	a.spec = &services.Application{Pending: []string{"pending"}, Send: &services.Send{Command: []string{"send"}}}
	a.Plan.Application = a.spec
	a.Plan.Target.Kind = "redis"
	a.Site.Nodes = []Node{{TCP: "broker:1"}}
	a.Runtime = &scriptedRuntime{outputs: outputs}
	a.Loop.Block = func(work func()) { work() }
	a.Loop.Note = func(e history.Event) { *notes = append(*notes, e) }
	a.reading.ledger = effects.NewLedger(a.Plan, inputs.New(), a.note)
	return a, notes
}

func TestThePendingListIsTheBacklogOfAnUnseenQueue(t *testing.T) {
	for output, want := range map[string]effects.Backlog{
		"":                 {Known: true},
		"nightly-report\n": {Known: true},
		"producer-1-4\n{\"id\":\"producer-1-5\"}\n": {Messages: 2, Listed: 2, Known: true},
		"!": {},
	} {
		a, _ := appWithPending(t, output)
		if got := a.withPending(t.Context(), effects.Backlog{}); got != want {
			t.Errorf("%q: got %+v, want %+v", output, got, want)
		}
	}
}

func TestThePendingListDoesNotStandInForASilentBroker(t *testing.T) {
	a, _ := appWithPending(t, "")
	a.spec.Send = nil
	if a.withPending(t.Context(), effects.Backlog{}).Known {
		t.Error("the backlog is known")
	}
}

func TestThePendingListDoesNotStandInForABrokerThatHasAnsweredBefore(t *testing.T) {
	a, _ := appWithPending(t, "", "")
	a.withPending(t.Context(), effects.Backlog{Known: true})
	if a.withPending(t.Context(), effects.Backlog{}).Known {
		t.Error("the backlog is known")
	}
}

func TestAPendingListThatMissesAHeldInputEndsNoWait(t *testing.T) {
	for whileHeld, isTrusted := range map[string]bool{"producer-1-4\n": true, "!": true, "": false} {
		a, notes := appWithPending(t, whileHeld, "")
		a.testPending("producer-1-4")
		if got := a.withPending(t.Context(), effects.Backlog{}).Known; got != isTrusted {
			t.Errorf("%q: an empty list shows an empty queue: %v", whileHeld, got)
		}
		if warns := len(*notes) > 0; warns == isTrusted {
			t.Errorf("%q: got the notes %v", whileHeld, *notes)
		}
	}
}

func TestAPendingInputOfAnEarlierRunIsAnError(t *testing.T) {
	for output, fails := range map[string]bool{"producer-1-4\n": true, "": false, "!": false} {
		a, _ := appWithPending(t, output)
		if err := a.checkNonePending(); (err != nil) != fails {
			t.Errorf("%q: got the error %v", output, err)
		}
	}
}
