package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

// The host learns that a kill missed its target only after it has reported the target's exit.
func TestABrokerThatExitsJustBeforeAKillIsRestarted(t *testing.T) {
	m := booted(t, planOf(at(1000, faults.Kill, "broker-1", 500)))
	play(t, m, []script{
		{1000, "-", "impose kill"}, {1000, "exited broker-1 ended", "exited broker-1"}, {1010, "missed 1", ""},
		{2000, "-", "restarted broker-1, start broker-1"},
	})
}

// flap makes broker-1 and broker-2 exit in turn, so that each start succeeds in time but the
// two are never ready together. It returns the time at which the run ended, or the limit.
func flap(m *Machine, from, limit int64) int64 {
	var fx Effects
	down, up := "broker-1", "broker-2"
	m.Step(from, Event{Kind: Exited, Process: down, End: ByItself}, &fx)
	now := from
	for ; now < limit && !m.Over(); down, up = up, down {
		for until := now + 20*second; now < until; now += holdBack {
			m.Step(now, Event{}, &fx)
		}
		m.Step(now, Event{Kind: Exited, Process: up, End: ByItself}, &fx)
		m.Step(now, Event{Kind: Ready, Process: down}, &fx)
		fx.Reset()
	}
	return now
}

func TestARunThatMakesNoProgressEnds(t *testing.T) {
	for name, c := range map[string]struct {
		faults []faults.Fault
		want   string
	}{
		"before a group":    {[]faults.Fault{inGroup(at(2000, faults.Kill, "broker-3", 0))}, "ended in the chaos phase, after it had waited 300 s for broker-"},
		"in the heal phase": {nil, "ended in the heal phase, after it had waited 300 s for broker-"},
	} {
		t.Run(name, func(t *testing.T) {
			m := booted(t, planOf(c.faults...))
			if ended := flap(m, second, 60*minute); ended > 6*minute {
				t.Fatalf("the run went on for %d s", ended/second)
			}
			if why := strings.Join(m.LeftOut(), "; "); !strings.Contains(why, c.want) || !strings.HasSuffix(why, " to become ready") {
				t.Errorf("the reason is %q, want %q", why, c.want)
			}
		})
	}
}

func TestALongFaultIsNotMistakenForAStuckRun(t *testing.T) {
	m := booted(t, planOf(inGroup(at(1000, faults.Kill, "broker-1", 600_000)), inGroup(at(2000, faults.Reset, "broker-2", 0))))
	play(t, m, []script{
		{1000, "-", "impose kill"}, {1000, "touched 1 broker-1", "kill effective of broker-1"}, {1000, "exited broker-1 killed", ""}, {5000, "-", ""},
	})
	early := m.Progress().Waiting
	play(t, m, []script{{600_000, "-", ""}})
	if got, want := []string{early, m.Progress().Waiting}, []string{"", "the kill fault on broker-1 to end"}; !slices.Equal(got, want) {
		t.Errorf("the run waits for %q, want %q", got, want)
	}
	play(t, m, []script{{601_000, "-", "restarted broker-1, start broker-1, kill ended of broker-1"}})
}

func TestARunEndsWhenNoMajorityIsLeft(t *testing.T) {
	plan := planOf()
	plan.Phases.Chaos = 10 * minute
	m := booted(t, plan)
	for i, broker := range []string{"broker-1", "broker-2"} {
		m.Step(m.now, Event{Kind: Exited, Process: broker, End: Crashed}, &Effects{})
		m.Step(m.now+maxRestart, Event{}, &Effects{})
		m.Step(m.now, Event{Kind: Overdue, Process: broker}, &Effects{})
		m.Step(m.now+lateWithin, Event{}, &Effects{})
		m.Step(m.now, Event{Kind: Exited, Process: broker, End: Killed}, &Effects{})
		if m.Over() != (i == 1) || len(m.LeftOut()) != i {
			t.Errorf("without %s: over %v, left out %q", broker, m.Over(), m.LeftOut())
		}
	}
}

func TestProcessesThatAreAwaitedAlikeShareOnePhrase(t *testing.T) {
	m := booted(t, planOf())
	for _, p := range m.processes {
		p.ready = p.Role != faults.Broker
	}
	if got, want := m.awaited(), "broker-1, broker-2 and broker-3 to become ready"; got != want {
		t.Errorf("the run waits for %q, want %q", got, want)
	}
}

func TestSeveralAwaitedFaultsShareOnePhrase(t *testing.T) {
	broker, consumer := &process{Name: "broker-1"}, &process{Name: "consumer-1"}
	actions := []*action{{on: consumer}, {on: broker}, {on: broker}}
	if got, want := describeActions(actions), "the faults on broker-1 and consumer-1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
