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

const modelDrain = 3 * minute

// crashesAndOutages returns a new plan with only the steps and the outages, and with a long drain.
func crashesAndOutages() *scenarios.Standard {
	s := latest(services.StandardDeployments, services.StandardJoins, services.StandardRestarts, services.StandardInputs)
	s.Time = services.TimeSkipped
	s.Long.Drain = modelDrain
	return s
}

// before returns the history up to the first trial whose name has a prefix.
func (s *serviceModel) before(prefix string) []history.Event {
	return s.lines[:slices.IndexFunc(s.lines, func(e history.Event) bool { return strings.HasPrefix(e.Pos, prefix) })]
}

func TestCrashesAtStepsLead(t *testing.T) {
	s := serviceModel{steps: storeThenAck}
	s.run(t, standard(""))
	if got := s.struck()[0]; got != "kill/store" {
		t.Errorf("the run begins with %s", got)
	}
}

func TestEachTrialIsClosedBeforeTheNextBegins(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, lease: minute, clock: allSkipped}
	s.run(t, withLongWaits(services.TimeSkipped, ""))
	record := New(Config{}).Inputs()
	closed := false
	for _, e := range s.lines {
		record.Observe(e.T, &e)
		closed = closed || e.What == history.NoteAppClosed
		if e.What != history.NoteAppTrial {
			continue
		}
		if !closed {
			t.Errorf("no closing note precedes %s", e.Pos)
		}
		if missing := record.Missing(); len(missing) > 0 {
			t.Errorf("%s begins while %s has no effect", e.Pos, missing[0].ID)
		}
		closed = false
	}
}

func TestARepeatComesInTheTrialThatCausedIt(t *testing.T) {
	s := serviceModel{steps: storeThenAck, lease: minute, clock: allSkipped, promises: map[string][]string{"crash": {"no-repeat"}}}
	s.run(t, crashesAndOutages())
	row := rowOf(s.verdictOn(s.before("kill-after/")), appnote.Crash)
	if row.NoRepeat.Violations != 1 {
		t.Errorf("%d repeats were found before the next trial, want 1", row.NoRepeat.Violations)
	}
}

func TestAnOutageThatAWornInstanceSurvivesByExitingIsRepeated(t *testing.T) {
	for givesUpAfter, want := range map[int64]bool{0: false, 5 * second: true} {
		s := serviceModel{steps: storeThenAck, exitsIfWorn: true, givesUpAfter: givesUpAfter}
		finding := firstFinding(s.run(t, latest()))
		if got := strings.HasSuffix(finding, "10s) while the application is idle"); got != want {
			t.Errorf("gives up after %d s: got the finding %q", givesUpAfter/second, finding)
		}
		if got := strings.Count(strings.Join(s.struck(), " "), "outage/short-busy"); got != 2 {
			t.Errorf("the second outage ran %d times, want 2", got)
		}
	}
}

func TestAStopInACheckDoesNotChangeTheClassOfAViolation(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, hangs: secondInstance, promises: map[string][]string{"outage": {"no-loss"}}}
	verdict := s.run(t, latest())
	if got := firstFinding(verdict); got != "" {
		t.Errorf("got the finding %q", got)
	}
	if got := rowOf(verdict, appnote.Outage).Recovery.Status; got != checker.CellNotPromised {
		t.Errorf("the recovery from an outage is %s", got)
	}
}

func rowOf(v checker.Verdict, class appnote.Class) checker.ClassResult {
	return v.Classes[slices.Index(appnote.Classes(), class)]
}

func TestALossIsCertainBeforeTheOutages(t *testing.T) {
	for name, test := range map[string]struct {
		service serviceModel
		want    string
	}{
		"acknowledges first":      {serviceModel{steps: ackThenStore}, "input-without-effect: a crash after the ack and before the store loses"},
		"only an outage frees it": {serviceModel{steps: storeThenAck, lease: 600 * minute, freedByOutage: true}, "input-without-effect: a crash before the store loses"},
	} {
		s := test.service
		s.clock = allSkipped
		if got := firstFinding(s.run(t, crashesAndOutages())); got != test.want {
			t.Errorf("%s: the whole run has the finding %q", name, got)
		}
		if got := firstFinding(s.verdictOn(s.before("outage/"))); got != test.want {
			t.Errorf("%s: the interrupted run has the finding %q", name, got)
		}
	}
}

func TestALossInAnOutageIsCertainBeforeTheMalformedInputs(t *testing.T) {
	s := serviceModel{steps: storeThenAck, forgetful: true}
	s.run(t, latest())
	if got := firstFinding(s.verdictOn(s.before("input/"))); !strings.HasPrefix(got, "input-without-effect") {
		t.Errorf("got the finding %q", got)
	}
}

func TestWorkThatMayStillComeIsNotOverdue(t *testing.T) {
	for name, s := range map[string]serviceModel{
		"a long lease":          {clock: allSkipped},
		"it needs a new input":  {clock: allSkipped, needsInput: true},
		"the wait is cut short": {clock: idleAtFirst},
	} {
		s.steps = storeThenAck
		s.lease = modelDrain - 10*second
		s.run(t, crashesAndOutages())
		if got := s.timesOf(history.NoteAppOverdue); got != nil {
			t.Errorf("%s: %d inputs are overdue", name, len(got))
		}
	}
}

func TestAnOutageDoesNotHideACrashWhoseWaitWasCut(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: idleAtFirst, lease: 600 * minute, freedByOutage: true}
	if got := firstFinding(s.run(t, crashesAndOutages())); !strings.Contains(got, "a later fault may have freed") {
		t.Errorf("got the finding %q", got)
	}
}

func TestAListedDeadLetterIsNotAwaited(t *testing.T) {
	for _, listed := range []bool{false, true} {
		s := serviceModel{steps: ackThenStore, clock: allSkipped, deadLetters: listed}
		s.run(t, crashesAndOutages())
		outageAt := s.lines[len(s.before("outage/"))].T
		if waited := outageAt > modelDrain; waited == listed {
			t.Errorf("listed: %v; the outages began after %d s", listed, outageAt/second)
		}
	}
}

func TestACutWaitDoesNotHideWorkThatNeedsFurtherInputs(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: neverIdle, lease: second, needsInput: true}
	verdict := s.run(t, withLongWaits(services.TimeSkipped, "kill/store"))
	if got := rowOf(verdict, appnote.Crash).Recovery.Status; got != checker.CellInconclusive {
		t.Errorf("the recovery from a crash is %s", got)
	}
}
