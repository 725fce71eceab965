package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
)

// This file keeps apart the effects that each input of an application must have. An input is done once it
// has had all of them, and only that counts as progress.

// maxEffectKinds bounds the work for one event.
const maxEffectKinds = 64

// effectKind is one of the effects that each input must have.
type effectKind struct {
	name      string // "" for the only effect of a scenario without a list.
	guarantee string // A value such as history.EffectsExactlyOnce.
	output    string // The topic that holds it; "" if it is listed.
	foundAt   int64  // When it was last found for some input.
}

// period is an interval that includes both of its ends.
type period struct{ from, to int64 }

// effectTally is what has been found of one kind of effect for one input.
type effectTally struct {
	*effectKind
	count            int32
	firstAt, againAt int64    // When the first and the second were found; 0 if they were not.
	goneAt           int64    // Since when one has been missing from the listings; 0 if none has.
	appeared         []period // For each, from the last reading without it to the time at which it was found.
	againFrom        string   // A clause with the position and broker of the second, if a topic gave it one.
	wasLost          bool     // All of them were gone, which a later return does not make up for.
	unplaced         bool     // A repeat was read from a topic without a position.
}

func checkGuarantee(guarantee string) error {
	switch guarantee {
	case history.EffectsAtLeastOnce, history.EffectsExactlyOnce, history.EffectsOncePerCopy:
		return nil
	}
	return fmt.Errorf("an application's guarantee must be at-least-once, exactly-once or once-per-copy, not %.40q", guarantee)
}

// declareEffect adds a named effect. The first one replaces the effect without a name.
func (a *application) declareEffect(n appnote.EffectDeclared) error {
	switch {
	case len(a.inputs) > 0:
		return fmt.Errorf("the note %q must precede the first input", history.NoteEffectDeclared)
	case n.Name == "" || a.kindIndex(n.Name) >= 0:
		return fmt.Errorf("each effect of an application needs a name of its own, not %.64q", n.Name)
	case len(a.kinds) == maxEffectKinds:
		return fmt.Errorf("an application can have at most %d effects", maxEffectKinds)
	}
	a.kinds = slices.DeleteFunc(a.kinds, func(k *effectKind) bool { return k.name == "" })
	a.kinds = append(a.kinds, &effectKind{name: n.Name, guarantee: n.Guarantee, output: n.OutputTopic})
	return checkGuarantee(n.Guarantee)
}

// kindIndex returns the index of the effect with a name, or -1.
func (a *application) kindIndex(name string) int {
	return slices.IndexFunc(a.kinds, func(k *effectKind) bool { return k.name == name })
}

func (a *application) newTallies() []effectTally {
	tallies := make([]effectTally, len(a.kinds))
	for i, kind := range a.kinds {
		tallies[i].effectKind = kind
	}
	return tallies
}

// observeEffects takes in the notes about the kinds of effects, and about what was found of each.
func (a *application) observeEffects(e *history.Event, note appnote.Note) error {
	var name string
	var record func(kind int)
	switch n := note.(type) {
	case appnote.EffectDeclared:
		return a.declareEffect(n)
	case appnote.Effect:
		name = n.Name
		record = func(kind int) { a.found(e, n, kind) }
	case appnote.EffectGone:
		name = n.Name
		record = func(kind int) { a.gone(e.T, n, kind) }
	default:
		return nil
	}
	kind := a.kindIndex(name)
	if kind < 0 {
		return fmt.Errorf("the effect %.64q must follow a note %q with that name", name, history.NoteEffectDeclared)
	}
	record(kind)
	return nil
}

// found records an effect, which the line e stores.
func (a *application) found(e *history.Event, n appnote.Effect, kind int) {
	a.phantoms.checked++
	a.kinds[kind].foundAt = e.T
	in := a.byID[n.Input]
	if in == nil {
		a.countEffect(e.T)
		a.phantoms.found(a, e, a.kinds[kind])
		return
	}
	t := &in.effects[kind]
	t.add(n, period{a.progress.check.readAt, e.T})
	if len(t.appeared) == 1 {
		a.order.found(a, in, e, t.effectKind)
	}
	if slices.ContainsFunc(in.effects, func(t effectTally) bool { return t.firstAt == 0 }) {
		return
	}
	a.countEffect(e.T)
	if in.firstAt == 0 {
		in.firstAt = e.T
		a.lastNewAt = e.T
		a.progress.found()
	}
}

// countEffect records that the application has shown itself to work.
func (a *application) countEffect(at int64) {
	a.effects++
	if a.effects == 1 && a.started > 0 {
		a.startup = at - a.started
	}
	a.lastEffectAt = at
}

// gone records that the last listing of the run or of a trial lacks an effect.
func (a *application) gone(at int64, n appnote.EffectGone, kind int) {
	in := a.byID[n.Input]
	if in == nil {
		return
	}
	t := &in.effects[kind]
	t.count--
	if !t.wasLost {
		t.goneAt = at - n.MissingFor
		t.wasLost = t.count == 0
	}
}

// add records an effect that has appeared in a period.
func (t *effectTally) add(n appnote.Effect, appeared period) {
	t.count++
	t.appeared = append(t.appeared, appeared)
	if t.firstAt == 0 {
		t.firstAt = appeared.to
		return
	}
	if t.againAt == 0 {
		t.againAt = appeared.to
		t.againFrom = t.servedFrom(n)
	}
	t.unplaced = t.unplaced || t.output != "" && n.Position == ""
}

// servedFrom returns a clause, with its comma, about the position of an effect in its topic, or "".
func (k *effectKind) servedFrom(n appnote.Effect) string {
	if n.Position == "" {
		return ""
	}
	return fmt.Sprintf(", when %s served it from position %.80s of %s", cmp.Or(n.Broker, "the target"), n.Position, k.output)
}

// noun returns "effect", followed by the effect's name if it has one.
func (k *effectKind) noun() string { return strings.TrimSpace("effect " + k.name) }

func (t effectTally) isPresent() bool { return t.count > 0 }

// hasEffects reports whether the input has each of its effects now, and has lost none.
func (in *input) hasEffects() bool { return in.firstLacking() == nil }

// firstLacking returns the first effect that the input does not have now or has once lost, or nil.
func (in *input) firstLacking() *effectTally {
	for i := range in.effects {
		if !in.effects[i].isPresent() || in.effects[i].wasLost {
			return &in.effects[i]
		}
	}
	return nil
}

// shortfall divides the names of an input's effects by whether it had them at some time.
type shortfall struct{ had, lacked []string }

// shortfallAt returns which of its effects the input had at a time.
func (in *input) shortfallAt(at int64) (s shortfall) {
	for _, t := range in.effects {
		wasThere := t.firstAt > 0 && t.firstAt <= at && (t.isPresent() || at < t.goneAt)
		if wasThere {
			s.had = append(s.had, t.name)
		} else {
			s.lacked = append(s.lacked, t.name)
		}
	}
	return s
}

// names returns the value of Violation.Effect.
func (s shortfall) names() string { return strings.Join(s.lacked, " ") }

// isPartial reports whether the input had some of its effects.
func (s shortfall) isPartial() bool { return len(s.had) > 0 }

// describe returns what the input had, such as "no effect" or "the effect row, but not the effect mail".
func (s shortfall) describe() string {
	switch {
	case s.isPartial():
		return theEffects(s.had) + ", but not " + theEffects(s.lacked)
	case s.names() == "":
		return "no effect"
	}
	return "no effect (" + strings.Join(s.lacked, ", ") + ")"
}

// theEffects returns a phrase such as "the effect mail" or "the effects row and mail".
func theEffects(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return "the effect " + names[0]
	}
	return "the effects " + strings.Join(names[:last], ", ") + " and " + names[last]
}

// whyNoEffect returns the reason for the result of a run in which no input was done.
func (a *application) whyNoEffect() string {
	const advice = "; check the application's log and application.effects"
	var unseen []string
	for _, kind := range a.kinds {
		if kind.foundAt == 0 {
			unseen = append(unseen, kind.name)
		}
	}
	switch len(unseen) {
	case len(a.kinds):
		return "no effect was found" + advice
	case 0:
		return "no input had all its effects" + advice
	}
	return "no input had " + theEffects(unseen) + advice
}
