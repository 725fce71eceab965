package run

import (
	"testing"

	"pestle/history"
)

// notesAfter steps the machine, and returns the kinds of the notes that it writes about a broker.
func notesAfter(m *Machine, wait int64, ev Event, broker string) (notes string) {
	var fx Effects
	m.Step(m.now+wait, ev, &fx)
	for _, e := range fx.List {
		if e.Kind == Write && e.Line.Ev == history.Note && e.Line.Target == broker {
			notes += e.Line.What
		}
	}
	return notes
}

func TestSlowShutdownIsAFailureUnlessItIsAnotherSystemsLast(t *testing.T) {
	for _, c := range []struct {
		kind string
		last bool
		want string
	}{
		{"kafka", true, history.NoteSlowStop},
		{"kafka", false, history.NoteAbsent},
		{"pestle", true, history.NoteAbsent},
	} {
		plan := planOf()
		plan.Target.Kind = c.kind
		m := booted(t, plan)
		p := m.process("broker-2")
		p.retired = c.last
		p.expect(InOrder, m.activeTime())
		if got := notesAfter(m, stopWithin, Event{}, p.Name); got != c.want || p.by != Killed {
			t.Errorf("%+v: the note is %q, and the broker is killed: %v", c, got, p.by == Killed)
		}
	}
}

func TestOverdueBrokerIsLeftOutAfterOneMoreWait(t *testing.T) {
	m := booted(t, planOf())
	notesAfter(m, 0, Event{Kind: Exited, Process: "broker-2", End: Crashed}, "")
	if got := notesAfter(m, maxRestart, Event{}, "broker-2"); got != history.NoteRestarted {
		t.Fatalf("the note is %q, want a restart", got)
	}
	notesAfter(m, 0, Event{Kind: Overdue, Process: "broker-2"}, "broker-2")
	if got := notesAfter(m, lateWithin-1, Event{}, "broker-2"); got != "" {
		t.Fatalf("the note is %q before the wait is over", got)
	}
	if got := notesAfter(m, 1, Event{}, "broker-2"); got != history.NoteAbsent || !m.process("broker-2").retired {
		t.Errorf("the note is %q, and the run still waits: %v", got, !m.process("broker-2").retired)
	}
}
