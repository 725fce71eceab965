package run

import (
	"testing"

	"pestle/history"
	"pestle/scenarios"
)

func TestKafkaInAProjectMayFailToStartSoonAfterAKill(t *testing.T) {
	for name, c := range map[string]struct {
		kind     string
		project  bool
		wasReady bool
		after    int64
		want     string
	}{
		"soon after the kill": {"kafka", true, false, 10 * second, history.NoteTakenDown},
		"after the session":   {"kafka", true, false, staleSession, history.NoteExited},
		"once it has started": {"kafka", true, true, 10 * second, history.NoteExited},
		"outside a project":   {"kafka", false, false, 10 * second, history.NoteExited},
		"another system":      {"nats", true, false, 10 * second, history.NoteExited},
	} {
		m := booted(t, planOf())
		m.plan.Target.Kind = c.kind
		if c.project {
			m.plan.Compose = &scenarios.Compose{}
		}
		p := m.process("broker-2")
		p.expect(Killed, m.activeTime())
		notesAfter(m, 0, Event{Kind: Exited, Process: p.Name, End: Killed}, "")
		notesAfter(m, maxRestart, Event{}, "")
		if c.wasReady {
			notesAfter(m, 0, Event{Kind: Ready, Process: p.Name}, "")
		}
		if got := notesAfter(m, c.after, Event{Kind: Exited, Process: p.Name, End: ByItself}, p.Name); got != c.want {
			t.Errorf("%s: the note is %q, want %q", name, got, c.want)
		}
	}
}
