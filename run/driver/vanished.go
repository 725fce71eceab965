package driver

import (
	"bufio"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/wait"
	"pestle/systems"
)

const (
	inventoryTimeout = 5 * time.Second // timeout of one request to one broker

	// After a topic or channel is created, the brokers are polled up to sightingTries times
	// until one of them lists it.
	sightingTries, sightingPause = 20, 250 * time.Millisecond

	// A topic or channel counts as lost if all brokers report it missing in absenceRounds
	// consecutive polls.
	absenceRounds, absencePause = 3, time.Second

	// tickEvery is the interval at which heartbeat lines are written to the history while
	// the brokers are polled. The checker would mistake a one-second gap in the history for
	// a stalled machine.
	tickEvery = 200 * time.Millisecond

	// Limits on the log lines that the report quotes: lines per broker, and bytes per line.
	maxQuotedLines, maxQuotedBytes = 3, 400
)

// confirmExists waits until a broker lists the channel, or the topic if channel is "". Only
// what was confirmed this way can later be reported as lost.
func (l *runner) confirmExists(inventory systems.Inventory, nodes []systems.Node, channel string) {
	for try := range sightingTries {
		evidence, err := l.missing(inventory, nodes[try%len(nodes)], channel)
		if err == nil && evidence == "" {
			l.post(func() {
				if l.sighted == nil {
					l.markLogs(nodes)
				}
				if at, known := slices.BinarySearch(l.sighted, channel); !known {
					l.sighted = slices.Insert(l.sighted, at, channel)
				}
			})
			return
		}
		if errors.Is(err, errors.ErrUnsupported) || !wait.Sleep(l.ctx, sightingPause) {
			return
		}
	}
}

// markLogs records the current size of each broker's log file, so that only later lines are
// quoted if the topic disappears. Earlier lines, such as a warning about an empty data
// directory, cannot explain that loss.
func (l *runner) markLogs(nodes []systems.Node) {
	l.logMarks = map[string]int64{}
	for _, n := range nodes {
		if info, err := os.Stat(l.logOf(n)); err == nil {
			l.logMarks[n.Name] = info.Size()
		}
	}
}

func (l *runner) logOf(n systems.Node) string { return rundir.Log(l.Dir, n.Name) }

// noteVanished records, after the drain, the topic or channels that no longer exist,
// preceded by the log lines that may explain the loss. It blocks the run.
func (l *runner) noteVanished() {
	inventory, ok := l.system.(systems.Inventory)
	if !ok {
		return
	}
	var notes []history.Event
	nodes := l.members("")
	l.whileTicking(func() { notes = l.vanished(inventory, nodes) })
	for _, e := range notes {
		l.check(l.history.note(e))
	}
}

// whileTicking runs work in the background, and writes heartbeats to the history until it
// returns.
func (l *runner) whileTicking(work func()) {
	done := make(chan struct{})
	go func() { defer close(done); work() }()
	for {
		l.reportProgress()
		select {
		case <-done:
			return
		case <-wait.After(tickEvery):
			l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteTick}))
		}
	}
}

// vanished returns a note for each topic or channel that no longer exists, preceded by
// notes quoting the relevant log lines.
func (l *runner) vanished(inventory systems.Inventory, nodes []systems.Node) (notes []history.Event) {
	topic := l.Plan.Workload.Topic
	for _, channel := range l.sighted { // the topic ("") sorts first
		if evidence := l.confirmAbsence(inventory, nodes, channel); evidence != "" {
			notes = append(notes, history.Event{Ev: history.Note, What: history.NoteVanished, Topic: topic, Channel: channel, Text: evidence})
			if channel == "" {
				break // the topic's channels vanished with it
			}
		}
	}
	if len(notes) == 0 {
		return nil
	}
	var quotes []history.Event
	for _, n := range nodes {
		log, err := os.Open(l.logOf(n))
		if err != nil {
			continue // an external broker has no log in the run directory
		}
		sinceMark := io.NewSectionReader(log, l.logMarks[n.Name], math.MaxInt64)
		for _, line := range matchingLines(sinceMark, inventory.LossKeywords()) {
			quotes = append(quotes, history.Event{Ev: history.Note, What: history.NoteLogged, Target: n.Name, Topic: topic, Text: line})
		}
		log.Close()
	}
	return append(quotes, notes...)
}

// confirmAbsence returns the evidence that a topic ("") or channel is gone, or "" if that
// is not certain. Every broker must report it missing: a broker that has it, cannot tell or
// does not respond may hold the only copy while the others lag.
func (l *runner) confirmAbsence(inventory systems.Inventory, nodes []systems.Node, channel string) (evidence string) {
	for round := range absenceRounds {
		if round > 0 && !wait.Sleep(l.ctx, absencePause) {
			return ""
		}
		for _, n := range nodes {
			var err error
			if evidence, err = l.missing(inventory, n, channel); err != nil || evidence == "" {
				return ""
			}
		}
	}
	return evidence
}

func (l *runner) missing(inventory systems.Inventory, n systems.Node, channel string) (evidence string, err error) {
	ctx, cancel := wait.WithTimeout(l.ctx, inventoryTimeout)
	defer cancel()
	return inventory.Missing(ctx, n, l.Plan.Workload.Topic, channel)
}

// matchingLines returns, for each keyword, the last line of the log that contains it. The
// lines keep the log's order. If there are more than maxQuotedLines, those for the earlier
// keywords are kept.
func matchingLines(log io.Reader, keywords []string) (lines []string) {
	type match struct {
		number int
		line   string
	}
	latest := make([]match, len(keywords))
	reader := bufio.NewReader(log)
	for number := 1; ; number++ {
		start, long, err := reader.ReadLine()
		if err != nil {
			break
		}
		line := format.WithoutColors(string(start))
		for long && err == nil {
			_, long, err = reader.ReadLine()
		}
		lower := strings.ToLower(line)
		if i := slices.IndexFunc(keywords, func(k string) bool { return strings.Contains(lower, k) }); i >= 0 {
			latest[i] = match{number, line}
		}
	}
	latest = slices.DeleteFunc(latest, func(m match) bool { return m.number == 0 })
	latest = latest[:min(len(latest), maxQuotedLines)]
	slices.SortFunc(latest, func(a, b match) int { return a.number - b.number })
	for _, m := range latest {
		lines = append(lines, strings.ToValidUTF8(strings.TrimSpace(m.line[:min(len(m.line), maxQuotedBytes)]), ""))
	}
	return lines
}
