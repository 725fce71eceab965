package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/services"
)

func withLongWaits(time, only string) *scenarios.Standard {
	s := standard(only)
	s.Time = time
	s.Long = services.LongWaits{Outage: 15 * minute, Recovery: 65 * minute, Drain: 65 * minute}
	return s
}

func TestLongWaitsLastAsLongAsTimeIsSkipped(t *testing.T) {
	testsize.Large(t)
	const givesUp = "application-stopped-working: the application stops working after an outage of the broker (stop, 15m) while the application is idle"
	const givesUpSoon = "application-stopped-working: the application stops working after an outage of the broker (stop, 17s) while the application is idle"
	const lost = "input-without-effect: a crash before the store loses"
	for name, test := range map[string]struct {
		service    serviceModel
		time, only string
		want, cuts string
	}{
		"a client that gives up":         {serviceModel{givesUpAfter: 2 * minute, clock: allSkipped}, services.TimeSkipped, "outage/long-idle", givesUp, ""},
		"the same without a clock":       {serviceModel{givesUpAfter: 2 * minute}, services.TimeSkipped, "outage/long-idle", "", "outage"},
		"the same beside a spinner":      {serviceModel{givesUpAfter: 2 * minute, clock: neverIdle}, services.TimeSkipped, "outage/long-idle", "", "outage"},
		"the same replayed in real time": {serviceModel{givesUpAfter: 2 * minute}, services.TimeReal, "outage/long-idle", givesUp, ""},
		"one that gives up in 5 s":       {serviceModel{givesUpAfter: 5 * second, clock: allSkipped}, services.TimeSkipped, "outage/long-idle", givesUp, ""},
		"its outage is cut short":        {serviceModel{givesUpAfter: 5 * second, clock: neverIdle}, services.TimeSkipped, "outage/long-idle", givesUpSoon, "outage recovery"},
		"a lease of an hour":             {serviceModel{lease: 60 * minute, clock: allSkipped}, services.TimeSkipped, "kill/store", "", ""},
		"the same on a busy machine":     {serviceModel{lease: 60 * minute, clock: slowsDown}, services.TimeSkipped, "kill/store", "", ""},
		"a lease without an end":         {serviceModel{lease: 600 * minute, clock: allSkipped}, services.TimeSkipped, "kill/store", lost, ""},
		"a lease beside a spinner":       {serviceModel{lease: 60 * minute, clock: neverIdle}, services.TimeSkipped, "kill/store", lost, "drain drain"},
	} {
		t.Run(name, func(t *testing.T) {
			s := test.service
			s.steps = storeThenAck
			if got := firstFinding(s.run(t, withLongWaits(test.time, test.only))); got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
			if got := strings.Join(s.cuts, " "); got != test.cuts {
				t.Errorf("the waits %q were cut, want %q", got, test.cuts)
			}
		})
	}
}

func TestACrashLoopIsWaitedForOnlyOnce(t *testing.T) {
	s := serviceModel{steps: storeThenAck, crashes: true}
	s.run(t, standard("kill/store"))
	at := map[string]int64{}
	for _, e := range s.lines {
		at[e.What] = e.T
	}
	if waited := at[history.NoteAppStalled] - at[history.NoteAppStruck]; waited < minute || waited > 90*second {
		t.Errorf("the service counted as stalled after %d s, want a little over a minute", waited/second)
	}
}

func TestTheNextFaultDoesNotHideThatAParentDropsItsChildsInput(t *testing.T) {
	s := serviceModel{steps: storeThenAck, dropsAfter: 15 * second}
	const want = "input-without-effect: a crash of one child process before the store loses"
	if got := firstFinding(s.run(t, standard(""))); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAKillAfterAStepRunsUnlessItEqualsTheNextKill(t *testing.T) {
	steps := []string{"lock", "begin", "store", "ack"}
	for name, test := range map[string]struct {
		service serviceModel
		want    string
	}{
		"one thread":      {serviceModel{steps: steps, oneThread: true}, "kill-after/store kill-after/ack"},
		"an unseen store": {serviceModel{steps: steps, oneThread: true, unseen: "store"}, "kill-after/begin kill-after/ack"},
		"several threads": {serviceModel{steps: steps}, "kill-after/lock kill-after/begin kill-after/store kill-after/ack"},
	} {
		s := test.service
		s.run(t, standard(""))
		got := slices.DeleteFunc(s.struck(), func(name string) bool { return !strings.HasPrefix(name, "kill-after/") })
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestWorkThatOnlyFurtherInputsFreeIsFound(t *testing.T) {
	for _, needsInput := range []bool{false, true} {
		s := serviceModel{steps: storeThenAck, clock: allSkipped, lease: second, slow: 200 * millisecond, needsInput: needsInput}
		plan := latest(services.StandardOutages, services.StandardSteps)
		plan.Time = services.TimeSkipped
		plan.Long = services.LongWaits{Drain: 10 * minute}
		got := firstFinding(s.run(t, plan))
		if found := strings.HasPrefix(got, "waits-for-further-inputs"); found != needsInput || !needsInput && got != "" {
			t.Errorf("needs an input: %v; got the finding %q", needsInput, got)
		}
	}
}
