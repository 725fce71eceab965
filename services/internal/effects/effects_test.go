package effects

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/workload"
)

// transcript collects notes as text.
type transcript []string

func (tr *transcript) note(n appnote.Note) {
	e := history.AppNote(n)
	*tr = append(*tr, strings.Join(strings.Fields(e.What+" "+e.ID+" "+e.Pos+" "+e.Text), " "))
}

func (tr *transcript) want(t *testing.T, lines ...string) {
	t.Helper()
	if got, want := strings.Join(*tr, "; "), strings.Join(lines, "; "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	*tr = nil
}

func TestListingsAreRecordedAsChanges(t *testing.T) {
	var tr transcript
	l := newTestLedger(planWith(history.EffectsExactlyOnce), tr.note)
	l.Listed("", time.Unix(0, 0), []byte("producer-1-1\r\n\n7|producer-1-2|paid"), false)
	tr.want(t, "app-effect producer-1-1", "app-effect producer-1-2")
	l.Listed("", time.Unix(0, 0), nil, false)
	tr.want(t, "app-absent")
	l.Listed("", time.Unix(0, 0), []byte("producer-1-2\nNULL\nproducer-1-2\n"), true)
	tr.want(t, "app-effect NULL", "app-effect producer-1-2", "app-effect-gone producer-1-1")
}

func TestRedeliveryIsNoSecondEffect(t *testing.T) {
	var tr transcript
	l := newTestLedger(planWith(history.EffectsExactlyOnce), tr.note)
	deliver := func(body, position string, attempts int, positioned bool) {
		l.Delivered("", workload.Delivery{Body: []byte(body), Position: position, Attempts: attempts}, positioned)
	}
	deliver("for producer-1-1", "0/1", 1, true)
	deliver("for producer-1-1", "0/1", 1, true)
	deliver("for producer-1-1", "0/2", 2, true)
	tr.want(t, "app-effect producer-1-1 0/1", "app-effect producer-1-1 0/2")
	deliver("for producer-1-2", "name", 2, false)
	deliver("for producer-1-2", "name", 2, false)
	tr.want(t, "app-effect producer-1-2")
	deliver("for producer-1-2", "name", 1, false)
	deliver("", "for producer-1-3", 1, false)
	tr.want(t, "app-effect producer-1-2", "app-effect producer-1-3")
}

// planWith returns a plan with a recovery of 5 s, a lease of 3 s and a drain of 30 s.
func planWith(guarantee string) services.Plan {
	return services.Plan{
		Application: &services.Application{Guarantee: guarantee},
		Workload:    services.Workload{MsgTimeout: 3e9},
		Phases:      services.Phases{Recovery: 5e9, DrainWithin: 30e9},
	}
}

func TestRecordIsOneEffectOfEachInputThatItNames(t *testing.T) {
	const record = `{"key": "producer-1-1", "orders": ["producer-1-1", "producer-1-2"]}`
	var tr transcript
	newTestLedger(planWith(history.EffectsExactlyOnce), tr.note).Listed("", time.Unix(0, 0), []byte(record), true)
	tr.want(t, "app-effect producer-1-1", "app-effect producer-1-2")
	newTestLedger(planWith(history.EffectsExactlyOnce), tr.note).Delivered("", workload.Delivery{Body: []byte(record), Position: "7"}, true)
	tr.want(t, "app-effect producer-1-1 7", "app-effect producer-1-2 7")
}

func TestTailKeepsTheLastLinesOfALongLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, []byte(strings.Repeat("old\n", readAtOnce)+"one\n\ntwo\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(Tail(path, 3), " "); got != "old one two" {
		t.Errorf("got %q", got)
	}
}

func TestSettled(t *testing.T) {
	const never, once, often = -1, history.EffectsExactlyOnce, history.EffectsAtLeastOnce
	for name, test := range map[string]struct {
		guarantee string
		backlog   Backlog
		missing   bool
		after     int // seconds
	}{
		"all done":                                {often, Backlog{Messages: 0, Known: true}, false, 2},
		"a late repeat would count":               {once, Backlog{Messages: 0, Known: true}, false, 5},
		"an effect is missing, with no backlog":   {often, Backlog{Messages: 0, Known: true}, true, 30},
		"an open delivery could repeat an effect": {once, Backlog{Messages: 1, Known: true}, false, 30},
		"an open delivery changes nothing":        {often, Backlog{Messages: 1, Known: true}, false, 2},
		"the backlog is unknown":                  {once, Backlog{}, false, 8},
	} {
		l := newTestLedger(planWith(test.guarantee), func(appnote.Note) {})
		accept(l, "producer-1-1")
		if !test.missing {
			l.Listed("", time.Unix(0, 0), []byte("producer-1-1"), false)
		}
		got := never
		for s := 0; s < 60 && got == never; s++ {
			if l.Settled(time.Unix(int64(s), 0), test.backlog) {
				got = s
			}
		}
		if got != test.after {
			t.Errorf("%s: settled after %d s, want %d", name, got, test.after)
		}
	}
}

func TestAFailedRunWaitsLongOnlyForAMissingEffect(t *testing.T) {
	l := newTestLedger(planWith(history.EffectsExactlyOnce), func(appnote.Note) {})
	l.Settled(time.Unix(0, 0), Backlog{Messages: 1, Known: true})
	if !l.MayChange(false) {
		t.Error("a run that may still pass does not wait for a repeat")
	}
	if l.MayChange(true) {
		t.Error("a failed run waits for a repeat")
	}
	accept(l, "producer-1-1")
	if !l.MayChange(true) {
		t.Error("a failed run does not wait for a missing effect")
	}
}

func TestLogReportsWholeLinesThatNameAnInput(t *testing.T) {
	var tr transcript
	path := filepath.Join(t.TempDir(), "application-1.log")
	log := NewLog("application-1", path, workload.Input{})
	readAfter := func(content string) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		log.Read(tr.note)
	}
	log.Read(tr.note)
	readAfter("started\ngot producer-1-1")
	tr.want(t)
	readAfter("started\ngot producer-1-12\n")
	tr.want(t, "app-logged producer-1-12 got producer-1-12")
}

func TestDisappearanceHasTheTimeSinceWhichTheEffectIsMissing(t *testing.T) {
	var last appnote.Note
	l := newTestLedger(planWith(history.EffectsAtLeastOnce), func(n appnote.Note) { last = n })
	for i, listing := range []string{"producer-1-1", "", "producer-1-1", "", "", ""} {
		l.Listed("", time.Unix(int64(i), 0), []byte(listing), i == 5)
	}
	if last != (appnote.EffectGone{Input: "producer-1-1", MissingFor: 2e9}) {
		t.Errorf("got %+v", last)
	}
}

func TestAnEffectThatWasReportedAsAbsentIsFoundAgain(t *testing.T) {
	var tr transcript
	l := newTestLedger(planWith(history.EffectsAtLeastOnce), tr.note)
	l.Listed("", time.Unix(0, 0), []byte("producer-1-1\nproducer-1-2\nproducer-1-2"), false)
	l.Listed("", time.Unix(1, 0), []byte("producer-1-2"), false)
	tr = nil
	l.ReportAbsent(time.Unix(2, 0))
	tr.want(t, "app-effect-gone producer-1-1", "app-absent")
	l.Listed("", time.Unix(3, 0), []byte("producer-1-1\nproducer-1-2"), false)
	tr.want(t, "app-effect producer-1-1")
}
