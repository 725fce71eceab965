// Package effects observes an application under test from outside. It turns listings of the
// application's store, messages of its output topic and lines of its logs into history notes,
// and decides when no further effect is to be expected. It checks no properties.
//
//	ledger := effects.NewLedger(plan, record, note)
//	ledger.Listed(name, now, output, false)    // notes the new effects
//	if ledger.Settled(now, backlog) { … }
package effects

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/internal/inputs"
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
	note         func(appnote.Note)

	effects int                // the number of effects found
	first   string             // see First
	absent  int                // the count of the latest appnote.EffectsAbsent
	sources map[string]*source // by the name of the effect
	inputs  *inputs.Record     // the run's, which the Ledger only reads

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

// source is what has been found of one of the effects that each input must have.
type source struct {
	services.Effect
	copies     map[effect]int
	listed     map[effect]int       // what the latest listing had
	absentFrom map[effect]time.Time // since when the listings have had fewer copies than before
	positions  map[placed]bool

	mayRepeat     bool // only other effects are checked for repeats
	repeatsHidden bool // a record of the listing has gained an input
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
	Listed   int64 // the part of Messages that application.pending lists
	Known    bool
}

// NewLedger returns an empty Ledger for a plan with an application. It passes its notes to the
// given function.
func NewLedger(plan services.Plan, record *inputs.Record, note func(appnote.Note)) *Ledger {
	a := plan.Application
	l := &Ledger{
		input: a.Input, repeatsCount: plan.RepeatsCount(), note: note,
		recovery: time.Duration(plan.Phases.Recovery), lease: time.Duration(plan.Workload.MsgTimeout), drain: time.Duration(plan.Phases.DrainWithin),
		sources: map[string]*source{}, inputs: record,
	}
	for _, e := range plan.Effects() {
		l.sources[e.Name] = &source{
			Effect: e, mayRepeat: e.Guarantee == history.EffectsAtLeastOnce && a.Guarantee != e.Guarantee,
			copies: map[effect]int{}, absentFrom: map[effect]time.Time{}, positions: map[placed]bool{},
		}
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

func (l *Ledger) found(s *source, e effect, d workload.Delivery) {
	l.effects++
	s.copies[e]++
	if l.first == "" && !l.Awaits(e.id) {
		l.first = e.id
	}
	l.changed = true
	l.note(appnote.Effect{Name: s.Name, Input: e.id, Text: e.text, Broker: d.Target, Position: d.Position, Deliveries: d.Attempts})
}

// Effects returns the number of effects that have been found.
func (l *Ledger) Effects() int { return l.effects }

// Listed records what a complete listing of the effect with a name has, and earlier listings did
// not. If it is the last listing, Listed also records those that have disappeared.
func (l *Ledger) Listed(name string, now time.Time, output []byte, last bool) {
	s := l.sources[name]
	listed := make(map[effect]int, len(s.copies))
	for line := range bytes.Lines(output) {
		inLine := l.effectsIn(line)
		l.noteGrowingRecord(s, inLine, listed)
		for _, e := range inLine {
			if s.Calls != "" && e.id == "" { // an outgoing call need not belong to an input
				continue
			}
			listed[e]++
			if listed[e] > s.copies[e] {
				l.found(s, e, workload.Delivery{})
			}
		}
	}
	s.listed = listed
	s.trackAbsences(now)
	if last {
		l.noteGone(s, now, func(effect) bool { return true })
		return
	}
	l.noteAbsences()
}

// CommandKey returns the scenario key of an effect's command, as --set takes it.
func CommandKey(e services.Effect) string {
	if e.Name == "" {
		return "application.effects.command"
	}
	return "application.effects." + e.Name + ".command"
}

// noteGrowingRecord notes once that a record has gained an input, as an array of all effects does. An id
// counts once in a record, so such a listing cannot show a repeat. listed counts the earlier records.
func (l *Ledger) noteGrowingRecord(s *source, record []effect, listed map[effect]int) {
	if s.repeatsHidden || s.mayRepeat || len(record) < 2 {
		return
	}
	isOld := func(e effect) bool { return listed[e] < s.copies[e] }
	isNew := func(e effect) bool { return s.copies[e] == 0 }
	if slices.ContainsFunc(record, isOld) && slices.ContainsFunc(record, isNew) {
		s.repeatsHidden = true
		l.note(appnote.Caveat{
			Kind: appnote.RepeatsHidden,
			Text: "One line of the effects keeps gaining inputs, so it cannot show a repeat. Make " + CommandKey(s.Effect) + " print one effect on each line.",
		})
	}
}

// Delivered records a message in the topic of the effect with a name, unless it may be a redelivery. positioned
// says whether the broker gave the message its position. If the publisher did, equal positions
// prove nothing, and only the number of attempts shows a redelivery.
func (l *Ledger) Delivered(name string, d workload.Delivery, positioned bool) {
	s := l.sources[name]
	for _, e := range l.effectsOf(s.Output, d, positioned) {
		if !positioned {
			if s.copies[e] == 0 || d.Attempts <= 1 {
				l.found(s, e, workload.Delivery{Attempts: d.Attempts})
			}
		} else if at := (placed{e, d.Position}); !s.positions[at] {
			s.positions[at] = true
			l.found(s, e, d)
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
	l.earlier = l.backlog.Messages - l.backlog.Listed
	l.drainFrom = time.Time{}
}

// SentMalformed records that a broker may hold one more malformed input.
func (l *Ledger) SentMalformed() { l.malformed++ }

// WithoutMalformed returns a backlog without the malformed inputs, which a service may leave in its queue.
func (l *Ledger) WithoutMalformed(b Backlog) Backlog {
	held := b.Messages - b.Listed
	b.Messages = b.Listed + max(held-l.malformed, min(held, l.earlier))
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

// Awaits reports whether an input still lacks one of its effects. It reports false for "".
func (l *Ledger) Awaits(id string) bool {
	for _, s := range l.sources {
		if id != "" && s.copies[effect{id: id}] == 0 {
			return true
		}
	}
	return false
}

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

// InputsIn returns all inputs that a record names.
func (l *Ledger) InputsIn(record []byte) (ids []string) {
	for _, e := range l.effectsIn(record) {
		if e.id != "" {
			ids = append(ids, e.id)
		}
	}
	return ids
}

// First returns the first input that had all its effects, or "".
func (l *Ledger) First() string { return l.first }

// SoughtIn is like MissingIn, but also returns First. A place that has that input is not only for failed work.
func (l *Ledger) SoughtIn(text []byte) []string {
	ids := l.MissingIn(text)
	if slices.Contains(l.effectsIn(text), effect{id: l.first}) {
		ids = append(ids, l.first)
	}
	return ids
}
