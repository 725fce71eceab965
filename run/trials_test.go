package run

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
	"pestle/services"
)

// standard returns the standard faults of a new plan, without the calls.
func standard(only string) *scenarios.Standard {
	return &scenarios.Standard{Hold: 6 * second, Outage: 10 * second, Only: only, Skip: []string{services.StandardCalls}}
}

// firstFinding returns the headline of the application's first violation, or why it did not pass.
func firstFinding(v checker.Verdict) string {
	var why string
	for _, p := range v.Properties {
		switch {
		case p.Slug != checker.NoLostEffects && p.Slug != checker.ApplicationProgress:
		case p.Status == checker.Fail:
			headline, _, _ := strings.Cut(p.Violations[0].Headline, " input ")
			return p.Violations[0].Code + ": " + headline
		case p.Status != checker.Pass:
			why += p.Reason
		}
	}
	return why
}

var storeThenAck, ackThenStore, secondInstance = []string{"store", "ack"}, []string{"ack", "store"}, []string{"application-2"}

func TestStandardFaults(t *testing.T) {
	const stops = " stops working after an outage of the broker (kill, 1s) while the application is idle"
	for name, test := range map[string]struct {
		service serviceModel
		want    string
	}{
		"correct":                        {serviceModel{steps: storeThenAck, instances: 2}, ""},
		"correct, with a slow start":     {serviceModel{steps: storeThenAck, instances: 2, startup: 20 * second}, ""},
		"correct, without tracing":       {serviceModel{steps: storeThenAck, instances: 3, untraced: true}, ""},
		"correct, with a standby":        {serviceModel{steps: storeThenAck, instances: 2, standby: true}, ""},
		"an instance with another job":   {serviceModel{steps: storeThenAck, instances: 2, useless: "application-2"}, ""},
		"acknowledges first":             {serviceModel{steps: ackThenStore}, "input-without-effect: a crash after the ack and before the store loses"},
		"the same, with an unseen write": {serviceModel{steps: ackThenStore, unseen: "store"}, "input-without-effect: a crash just after the ack loses"},
		"one of two programs hangs":      {serviceModel{steps: storeThenAck, named: true, hangs: []string{"application-1"}}, "instance-stopped-working: instance application-1" + stops},
		"commits on a timer":             {serviceModel{steps: storeThenAck, timer: true}, "input-without-effect: a stall of one thread for 6s and then a crash before the store loses"},
		"never reconnects":               {serviceModel{steps: storeThenAck, hangs: []string{"application-1"}}, "application-stopped-working: the application" + stops},
		"one instance never reconnects":  {serviceModel{steps: storeThenAck, instances: 2, hangs: secondInstance}, "instance-stopped-working: instance application-2" + stops},
		"the same without tracing":       {serviceModel{steps: storeThenAck, instances: 2, hangs: secondInstance, untraced: true}, "instance-stopped-working: instance application-2" + stops},
		"the standby never reconnects":   {serviceModel{steps: storeThenAck, instances: 2, hangs: secondInstance, standby: true}, "instance-stopped-working: instance application-2" + stops},
	} {
		t.Run(name, func(t *testing.T) {
			s := test.service
			if got := firstFinding(s.run(t, latest())); got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
			if s.wasted > 0 {
				t.Errorf("%d kills hit an instance during its start", s.wasted)
			}
		})
	}
}

func TestStarvationExcusesAStallOnlyIfHardlyAnyTimeIsLeft(t *testing.T) {
	for starved, want := range map[int64]string{
		650 * millisecond: "the application stops working",
		950 * millisecond: "it was waiting for CPU",
	} {
		s := serviceModel{steps: storeThenAck, hangs: []string{"application-1"}, starved: starved}
		if got := firstFinding(s.run(t, standard(""))); !strings.Contains(got, want) {
			t.Errorf("starved for %d ms of a second: got %q, want %q", starved/millisecond, got, want)
		}
	}
}

func TestCrashesFollowAnOutageThatNeededARestart(t *testing.T) {
	s := serviceModel{steps: ackThenStore, givesUpAfter: 1}
	plan := latest()
	plan.Skip = []string{services.StandardJoins}
	var failed []string
	for _, p := range s.run(t, plan).Properties {
		if p.Status == checker.Fail {
			failed = append(failed, p.Slug+" "+p.Violations[0].Trial)
		}
	}
	if got, want := strings.Join(failed, ", "), "no-lost-effects kill/store, application-progress outage/short-idle"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := strings.Count(strings.Join(s.struck(), " "), "outage/"); got != 1 {
		t.Errorf("the service got %d outages, want 1", got)
	}
}

func TestOneStandardFaultRunsAlone(t *testing.T) {
	s := serviceModel{steps: ackThenStore}
	if got := firstFinding(s.run(t, standard("kill/store"))); !strings.HasSuffix(got, "loses") || len(s.m.Faults()) != 1 {
		t.Errorf("got %q with the faults %v", got, s.m.Faults())
	}
	s = serviceModel{steps: ackThenStore}
	if s.run(t, standard("kill/gone")); len(s.m.LeftOut()) != 1 {
		t.Errorf("a fault that does not exist left out %q", s.m.LeftOut())
	}
}

func TestInstanceThatACrashBreaksForGoodIsNotExcused(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, locked: true}
	if got := firstFinding(s.run(t, standard("kill/store"))); !strings.HasSuffix(got, "stops working after a crash before the store") {
		t.Errorf("got %q", got)
	}
}

func killAt(at int64, target string) faults.Fault {
	return faults.Fault{Kind: faults.Kill, Target: target, Anchor: faults.Anchor{At: at}, For: 100 * millisecond}
}

func TestListedKillsWaitUntilTheInstanceWorks(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, startup: 15 * second, untraced: true}
	tied := killAt(0, "application-1")
	tied.Anchor.After = &faults.Event{Fault: 3, Delay: second}
	s.run(t, nil, killAt(second, "application-1"), killAt(3*second, "application-1"), killAt(5*second, "application-1"), tied)
	var reasons []string
	for _, e := range s.m.Faults() {
		reasons = append(reasons, string(e.WhyMissed()))
	}
	if got := strings.Join(reasons, ","); got != ",,,target-starting" || s.wasted != 1 {
		t.Errorf("the faults were missed for %q, and %d hit a starting instance; want only the one that follows another", got, s.wasted)
	}
}

func TestListedFaultsDoNotHideAnInstanceThatHangs(t *testing.T) {
	for name, list := range map[string][]faults.Fault{
		"at the end":    {killAt(second, "broker-1")},
		"before a kill": {killAt(second, "broker-1"), killAt(3*second, "application-2")},
	} {
		s := serviceModel{steps: storeThenAck, instances: 2, hangs: secondInstance, untraced: true}
		if got := firstFinding(s.run(t, nil, list...)); got != "instance-stopped-working: instance application-2 stops working after an outage" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestLossCountsOnlyInTheClassesThatPromiseNone(t *testing.T) {
	s := serviceModel{steps: ackThenStore, promises: map[string][]string{"crash": {"recovery"}}}
	v := s.run(t, standard(""))
	for _, p := range v.Properties {
		for _, each := range p.Violations {
			if each.FaultClass == "crash" {
				t.Errorf("a crash is blamed: %+v", each)
			}
		}
	}
	if got := v.Classes[1].NoLoss.Status; got != checker.CellNotPromised {
		t.Errorf("the losses after a crash are %s", got)
	}
}

func TestAnUnknownFaultNamesTheKnownOnes(t *testing.T) {
	for only, want := range map[string]string{
		"kill/gone": "this run has kill/store, kill/ack",
		"crash":     "the names in this run begin with kill, ",
	} {
		s := serviceModel{steps: storeThenAck}
		s.run(t, standard(only))
		if got := strings.Join(s.m.LeftOut(), "\n"); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want it to contain %q", only, got, want)
		}
	}
}
