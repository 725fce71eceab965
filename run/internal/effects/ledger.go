// Package effects observes an application under test from outside. It turns listings of the
// application's store, messages of its output topic and lines of its logs into history notes,
// and decides when no further effect is to be expected. It checks no properties.
//
//	ledger := effects.NewLedger(recovery, lease, note)
//	ledger.Acked("producer-1-1")
//	ledger.Listed(output)           // notes the new effects
//	if ledger.Settled(now, backlog) { … }
package effects

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/workload"
)

// quotedBytes is the length up to which a note quotes an effect or a log line.
const quotedBytes = 200

// Ledger counts the effects of each input. It is not safe for concurrent use.
type Ledger struct {
	recovery, lease time.Duration
	note            func(history.Event)

	copies    map[effect]int
	positions map[placed]bool
	missing   map[string]bool // the acked inputs without an effect

	changed    bool // an effect was found since the last call of Settled
	backlog    Backlog
	steadyFrom time.Time // since when the effects and the backlog have not changed
	steady     int       // number of calls of Settled since then
}

// effect identifies the effects of one input or, with an empty id, the effects with one text.
type effect struct{ id, text string }

// placed is an effect at a position of the output topic.
type placed struct {
	effect
	position string
}

// Backlog is the number of messages that the brokers hold for the application, and for the
// reader of its output.
type Backlog struct {
	Messages int64
	Known    bool
}

// NewLedger returns an empty Ledger, which passes its history events to note. recovery is the
// time that the application may take for an effect, and lease the time after which the broker
// repeats a delivery.
func NewLedger(recovery, lease time.Duration, note func(history.Event)) *Ledger {
	return &Ledger{recovery: recovery, lease: lease, note: note, copies: map[effect]int{}, positions: map[placed]bool{}, missing: map[string]bool{}}
}

func effectIn(text []byte) effect {
	if id, found := workload.FindID(text); found {
		return effect{id: id.String()}
	}
	return effect{text: quote(text)}
}

func quote(text []byte) string {
	return strings.ToValidUTF8(string(bytes.TrimSpace(text[:min(len(text), quotedBytes)])), "?")
}

// Acked records that the broker has acknowledged an input.
func (l *Ledger) Acked(id string) {
	if l.copies[effect{id: id}] == 0 {
		l.missing[id] = true
	}
}

func (l *Ledger) found(e effect, d workload.Delivery) {
	l.copies[e]++
	l.changed = true
	delete(l.missing, e.id)
	l.note(history.Event{What: history.NoteEffect, ID: e.id, Text: e.text, Pos: d.Position, Attempts: d.Attempts, Target: d.Target})
}

// Listed records the effects in a complete listing of the store that earlier listings did not
// have. If it is the last listing, Listed also records those that have disappeared.
func (l *Ledger) Listed(output []byte, last bool) {
	listed := make(map[effect]int, len(l.copies))
	for line := range bytes.Lines(output) {
		if e := effectIn(line); e != (effect{}) {
			if listed[e]++; listed[e] > l.copies[e] {
				l.found(e, workload.Delivery{})
			}
		}
	}
	if !last {
		return
	}
	for _, e := range slices.SortedFunc(maps.Keys(l.copies), func(a, b effect) int { return strings.Compare(a.id, b.id) }) {
		for ; e.id != "" && l.copies[e] > listed[e]; l.copies[e]-- {
			l.note(history.Event{What: history.NoteEffectGone, ID: e.id})
		}
	}
}

// Delivered records a message of the output topic, unless it may be a redelivery. positioned
// says whether the broker gave the message its position. If the publisher did, equal positions
// prove nothing, and only the number of attempts shows a redelivery.
func (l *Ledger) Delivered(topic string, d workload.Delivery, positioned bool) {
	e := effectIn(d.Body)
	if m, _, _ := workload.Decode(topic, "", d.Body); m.ID != (workload.ID{}) { // an adapter may wrap the message in an envelope
		e = effect{id: m.ID.String()}
	} else if other := effectIn([]byte(d.Position)); e.id == "" && other.id != "" && !positioned { // or take its first line for the position
		e = other
	}
	if !positioned {
		if l.copies[e] == 0 || d.Attempts <= 1 {
			l.found(e, workload.Delivery{Attempts: d.Attempts})
		}
	} else if at := (placed{e, d.Position}); !l.positions[at] {
		l.positions[at] = true
		l.found(e, d)
	}
}

// Settled reports whether the application has finished its work. Call it after the drain, each
// time that the backlog and then the effects have been read.
func (l *Ledger) Settled(now time.Time, b Backlog) bool {
	const polls = 2 // a message may be in transit during one poll
	if l.steady++; l.changed || b != l.backlog || l.steadyFrom.IsZero() {
		l.changed, l.backlog, l.steadyFrom, l.steady = false, b, now, 0
	}
	switch idle := now.Sub(l.steadyFrom); {
	case l.steady < polls || b.Messages > 0:
		return false
	case !b.Known: // a redelivery may still repeat an effect
		return len(l.missing) == 0 && idle >= l.lease+l.recovery
	default: // the application may acknowledge a message before its effect shows
		return len(l.missing) == 0 || idle >= l.recovery
	}
}
