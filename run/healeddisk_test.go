package run

import (
	"strings"
	"testing"

	"pestle/faults"
	"pestle/history"
)

// startingOnFailingDisk returns a machine whose broker-2 is starting while its writes fail.
func startingOnFailingDisk(t *testing.T) (*Machine, *process) {
	plan := planOf()
	plan.Phases.Recovery, plan.Phases.Chaos, plan.Phases.Quiet = 3*second, 10*minute, nil
	m := booted(t, plan)
	p := m.process("broker-2")
	spec, _ := faults.Find(faults.DiskFull)
	m.actions = []*action{{fault: faults.Fault{Kind: faults.DiskFull, For: 10 * minute}, spec: spec, on: p, cut: never, exitedAt: never, affected: []link{{process: p.Name}}}}
	failStart(m, p)
	return m, p
}

// failStart lets p exit, waits for the next start, and returns the notes about p.
func failStart(m *Machine, p *process) string {
	notes := notesAfter(m, 0, Event{Kind: Exited, Process: p.Name, End: ByItself}, p.Name)
	return notes + notesAfter(m, maxRestart, Event{}, p.Name)
}

func TestOnlyStartsOnTheHealedDiskCountAsFailures(t *testing.T) {
	m, p := startingOnFailingDisk(t)
	p.failures = maxFailedStarts - 1
	m.actions = nil
	for n := range maxFailedStarts { // the first of these has begun on the failing disk
		if notes := failStart(m, p); strings.Contains(notes, history.NoteAbsent) {
			t.Fatalf("the broker is given up after %d starts on the healed disk", n)
		}
	}
	if notes := failStart(m, p); !strings.Contains(notes, history.NoteAbsent) {
		t.Errorf("the broker is never given up: %s", notes)
	}
}

func TestABrokerThatHangsAfterAFailingDiskGetsOneRestart(t *testing.T) {
	m, p := startingOnFailingDisk(t)
	m.actions = nil
	notesAfter(m, m.plan.Phases.Recovery, Event{}, p.Name)
	if !p.asked || p.by != Killed {
		t.Fatal("the broker is not killed after the recovery bound")
	}
	notesAfter(m, 0, Event{Kind: Exited, Process: p.Name, End: Killed}, p.Name)
	if notes := notesAfter(m, maxRestart, Event{}, p.Name); notes != history.NoteRestarted {
		t.Fatalf("the notes are %q, want a restart", notes)
	}
	if notes := notesAfter(m, readyWithin, Event{}, p.Name); notes != history.NoteAbsent {
		t.Errorf("the notes are %q after a second hang, want the broker given up", notes)
	}
}
