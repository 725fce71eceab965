package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services"
)

// modelInvariant is the command application.invariant of a serviceModel.
type modelInvariant func(*serviceModel) appnote.InvariantRead

func printsIf(wrong bool) appnote.InvariantRead {
	if wrong {
		return appnote.InvariantRead{Lines: 1, Sample: "wrong"}
	}
	return appnote.InvariantRead{}
}

func alwaysHolds(*serviceModel) appnote.InvariantRead { return printsIf(false) }
func neverHolds(*serviceModel) appnote.InvariantRead  { return printsIf(true) }

// countsEachInputOnce is broken for good by a second effect.
func countsEachInputOnce(s *serviceModel) appnote.InvariantRead {
	return printsIf(len(s.notes(history.NoteEffect)) > s.m.Inputs().Done)
}

// lagsBy returns the invariant of a total that follows the effects after some time.
func lagsBy(lag int64) modelInvariant {
	return func(s *serviceModel) appnote.InvariantRead {
		effects := s.notes(history.NoteEffect)
		return printsIf(s.now < effects[len(effects)-1].T+lag)
	}
}

// failsAfterTheFirstFault returns a command that fails for some time.
func failsAfterTheFirstFault(length int64) modelInvariant {
	return func(s *serviceModel) appnote.InvariantRead {
		if struck := s.notes(history.NoteAppStruck); len(struck) > 0 && s.now < struck[0].T+length {
			return appnote.InvariantRead{Failure: "no connection"}
		}
		return printsIf(false)
	}
}

func (s *serviceModel) notes(what string) (list []history.Event) {
	for _, e := range s.lines {
		if e.What == what {
			list = append(list, e)
		}
	}
	return list
}

// invariantResult returns the status of the invariant, with the cause and trial of each violation.
func invariantResult(v checker.Verdict) string {
	p := v.Properties[slices.IndexFunc(v.Properties, func(p checker.Property) bool { return p.Slug == checker.ApplicationInvariant })]
	words := []string{string(p.Status)}
	for _, each := range p.Violations {
		words = append(words, each.Code, each.Trial)
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

// crashesWithALongDrain returns a plan with only the faults at steps.
func crashesWithALongDrain() *scenarios.Standard {
	plan := crashesAndOutages()
	plan.Skip = append(plan.Skip, services.StandardOutages)
	return plan
}

func TestInvariantWithStandardFaults(t *testing.T) {
	mayBreak := map[string][]string{"crash": {appnote.MayBreakInvariant}}
	for name, c := range map[string]struct {
		service serviceModel
		want    string
	}{
		"holds":                           {serviceModel{invariant: alwaysHolds}, "pass"},
		"a late total":                    {serviceModel{invariant: lagsBy(modelDrain - 10*second)}, "pass"},
		"a total that is too late":        {serviceModel{invariant: lagsBy(2 * modelDrain)}, "fail invariant-never-held"},
		"a redelivery breaks it":          {serviceModel{invariant: countsEachInputOnce, lease: minute}, "fail invariant-broken kill/ack"},
		"the same, but allowed":           {serviceModel{invariant: countsEachInputOnce, promises: mayBreak}, "pass"},
		"the command fails for a moment":  {serviceModel{invariant: failsAfterTheFirstFault(3 * second)}, "pass"},
		"the command fails for some time": {serviceModel{invariant: failsAfterTheFirstFault(10 * minute)}, "inconclusive"},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.service
			s.steps = storeThenAck
			s.clock = allSkipped
			if got := invariantResult(s.run(t, crashesWithALongDrain())); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestATrialWaitsForTheRedeliveryThatBreaksTheInvariant(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: allSkipped, lease: minute, invariant: countsEachInputOnce}
	s.run(t, crashesWithALongDrain())
	if got := invariantResult(s.verdictOn(s.before("kill-after/"))); got != "fail invariant-broken kill/ack" {
		t.Errorf("before the next trial: got %q", got)
	}
}

func TestDamageGetsOneLongWaitAndHidesLaterFaults(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: allSkipped, invariant: countsEachInputOnce}
	v := s.run(t, crashesAndOutages())
	long := slices.DeleteFunc(s.notes(history.NoteAppInvariantAwaited), func(e history.Event) bool { return e.Defer < second })
	if len(long) != 1 {
		t.Errorf("%d checks waited, want 1", len(long))
	}
	if got := rowOf(v, appnote.Outage).Invariant.Status; got != checker.CellInconclusive {
		t.Errorf("the invariant is %s after the outages", got)
	}
}

func TestTheEndDecidesAboutOutputWhoseWaitWasCut(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: neverIdle, invariant: countsEachInputOnce}
	v := s.run(t, crashesAndOutages())
	if got := invariantResult(s.verdictOn(s.before("outage/"))); got != "inconclusive" {
		t.Errorf("before the end: got %q", got)
	}
	if got := invariantResult(v); got != "fail invariant-broken kill/ack" {
		t.Errorf("at the end: got %q", got)
	}
}

func TestInvariantWithListedFaults(t *testing.T) {
	for want, command := range map[string]modelInvariant{"pass": lagsBy(second), "fail invariant-broken": neverHolds} {
		s := serviceModel{steps: storeThenAck, invariant: command}
		if got := invariantResult(s.run(t, nil, killAt(second, "application-1"))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
