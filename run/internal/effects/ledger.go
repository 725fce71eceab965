// Package effects observes an application under test from outside. It turns listings of the
// application's store, messages of its output topic and lines of its logs into history notes,
// and decides when no further effect is to be expected. It checks no properties.
//
//	ledger := effects.NewLedger(plan, record, note)
//	ledger.Listed(now, output, false)        // notes the new effects
//	if ledger.Settled(now, backlog) { … }
package effects

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"pestle/internal/appnote"
	"pestle/run/internal/inputs"
	"pestle/scenarios"
	"pestle/workload"
)

// quotedBytes is the length up to which a note quotes an effect or a log line.
const quotedBytes = 200

// Ledger counts the effects of each input. It is not safe for concurrent use.
type Ledger struct {
	input        workload.Input
	recovery     time.Duration // time that the application may take for an effect
	lease        time.Duration // time after which the broker repeats a delivery
	drain        time.Duration // time for which a missing effect is awaited
	watch        time.Duration // time for which a late repeat is awaited
	repeatsCount bool
	callsOnly    bool // the records are outgoing calls, which need not belong to an input
	note         func(appnote.Note)

	effects    int    // the number of effects found
	first      string // see First
	copies     map[effect]int
	absentFrom map[effect]time.Time // since when the listings have had fewer copies than before
	positions  map[placed]bool
	inputs     *inputs.Record // the run's, which the Ledger only reads

	repeatsHidden bool // a record of the listing has gained an input

	returned map[string]string // the input of each id that the service has returned; nil if the plan has no such ids
	searched []string          // those of the ids that count anywhere in a record

	changed    bool // an effect was found since the last call of Settled
	backlog    Backlog
	drainFrom  time.Time // when Settled was first called
	steadyFrom time.Time // since when the effects and the backlog have not changed
	steady     int       // number of calls of Settled since then

	// These fields concern the wait after the malformed inputs.
	malformed     int64 // number of those that a broker may hold
	earlier       int64 // the backlog before them
	repeatsWaited bool  // the late repeats that count have had their full wait
	givenUp       bool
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

// NewLedger returns an empty Ledger for a plan with an application. It passes its notes to the
// given function.
func NewLedger(plan scenarios.Plan, record *inputs.Record, note func(appnote.Note)) *Ledger {
	a := plan.Workload.Application
	l := &Ledger{
		input: a.Input, repeatsCount: plan.RepeatsCount(), callsOnly: a.Calls != "", note: note,
		recovery: time.Duration(plan.Phases.Recovery), lease: time.Duration(plan.Workload.MsgTimeout), drain: time.Duration(plan.Phases.DrainWithin),
		copies: map[effect]int{}, positions: map[placed]bool{}, inputs: record, absentFrom: map[effect]time.Time{},
	}
	if a.ReturnsID() {
		l.returned = map[string]string{}
	}
	if a.Builtin == "" { // Pestle's own program has no timers
		l.watch = l.recovery
	}
	return l
}

// effectsIn returns one effect for each input that a record names, however often it does: an id
// can be both a record's key and one of its fields.
func (l *Ledger) effectsIn(record []byte) (list []effect) {
	if l.returned != nil {
		return l.returnedIn(record)
	}
	for _, id := range distinctIDs(l.input, record) {
		list = append(list, effect{id: id.String()})
	}
	if text := quote(record); list == nil && text != "" {
		return []effect{{text: text}}
	}
	return list
}

func distinctIDs(in workload.Input, text []byte) []workload.ID {
	seen := map[workload.ID]bool{}
	return slices.DeleteFunc(in.FindIDs(text), func(id workload.ID) bool {
		again := seen[id]
		seen[id] = true
		return again
	})
}

func quote(text []byte) string {
	return strings.ToValidUTF8(string(bytes.TrimSpace(text[:min(len(text), quotedBytes)])), "?")
}

func (l *Ledger) found(e effect, d workload.Delivery) {
	l.effects++
	l.first = cmp.Or(l.first, e.id)
	l.copies[e]++
	l.changed = true
	l.note(appnote.Effect{Input: e.id, Text: e.text, Broker: d.Target, Position: d.Position, Deliveries: d.Attempts})
}

// Effects returns the number of effects that have been found.
func (l *Ledger) Effects() int { return l.effects }

// Listed records the effects in a complete listing of the store that earlier listings did not
// have. If it is the last listing, Listed also records those that have disappeared.
func (l *Ledger) Listed(now time.Time, output []byte, last bool) {
	listed := make(map[effect]int, len(l.copies))
	for line := range bytes.Lines(output) {
		inLine := l.effectsIn(line)
		l.noteGrowingRecord(inLine, listed)
		for _, e := range inLine {
			if l.callsOnly && e.id == "" {
				continue
			}
			if listed[e]++; listed[e] > l.copies[e] {
				l.found(e, workload.Delivery{})
			}
		}
	}
	for e, copies := range l.copies {
		if listed[e] >= copies {
			delete(l.absentFrom, e)
		} else if l.absentFrom[e].IsZero() {
			l.absentFrom[e] = now
		}
	}
	if !last {
		return
	}
	for _, e := range slices.SortedFunc(maps.Keys(l.copies), func(a, b effect) int { return strings.Compare(a.id, b.id) }) {
		for ; e.id != "" && l.copies[e] > listed[e]; l.copies[e]-- {
			l.note(appnote.EffectGone{Input: e.id, MissingFor: int64(now.Sub(l.absentFrom[e]))})
		}
	}
}

// noteGrowingRecord notes once that a record has gained an input, as an array of all effects does. An id
// counts once in a record, so such a listing cannot show a repeat. listed counts the earlier records.
func (l *Ledger) noteGrowingRecord(record []effect, listed map[effect]int) {
	if l.repeatsHidden || len(record) < 2 {
		return
	}
	isOld := func(e effect) bool { return listed[e] < l.copies[e] }
	isNew := func(e effect) bool { return l.copies[e] == 0 }
	if slices.ContainsFunc(record, isOld) && slices.ContainsFunc(record, isNew) {
		l.repeatsHidden = true
		l.note(appnote.Caveat{
			Kind: appnote.RepeatsHidden,
			Text: "One line of the effects keeps gaining inputs, so it cannot show a repeat. Make application.effects.command print one effect on each line.",
		})
	}
}

// Delivered records a message of the output topic, unless it may be a redelivery. positioned
// says whether the broker gave the message its position. If the publisher did, equal positions
// prove nothing, and only the number of attempts shows a redelivery.
func (l *Ledger) Delivered(topic string, d workload.Delivery, positioned bool) {
	for _, e := range l.effectsOf(topic, d, positioned) {
		if !positioned {
			if l.copies[e] == 0 || d.Attempts <= 1 {
				l.found(e, workload.Delivery{Attempts: d.Attempts})
			}
		} else if at := (placed{e, d.Position}); !l.positions[at] {
			l.positions[at] = true
			l.found(e, d)
		}
	}
}

// effectsOf returns the effects in a message of the output topic.
func (l *Ledger) effectsOf(topic string, d workload.Delivery, positioned bool) []effect {
	list := l.effectsIn(d.Body)
	if m, _, _ := workload.Decode(topic, "", d.Body); m.ID != (workload.ID{}) && !slices.Contains(list, effect{id: m.ID.String()}) {
		return []effect{{id: m.ID.String()}} // an adapter may wrap the message in an envelope
	}
	if len(list) == 0 {
		list = []effect{{}}
	}
	if other := l.effectsIn([]byte(d.Position)); !positioned && list[0].id == "" && len(other) > 0 && other[0].id != "" {
		return other // or take its first line for the position
	}
	return list
}

// Settled reports whether no further effect is to be awaited. Call it after the last input, each
// time that the backlog and then the effects have been read.
//
// An empty backlog never ends the wait for a missing effect, because the input may be in a retry
// queue, an outbox or a later stage.
func (l *Ledger) Settled(now time.Time, b Backlog) bool {
	const polls = 2 // a message may be in transit during one poll
	if l.drainFrom.IsZero() {
		l.drainFrom, l.changed = now, true
	}
	if l.steady++; l.changed || b.Known && b != l.backlog {
		l.changed, l.backlog, l.steadyFrom, l.steady = false, b, now, 0
	}
	switch idle := l.SteadyFor(now); {
	case l.steady < polls:
		return false
	case l.givenUp:
		return idle >= l.recovery
	case l.awaitsEffects(), l.awaitsRepeats() && l.backlog.Messages > 0:
		return now.Sub(l.drainFrom) >= l.drain && idle >= l.recovery
	case l.awaitsRepeats() && !l.backlog.Known: // a redelivery may still repeat an effect
		return idle >= l.lease+l.recovery
	case l.Misses(): // an input counts as lost only if the application is idle
		return idle >= l.recovery
	case !l.repeatsCount:
		return true
	default:
		return idle >= l.watch
	}
}

// MayChange reports whether a long lease or a slow retry could still add an effect that matters,
// although the effects have settled. A further repeat does not matter once the run has failed.
func (l *Ledger) MayChange(failed bool) bool {
	mayRepeat := l.awaitsRepeats() && (l.backlog.Messages > 0 || !l.backlog.Known)
	return !l.givenUp && (l.awaitsEffects() || mayRepeat && !failed)
}

// OnlyWatches reports whether no effect is awaited, but the application must yet be idle for the recovery time.
func (l *Ledger) OnlyWatches() bool {
	return l.givenUp || !l.awaitsEffects() && (l.repeatsCount || l.Misses())
}

func (l *Ledger) awaitsRepeats() bool { return l.repeatsCount && !l.repeatsWaited }

// Resume says that the effects have settled, and that malformed inputs follow.
// repeatsCount says whether those inputs must not cause a repeat.
func (l *Ledger) Resume(repeatsCount bool) {
	l.repeatsWaited = !repeatsCount
	l.earlier = l.backlog.Messages
	l.drainFrom = time.Time{}
}

// SentMalformed records that a broker may hold one more malformed input.
func (l *Ledger) SentMalformed() { l.malformed++ }

// WithoutMalformed returns a backlog without the malformed inputs, which a service may leave in its queue.
func (l *Ledger) WithoutMalformed(b Backlog) Backlog {
	b.Messages = max(b.Messages-l.malformed, min(b.Messages, l.earlier))
	return b
}

// GiveUp says that no missing effect is to be awaited any longer.
func (l *Ledger) GiveUp() { l.givenUp = true }

// ListedAsDead notes which missing inputs have become dead letters, and which no longer are.
func (l *Ledger) ListedAsDead(ids []string) {
	for _, in := range l.inputs.Missing() {
		if listed := slices.Contains(ids, in.ID); listed != in.Dead {
			l.note(appnote.DeadLetter{Input: in.ID, Left: !listed})
		}
	}
}

// Awaits reports whether an input has had no effect yet. It reports false for "".
func (l *Ledger) Awaits(id string) bool { return id != "" && l.copies[effect{id: id}] == 0 }

// SteadyFor returns for how long Settled has seen no change of the effects or the backlog.
func (l *Ledger) SteadyFor(now time.Time) time.Duration {
	if l.changed || l.steadyFrom.IsZero() {
		return 0
	}
	return now.Sub(l.steadyFrom)
}

// Misses reports whether an acked input has had no effect.
func (l *Ledger) Misses() bool { return len(l.inputs.Missing()) > 0 }

func (l *Ledger) awaitsEffects() bool { return len(l.inputs.Awaited()) > 0 }

// MissingIn returns the inputs without an effect that a text names.
func (l *Ledger) MissingIn(text []byte) (ids []string) {
	for line := range bytes.Lines(text) {
		for _, e := range l.returnedIn(line) {
			if l.Awaits(e.id) && !slices.Contains(ids, e.id) {
				ids = append(ids, e.id)
			}
		}
	}
	for _, id := range distinctIDs(l.input, text) {
		if l.Awaits(id.String()) && !slices.Contains(ids, id.String()) {
			ids = append(ids, id.String())
		}
	}
	return ids
}

// First returns the first input that had an effect, or "".
func (l *Ledger) First() string { return l.first }

// SoughtIn is like MissingIn, but also returns First. A place that has that input is not only for failed work.
func (l *Ledger) SoughtIn(text []byte) []string {
	ids := l.MissingIn(text)
	if slices.Contains(l.effectsIn(text), effect{id: l.first}) {
		ids = append(ids, l.first)
	}
	return ids
}
