package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/scenarios"
	"pestle/services"
)

// latest returns the standard faults of a new plan, without some parts and without the calls.
func latest(skip ...string) *scenarios.Standard {
	s := standard("")
	s.Skip = append(skip, services.StandardCalls)
	return s
}

func (s *serviceModel) struckOnce() string { return strings.Join(slices.Compact(s.struck()), " ") }

// timesOf returns the times of the notes of one kind.
func (s *serviceModel) timesOf(what string) (times []int64) {
	for _, e := range s.lines {
		if e.What == what {
			times = append(times, e.T)
		}
	}
	return times
}

func TestANewPlanHasAllPartsInOrder(t *testing.T) {
	s := serviceModel{steps: storeThenAck, peers: []string{"the broker", "mail"}}
	if got := firstFinding(s.run(t, latest(services.StandardSteps))); got != "" {
		t.Errorf("a correct service has the finding %q", got)
	}
	const want = "deploy/application/load stop/store stop/ack deploy/application/join restart/application/1 restart/application/2 " +
		"outage/short-idle outage/short-busy outage/long-idle outage/long-busy outage/waiting " +
		"outage/mail/short-idle outage/mail/short-busy outage/mail/long-idle outage/mail/long-busy " +
		"input/damaged input/backlog input/empty"
	if got := s.struckOnce(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestOutagesAndDeployments(t *testing.T) {
	const stops = "application-stopped-working: the application stops working after an outage of queue "
	const lost = "input-without-effect"
	queue := []string{"queue"}
	for name, test := range map[string]struct {
		service serviceModel
		only    string
		want    string // the start of the finding
	}{
		"correct, with two instances":        {serviceModel{instances: 2, slow: 200 * millisecond}, "", ""},
		"correct, with a standby":            {serviceModel{instances: 2, standby: true}, "", ""},
		"correct, without tracing":           {serviceModel{untraced: true}, "", ""},
		"correct, on a store":                {serviceModel{queueStore: "disk", peers: queue}, "", ""},
		"correct, on a store in memory":      {serviceModel{queueStore: "memory", peers: queue, forgetful: true}, "", ""},
		"a broker that forgets":              {serviceModel{forgetful: true}, "outage/waiting", lost},
		"a store that forgets":               {serviceModel{queueStore: "disk", forgetful: true}, "outage/application-queue-1/waiting", lost},
		"gives up on a store":                {serviceModel{queueStore: "disk", givesUpAfter: 5 * second}, "", stops + "(stop, 10s)"},
		"gives up on a store in memory":      {serviceModel{queueStore: "memory", peers: queue, givesUpAfter: 5 * second}, "", stops + "(cut, 10s)"},
		"drops work that makes no write":     {serviceModel{abrupt: true, slow: 200 * millisecond}, "deploy/application/load", lost},
		"drops work at a step":               {serviceModel{abrupt: true}, "stop/store", lost},
		"drops work when an instance leaves": {serviceModel{abrupt: true, slow: 200 * millisecond}, "deploy/application/join", lost},
	} {
		t.Run(name, func(t *testing.T) {
			s := test.service
			s.steps = storeThenAck
			plan := latest()
			plan.Only = test.only
			got := firstFinding(s.run(t, plan))
			if !strings.HasPrefix(got, test.want) || test.want == "" && got != "" {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
			if test.want == "" && len(s.m.LeftOut()) > 0 {
				t.Errorf("the run left out %q", s.m.LeftOut())
			}
		})
	}
}

func TestAnInstanceThatCannotStartBesideAnotherIsOnlyMissed(t *testing.T) {
	s := serviceModel{steps: storeThenAck, single: true}
	if got := firstFinding(s.run(t, latest())); got != "" {
		t.Errorf("got the finding %q", got)
	}
	if missed := len(s.timesOf(history.NoteAppMissed)); missed != 1 {
		t.Errorf("%d trials were missed, want 1", missed)
	}
	if exits := len(s.timesOf(history.NoteAppExited)); exits != 0 {
		t.Errorf("%d exits were recorded", exits)
	}
}

func TestTrialsGoOnAfterAStallThatNoPromiseRulesOut(t *testing.T) {
	s := serviceModel{steps: storeThenAck, hangs: []string{"application-1"}, promises: map[string][]string{"outage": {"no-loss"}}}
	s.run(t, latest())
	if got := s.struckOnce(); !strings.HasSuffix(got, "input/empty") {
		t.Errorf("the trials were %s", got)
	}
}

func TestAStallAfterADeploymentDoesNotHideOneAfterAnOutage(t *testing.T) {
	s := serviceModel{steps: storeThenAck, displaced: true, hangs: []string{"application-1"}}
	got := blamedTrials(s.run(t, latest()))
	if want := []string{"deploy/application/join", "outage/short-idle"}; !slices.Equal(got, want) {
		t.Errorf("the blamed faults are %q, want %q", got, want)
	}
}

func TestACrashLoopOnAMalformedInputIsNotWaitedOut(t *testing.T) {
	s := serviceModel{steps: storeThenAck, poisoned: true}
	s.run(t, latest())
	struck, stalled := s.timesOf(history.NoteAppStruck), s.timesOf(history.NoteAppStalled)
	if len(stalled) != 1 {
		t.Fatalf("the service stalled %d times, want once", len(stalled))
	}
	if waited := stalled[0] - struck[len(struck)-1]; waited > 30*second {
		t.Errorf("the run waited %d s for a recovery", waited/second)
	}
	if len(s.m.LeftOut()) > 0 {
		t.Errorf("the run left out %q", s.m.LeftOut())
	}
}

func TestACrashLoopOfOneInstanceIsReportedBesideAWorkingOne(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, relapses: "application-2", clock: allSkipped, promises: map[string][]string{"bad-input": {"recovery"}}}
	got := firstFinding(s.run(t, withLongWaits(services.TimeSkipped, "input/damaged")))
	if !strings.Contains(got, "application-2 is in a crash loop") {
		t.Errorf("the finding is %q", got)
	}
}

func TestAMalformedInputThatEndsEachLeaseWithAnExitIsACrashLoop(t *testing.T) {
	for exits, loops := range map[int]bool{5: false, 1000: true} {
		s := serviceModel{steps: storeThenAck, leasedExits: exits, lease: 30 * second, clock: allSkipped, promises: map[string][]string{"bad-input": {"recovery"}}}
		plan := withLongWaits(services.TimeSkipped, "input/damaged")
		finding := firstFinding(s.run(t, plan))
		if got := strings.Contains(finding, "crash loop after a damaged input"); got != loops {
			t.Errorf("with at most %d exits, the finding is %q", exits, finding)
		}
	}
}

func TestAMalformedInputComesAfterTheWaitForALease(t *testing.T) {
	s := serviceModel{steps: storeThenAck, poisoned: true, lease: 60 * minute, clock: allSkipped}
	plan := withLongWaits(services.TimeSkipped, "")
	s.run(t, plan)
	if len(s.leased) > 0 {
		t.Errorf("the inputs %v were still leased at the end", s.leased)
	}
	if i := slices.IndexFunc(s.queue, func(id string) bool { return slices.Contains(s.everLeased, id) }); i >= 0 {
		t.Errorf("%s came back only behind the malformed input", s.queue[i])
	}
}

func TestAStopUnderLoadWaitsUntilAPollingServiceHasWork(t *testing.T) {
	for _, only := range []string{"deploy/application/load", "deploy/application/join"} {
		s := serviceModel{steps: storeThenAck, abrupt: true, slow: 100 * millisecond, pollEvery: second}
		plan := latest()
		plan.Only = only
		s.run(t, plan)
		if s.dropped == 0 {
			t.Errorf("%s: the stop met no work in progress", only)
		}
	}
}
