package driver

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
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
	since   map[string]time.Time // when each of them was first found overdue, or last seen to catch up
	stored  map[string]int64     // the most bytes that each of them has been seen to store
}

// giveUpOverdue tells the state machine to stop waiting for the brokers that have been overdue
// for overdueGrace. The run has failed by then, and its own timeout takes minutes. A broker whose
// data still grows is catching up, and gets all of that time.
func (l *runner) giveUpOverdue(now time.Time) {
	if l.Overdue == nil || now.Sub(l.late.askedAt) < overdueEvery {
		return
	}
	if l.Broken != nil && l.Broken() {
		l.enqueue(run.Event{Kind: run.Broken})
	}
	before := l.late
	l.late = lateness{askedAt: now, since: map[string]time.Time{}, stored: map[string]int64{}}
	for _, n := range l.nodes {
		if l.probing[n.Name] == nil || !l.Overdue(n.Name) {
			continue
		}
		since, known := before.since[n.Name]
		l.late.stored[n.Name] = max(before.stored[n.Name], l.storedBytes(n))
		if !known || l.late.stored[n.Name] > before.stored[n.Name] {
			since = now
		}
		if l.late.since[n.Name] = since; now.Sub(since) >= overdueGrace {
			l.enqueue(run.Event{Kind: run.Overdue, Process: n.Name})
		}
	}
}

// storedBytes returns the size of a broker's data, as far as the harness can see it.
func (l *runner) storedBytes(n systems.Node) (size int64) {
	if len(l.activeFaults) > 0 { // a disk fault could block the reading
		return 0
	}
	ctx, cancel := wait.WithTimeout(l.ctx, overdueEvery)
	defer cancel()
	dir := fmt.Sprintf("/proc/%d/root%s", l.Host.Pid(ctx, n.Name), l.dataDir(n)) // it may be a mount that only the broker sees
	if _, err := os.Stat(dir); err != nil {
		dir = l.dataDir(n)
	}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, entry fs.DirEntry, err error) error { // files come and go
		if err == nil && entry.Type().IsRegular() {
			if info, err := entry.Info(); err == nil {
				size += info.Size()
			}
		}
		return ctx.Err()
	})
	return size
}

// describeAbsence completes the text of a history.NoteAbsent. It says whether a broker that is not
// ready responds, because that tells a refusal to serve from a hang.
func (l *runner) describeAbsence(e history.Event) string {
	if n := l.node(e.Target); n.Name != "" && l.probing[n.Name] != nil {
		ctx, cancel := wait.WithTimeout(l.ctx, findWithin)
		defer cancel()
		if wait.Port(n.TCP)(ctx) == nil && !strings.HasPrefix(l.system.Version(ctx, n), "unknown") {
			e.Text = history.AbsentButResponds + e.Text
		}
	}
	words, _ := l.Host.LastWords(e.Target)
	return e.Text + "; its log ends: " + words
}
