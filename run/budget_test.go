package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
)

func withBudget(budget int64) *scenarios.Standard {
	s := standard("")
	s.Budget = budget
	return s
}

// overBudget returns the number of trials for which a run had no time.
func (s *serviceModel) overBudget() (count int) {
	for _, e := range s.lines {
		if note, is := e.AppNote().(appnote.OverBudget); is {
			count += note.Trials
		}
	}
	return count
}

// outlook is the model's answer to trials.Assess.
func (s *serviceModel) outlook() (o appnote.Outlook) {
	var missing []string
	for _, e := range s.lines {
		if e.Ev == history.Ack {
			missing = append(missing, e.ID)
		}
		switch note := e.AppNote().(type) {
		case appnote.Effect:
			missing = slices.DeleteFunc(missing, func(id string) bool { return id == note.Input })
		case appnote.Hung:
			o.Failed = true
		case appnote.Outlook:
			if s.setsAsideLate {
				missing = slices.DeleteFunc(missing, func(id string) bool { return id == note.Missing })
			}
		}
	}
	if len(missing) > 0 {
		o.Missing = missing[0]
	}
	return o
}

func TestSlowFaultsAreLeftOutOnlyAfterAFailure(t *testing.T) {
	for name, test := range map[string]struct {
		service serviceModel
		leftOut bool
	}{
		"correct":                   {serviceModel{steps: storeThenAck}, false},
		"delayed by a lease":        {serviceModel{steps: storeThenAck, lease: 15 * second}, false},
		"loses an input":            {serviceModel{steps: ackThenStore}, true},
		"a loss that it may suffer": {serviceModel{steps: ackThenStore, promises: map[string][]string{"crash": {"recovery"}}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := test.service
			finding := firstFinding(s.run(t, withBudget(second)))
			if got := !slices.Contains(s.struck(), "outage/long-busy"); got != test.leftOut {
				t.Errorf("the long outage is left out: %v, want %v", got, test.leftOut)
			}
			if got := len(s.m.LeftOut()) > 0; got != test.leftOut {
				t.Errorf("the run is barred from passing: %v, want %v", got, test.leftOut)
			}
			if got := finding != ""; got != test.leftOut {
				t.Errorf("the finding is %q", finding)
			}
		})
	}
}

// Without the note, the checker would take the lost input for one that the service is still working on.
func TestAnEarlyEndRecordsTheWaitForTheMissingEffect(t *testing.T) {
	s := serviceModel{steps: ackThenStore}
	s.run(t, withBudget(second))
	var notes []string
	for _, e := range s.lines {
		if e.What == history.NoteAppDrained || e.What == history.NoteAppOverBudget {
			notes = append(notes, e.What)
		}
	}
	if want := []string{history.NoteAppDrained, history.NoteAppOverBudget}; !slices.Equal(notes, want) {
		t.Errorf("got the notes %q, want %q", notes, want)
	}
}

func TestOneWaitCountsForAllMissingEffects(t *testing.T) {
	s := serviceModel{steps: ackThenStore, abrupt: true, setsAsideLate: true}
	s.run(t, withBudget(second))
	if got := len(s.timesOf(history.NoteAppOutlook)); got != 2 {
		t.Errorf("the run took stock %d times, want once before the wait and once after it", got)
	}
}

func TestSpentBudgetLeavesTheEssentialFaults(t *testing.T) {
	s := serviceModel{steps: storeThenAck}
	s.run(t, withBudget(second))
	const want = "outage/short-idle kill/store kill/ack kill-after/ack hold/store restart/application/0 outage/long-busy"
	if got := strings.Join(s.struck(), " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := s.overBudget(); got != 6 {
		t.Errorf("%d faults are counted as left out, want 6", got)
	}
}

func TestSpentBudgetLeavesOutTheKillsThatShowNothingNew(t *testing.T) {
	for oneThread, want := range map[bool]string{
		true:  "kill/claim kill/store kill/ack",
		false: "kill/claim kill/store kill/ack kill/count",
	} {
		s := serviceModel{steps: []string{"claim", "SELECT", "store", "ack", "count"}, oneThread: oneThread, clock: neverIdle}
		s.run(t, withBudget(second))
		kills := slices.DeleteFunc(s.struck(), func(name string) bool { return !strings.HasPrefix(name, "kill/") })
		if got := strings.Join(kills, " "); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSpentBudgetLeavesOneKillInATransaction(t *testing.T) {
	s := serviceModel{steps: []string{"claim", "BEGIN", "insert", "COMMIT", "store", "ack"}}
	s.run(t, withBudget(second))
	kills := slices.DeleteFunc(s.struck(), func(name string) bool { return !strings.HasPrefix(name, "kill/") })
	if got, want := strings.Join(kills, " "), "kill/claim kill/COMMIT kill/store kill/ack"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAmpleBudgetChangesNothing(t *testing.T) {
	limited := serviceModel{steps: storeThenAck}
	limited.run(t, withBudget(60*minute))
	unlimited := serviceModel{steps: storeThenAck}
	unlimited.run(t, withBudget(0))
	if got, want := limited.struck(), unlimited.struck(); !slices.Equal(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := limited.overBudget(); got != 0 {
		t.Errorf("%d faults are counted as left out", got)
	}
}

func TestEachFaultRunsOrIsCounted(t *testing.T) {
	unlimited := serviceModel{steps: storeThenAck}
	unlimited.run(t, withBudget(0))
	all := len(unlimited.struck())
	counts := map[int]bool{}
	for budget := 10 * second; budget < 60*second; budget += 2 * second {
		s := serviceModel{steps: storeThenAck}
		s.run(t, withBudget(budget))
		counts[len(s.struck())] = true
		if got := len(s.struck()) + s.overBudget(); got != all {
			t.Errorf("budget of %d s: %d faults ran or were counted, want %d", budget/second, got, all)
		}
	}
	if len(counts) < 3 {
		t.Errorf("the budgets gave only these numbers of faults: %v", counts)
	}
}

func TestSpentBudgetStillFindsLosses(t *testing.T) {
	for name, service := range map[string]serviceModel{
		"acknowledges first":             {steps: ackThenStore},
		"the same, with an unseen write": {steps: ackThenStore, unseen: "store"},
		"commits on a timer":             {steps: storeThenAck, timer: true},
		"never reconnects":               {steps: storeThenAck, hangs: []string{"application-1"}},
		"gives up after a while":         {steps: storeThenAck, givesUpAfter: 5 * second},
	} {
		t.Run(name, func(t *testing.T) {
			if firstFinding(service.run(t, withBudget(second))) == "" {
				t.Error("the service passes")
			}
		})
	}
}
