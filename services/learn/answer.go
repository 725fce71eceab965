package learn

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/appnote"
)

// This file tells the work from the record of its request, if the service that answers also does the work.
// What exists before the answer survives any later loss, so it would let such a service pass.

// readAtAnswer reads the stores, and holds the services meanwhile, so that their work gets no further.
func (f *follower) readAtAnswer(ctx context.Context) (*reading, error) {
	calls := f.world.Calls()
	held := slices.DeleteFunc(slices.Clone(f.Services), func(service string) bool {
		return slices.ContainsFunc(f.stores, func(s *Store) bool { return s.Service == service }) // its file is read in its container
	})
	if err := f.world.Hold(ctx, held, true); err != nil {
		return nil, err
	}
	r := f.read(ctx, nil, reading{})
	r.calls = calls
	return &r, f.world.Hold(ctx, held, false)
}

// effectsByAnswer is like effects, but those that were there just after the answer are Early, and come last.
func (t *trace) effectsByAnswer() []Effect {
	if t.answered == nil {
		return t.effects()
	}
	start := *t.answered
	start.records = slices.Clone(start.records)
	for _, r := range t.readings[len(t.readings)-1].records {
		if !slices.Contains(start.read, r.store) { // it may have been there
			start.records = append(start.records, r)
		}
	}
	atAnswer := t.effectsIn([]reading{t.readings[0], start})
	late := slices.DeleteFunc(t.effectsIn(slices.Concat([]reading{start}, t.readings[1:])), func(e Effect) bool {
		return e.Calls != "" && hasEffect(atAnswer, e)
	})
	early := slices.DeleteFunc(t.effects(), func(e Effect) bool { return hasEffect(late, e) })
	for i := range early {
		early[i].Early = true
	}
	return append(late, early...)
}

// effectsIn returns the effects that the input has in other readings.
func (t *trace) effectsIn(readings []reading) []Effect {
	other := *t
	other.readings = readings
	return other.effects()
}

func hasEffect(list []Effect, e Effect) bool {
	return slices.ContainsFunc(list, func(other Effect) bool { return other.What == e.What })
}

func withoutEarly(list []Effect) []Effect {
	return slices.DeleteFunc(slices.Clone(list), func(e Effect) bool { return e.Early })
}

// preferLateBySteps returns the checks of the effects whose first write follows the answer, or else all.
// Quick work is done before a store can be read, but a tracer still sees the order.
func preferLateBySteps(checks []check, steps []appnote.Step) (late []check) {
	answer := len(steps)
	for i, s := range steps {
		if s.Medium == appnote.Caller {
			answer = i
		}
	}
	for _, c := range checks {
		first := slices.IndexFunc(steps, c.isNamedIn)
		// A worker may read a record whose write did not show its name.
		isWrittenLater := first > answer && (c.Calls != "" || !readingCommand.MatchString(steps[first].Sample))
		if isWrittenLater {
			c.Early = false
			late = append(late, c)
		}
	}
	if late == nil {
		return checks
	}
	return late
}

var readingCommand = regexp.MustCompile(`(?i)\b(select|[hm]?get|hgetall|hmget|exists)\b`)

// isNamedIn reports whether a step names the effect's host, table or key.
func (e Effect) isNamedIn(s appnote.Step) bool {
	isToPeer := strings.HasSuffix(s.Name, " to "+e.peer)
	if !isToPeer || e.Calls != "" {
		return isToPeer
	}
	hasLabel, _ := regexp.MatchString(`\b`+regexp.QuoteMeta(e.label)+`\b`, s.Sample) // a key that is no UTF-8 is not found
	return e.label != "" && hasLabel
}

// labelOf returns the text by which a write names the place of a record.
func (m mark) labelOf(r record) string {
	if r.store.Kind != KeyValue {
		return strings.Trim(r.table[strings.LastIndexByte(r.table, '.')+1:], "\"`")
	}
	start, _, _ := strings.Cut(m.pattern(r.fields[fieldKey]), "*")
	return strings.TrimRight(start, ":./-")
}
