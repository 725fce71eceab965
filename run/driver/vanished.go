package driver

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/systems"
)

const (
	inventoryTimeout = 5 * time.Second // of one question to one broker

	// After Create, an object is looked for this often until a broker shows it.
	sightingTries, sightingPause = 20, 250 * time.Millisecond

	// An object has vanished when all brokers say so in this many rounds.
	absenceRounds, absencePause = 3, time.Second

	// tickEvery keeps the history going while the brokers are asked. The checker takes a
	// gap of a second for a machine that stood still.
	tickEvery = 200 * time.Millisecond

	// The report quotes so many lines of each broker's log, each cut to so many bytes.
	maxQuotedLines, maxQuotedBytes = 3, 400
)

// sight records a topic ("") or channel as existing once a broker shows it. Only what was seen
// can vanish: a broker of target.running may have had an object of that name before the run.
func (l *live) sight(inventory systems.Inventory, nodes []systems.Node, channel string) {
	for try := range sightingTries {
		evidence, err := l.missing(inventory, nodes[try%len(nodes)], channel)
		if err == nil && evidence == "" {
			l.later(func() {
				if l.sighted == nil {
					l.markLogs(nodes)
				}
				if at, known := slices.BinarySearch(l.sighted, channel); !known {
					l.sighted = slices.Insert(l.sighted, at, channel)
				}
			})
			return
		}
		if errors.Is(err, errors.ErrUnsupported) || !l.sleep(sightingPause) {
			return
		}
	}
}

// markLogs remembers where the brokers' logs end. What they logged before the topic existed,
// such as an empty data directory at the first start, does not explain its loss.
func (l *live) markLogs(nodes []systems.Node) {
	l.logMarks = map[string]int64{}
	for _, n := range nodes {
		if info, err := os.Stat(l.logOf(n)); err == nil {
			l.logMarks[n.Name] = info.Size()
		}
	}
}

func (l *live) logOf(n systems.Node) string { return filepath.Join(l.Dir, "logs", n.Name+".log") }

// noteVanished notes, after the drain, the topic or the channels that no longer exist, and
// before that the log lines which may explain it. The run's machine waits meanwhile.
func (l *live) noteVanished() {
	inventory, ok := l.system.(systems.Inventory)
	if !ok {
		return
	}
	nodes, found := l.members(""), make(chan []history.Event)
	go func() { found <- l.vanished(inventory, nodes) }()
	for {
		select {
		case notes := <-found:
			for _, e := range notes {
				l.check(l.diary.note(e))
			}
			return
		case <-time.After(tickEvery):
			l.check(l.diary.note(history.Event{Ev: history.Note, What: history.NoteTick}))
		}
	}
}

// vanished returns the notes of noteVanished.
func (l *live) vanished(inventory systems.Inventory, nodes []systems.Node) (notes []history.Event) {
	topic := l.Plan.Workload.Topic
	for _, channel := range l.sighted { // the topic is first
		if evidence := l.confirmAbsence(inventory, nodes, channel); evidence != "" {
			notes = append(notes, history.Event{Ev: history.Note, What: history.NoteVanished, Topic: topic, Channel: channel, Text: evidence})
			if channel == "" {
				break // its channels went with it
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
			continue // a broker of target.running logs elsewhere
		}
		sinceMark := io.NewSectionReader(log, l.logMarks[n.Name], math.MaxInt64)
		for _, line := range matchingLines(sinceMark, inventory.LossKeywords()) {
			quotes = append(quotes, history.Event{Ev: history.Note, What: history.NoteLogged, Target: n.Name, Topic: topic, Text: line})
		}
		log.Close()
	}
	return append(quotes, notes...)
}

// confirmAbsence returns the evidence that a topic ("") or channel is gone, or "" unless that
// is certain. One broker that has it, cannot tell or does not answer is enough for doubt: it
// may hold the only copy, and the others may lag.
func (l *live) confirmAbsence(inventory systems.Inventory, nodes []systems.Node, channel string) (evidence string) {
	for round := range absenceRounds {
		if round > 0 && !l.sleep(absencePause) {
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

func (l *live) missing(inventory systems.Inventory, n systems.Node, channel string) (evidence string, err error) {
	ctx, cancel := context.WithTimeout(l.ctx, inventoryTimeout)
	defer cancel()
	return inventory.Missing(ctx, n, l.Plan.Workload.Topic, channel)
}

// sleep waits, and reports whether the run still goes on.
func (l *live) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.ctx.Done():
		return false
	}
}

// matchingLines returns the latest line of a log for each keyword that occurs, in the log's
// order. If there are too many, the keywords that come first win.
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
		line := string(start)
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
