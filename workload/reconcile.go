package workload

import (
	"fmt"
	"slices"

	"pestle/history"
)

// Contradiction is the error for a state file that disagrees with the history of the same
// process, which indicates a bug in the harness. Line numbers start at 1; 0 means that the
// file has no matching line.
type Contradiction struct {
	StateLine   int
	HistoryLine int
	Text        string
}

// Error returns both line numbers and a description of the mismatch.
func (c *Contradiction) Error() string {
	return fmt.Sprintf("state line %d and history line %d: %s", c.StateLine, c.HistoryLine, c.Text)
}

// MissingFromProducer rebuilds the history events that a killed producer recorded only in
// its state file. The history writer timestamps them, so they appear later than they really
// happened. A *Contradiction error indicates a bug in the harness.
func MissingFromProducer(cfg ProducerConfig, state []ProducerLine, events []history.Event) ([]history.Event, error) {
	tries := make(map[ID]int)
	rebuild := func(l ProducerLine) history.Event {
		if l.Ack {
			return history.Event{Ev: history.Ack, ID: l.ID.String(), Try: tries[l.ID], Topic: cfg.Topic}
		}
		tries[l.ID]++
		m := cfg.message(l.ID)
		return history.Event{Ev: history.Attempt, ID: l.ID.String(), Try: tries[l.ID], Topic: cfg.Topic,
			Size: len(m.Payload), Sum: m.Sum().String()}
	}
	acked := make(map[string]bool)
	lacking, err := missing(state, events, rebuild,
		func(e history.Event) bool {
			first := e.Ev == history.Ack && !acked[e.ID] // the state file records only the first ack of a message
			acked[e.ID] = acked[e.ID] || first
			return first || e.Ev == history.Attempt
		},
		func(want, have history.Event) bool {
			return want.Ev == have.Ev && want.ID == have.ID && (want.Ev == history.Ack || want.Try == have.Try)
		})
	for i := range lacking {
		if e := &lacking[i]; e.Ev == history.Ack {
			e.Try = lastUnanswered(events, e.ID, e.Try)
		}
	}
	return lacking, err
}

// lastUnanswered returns the latest attempt to send a message that did not definitely fail.
// The state file does not say which attempt was acked, so a restored ack is attributed to
// this one.
func lastUnanswered(events []history.Event, id string, tries int) int {
	for try := tries; try > 1; try-- {
		if !slices.ContainsFunc(events, func(e history.Event) bool { return e.ID == id && e.Try == try && e.Ev == history.Fail }) {
			return try
		}
	}
	return 1
}

// MissingFromConsumer is like MissingFromProducer, for a consumer. A rebuilt event has the
// message's ID and position, but not its attempt count, size or checksum.
func MissingFromConsumer(cfg ConsumerConfig, state []ConsumerLine, events []history.Event) ([]history.Event, error) {
	rebuild := func(l ConsumerLine) history.Event {
		return history.Event{Ev: history.Consume, ID: l.ID.String(), Topic: cfg.Topic, Channel: cfg.Channel,
			Consumer: cfg.Name, Pos: l.Position}
	}
	return missing(state, events, rebuild,
		func(e history.Event) bool { return e.Ev == history.Consume },
		func(want, have history.Event) bool { return want.ID == have.ID && want.Pos == have.Pos })
}

// missing pairs a client's history events with the lines of its state file, in order. Every
// event must have a line. It returns events rebuilt from the lines that are left over.
func missing[Line any](state []Line, events []history.Event, rebuild func(Line) history.Event,
	recorded func(history.Event) bool, same func(want, have history.Event) bool) ([]history.Event, error) {
	next := 0
	for i, have := range events {
		if !recorded(have) {
			continue
		}
		if next == len(state) {
			return nil, &Contradiction{HistoryLine: i + 1,
				Text: fmt.Sprintf("%s of %s is missing from the state file, which is always written before the history", have.Ev, have.ID)}
		}
		want := rebuild(state[next])
		next++
		if !same(want, have) {
			return nil, &Contradiction{StateLine: next, HistoryLine: i + 1,
				Text: fmt.Sprintf("the state file has %s, but the history has %s", describe(want), describe(have))}
		}
	}
	var lacking []history.Event
	for _, line := range state[next:] {
		e := rebuild(line)
		e.Text = "rebuilt from the state file"
		lacking = append(lacking, e, history.Event{Ev: history.Note, What: history.NoteReplayed, ID: e.ID})
	}
	return lacking, nil
}

func describe(e history.Event) string {
	if e.Ev == history.Consume {
		return fmt.Sprintf("%s of %s at %s", e.Ev, e.ID, e.Pos)
	}
	return fmt.Sprintf("%s of %s, try %d", e.Ev, e.ID, e.Try)
}

// Incarnations returns how many times a process has started, according to its own history.
func Incarnations(events []history.Event) int {
	n := 0
	for _, e := range events {
		if e.Ev == history.Note && e.What == history.NoteStarted {
			n++
		}
	}
	return n
}
