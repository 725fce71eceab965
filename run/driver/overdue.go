package driver

import (
	"time"

	"pestle/run"
)

const (
	overdueEvery = time.Second // interval at which Options.Overdue is asked about the starting brokers
	// overdueGrace is how much longer a run waits for a broker that has missed its deadline. It
	// tells a slow start from one that never ends.
	overdueGrace = 20 * time.Second
)

// lateness tracks the starting brokers that have missed their deadline.
type lateness struct {
	askedAt time.Time
	since   map[string]time.Time // when each of them was first found overdue
}

// giveUpOverdue tells the state machine to stop waiting for the brokers that have been overdue
// for overdueGrace. The run has failed by then, and its own timeout takes minutes.
func (l *runner) giveUpOverdue(now time.Time) {
	if l.Overdue == nil || now.Sub(l.late.askedAt) < overdueEvery {
		return
	}
	if l.Broken != nil && l.Broken() {
		l.enqueue(run.Event{Kind: run.Broken})
	}
	before := l.late.since
	l.late = lateness{askedAt: now, since: map[string]time.Time{}}
	for _, n := range l.nodes {
		if l.probing[n.Name] == nil || !l.Overdue(n.Name) {
			continue
		}
		since, known := before[n.Name]
		if !known {
			since = now
		}
		if l.late.since[n.Name] = since; now.Sub(since) >= overdueGrace {
			l.enqueue(run.Event{Kind: run.Overdue, Process: n.Name})
		}
	}
}
