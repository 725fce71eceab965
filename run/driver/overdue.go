package driver

import (
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

// This file tells the state machine what the checker is certain of, and collects the evidence of
// brokers that have not come back.

const (
	askEvery = time.Second // interval at which the checker is asked
	// downWithin is the time for each question to brokers that are down. The run is about to end.
	downWithin = 5 * time.Second
)

// lateness is what the driver knows about brokers that are late.
type lateness struct {
	askedAt time.Time
	wasDown bool // the latest answer of Options.Down

	responding      []string // the starting brokers that responded when they were last asked
	respondingUntil int64    // until then, that answer stands for further brokers that are given up
}

// askChecker picks up the violations that have become certain. The state machine learns of those that
// make it wait less.
func (l *runner) askChecker(now time.Time) {
	if l.Overdue == nil || now.Sub(l.late.askedAt) < askEvery {
		return
	}
	l.late.askedAt = now
	if l.Broken != nil && l.Broken() {
		l.enqueue(run.Event{Kind: run.Broken})
	}
	if l.Owes != nil && l.Owes() {
		l.enqueue(run.Event{Kind: run.Owed})
	}
	if l.Unserved != nil && l.Unserved() {
		l.enqueue(run.Event{Kind: run.Unserved})
	}
	for _, n := range l.nodes {
		if l.probing[n.Name] != nil && l.Overdue(n.Name) {
			l.enqueue(run.Event{Kind: run.Overdue, Process: n.Name})
		}
	}
	isDown := l.Down != nil && l.Down()
	if isDown {
		l.enqueue(run.Event{Kind: run.Down})
	} else if l.late.wasDown {
		l.enqueue(run.Event{Kind: run.NotDown})
	}
	l.late.wasDown = isDown
	l.pickUpCertain()
}

// describeAbsence completes the text of a history.NoteAbsent. It says whether a broker that is not
// ready responds, because that tells a refusal to serve from a hang.
func (l *runner) describeAbsence(e history.Event) string {
	if l.probing[e.Target] != nil && slices.Contains(l.respondingBrokers(), e.Target) {
		e.Text = history.AbsentButResponds + e.Text
	}
	words, _ := l.Host.LastWords(e.Target)
	return e.Text + "; its log ends: " + words
}

// respondingBrokers returns the starting brokers that respond. It asks all at once, because they may
// be given up together, and each that hangs takes the whole timeout.
func (l *runner) respondingBrokers() []string {
	if stream.Now() < l.late.respondingUntil {
		return l.late.responding
	}
	ctx, cancel := wait.WithTimeout(l.ctx, findWithin)
	defer cancel()
	names := make([]string, len(l.nodes))
	var all sync.WaitGroup
	for i, n := range l.nodes {
		if l.probing[n.Name] == nil {
			continue
		}
		all.Go(func() {
			if wait.Port(n.TCP)(ctx) == nil && !strings.HasPrefix(l.system.Version(ctx, n), "unknown") {
				names[i] = n.Name
			}
		})
	}
	all.Wait()
	l.late.responding, l.late.respondingUntil = names, stream.Now()+int64(2*inspectAbsentWithin)
	return names
}

// collectLastEvidence records why brokers that run do not serve: a topic or channel that is gone, and
// their own view. It blocks the run. A broker that was given up has been inspected then.
func (l *runner) collectLastEvidence() {
	if stream.Now() < l.inspections.absentUntil {
		return
	}
	if inventory, ok := l.system.(systems.Inventory); ok && l.allAnswer(inventory) {
		l.noteVanished()
	}
	ctx, cancel := wait.WithTimeout(l.ctx, downWithin)
	defer cancel()
	l.saveSnapshot(l.snapshot(ctx, l.cluster.Members(), l.inspection(false), "when the brokers had not served again"))
}

// allAnswer reports whether each broker says if it has the topic.
func (l *runner) allAnswer(inventory systems.Inventory) bool {
	return !slices.ContainsFunc(l.members(""), func(n systems.Node) bool {
		_, err := l.missing(inventory, n, "")
		return err != nil
	})
}
