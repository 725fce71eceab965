package checker

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
)

// FuzzObserve mutates the passing baseline history and feeds all of it to the checker,
// continuing after errors. The checker must not panic, and equal input must give equal
// verdicts. Each three input bytes choose a mutation, the event to mutate, and a second
// event.
func FuzzObserve(f *testing.F) {
	undamaged := clean.events(f)
	f.Add([]byte{})
	for what := range byte(damages) {
		f.Add([]byte{what, 40, 20, what, 60, 61, what, 90, 3})
	}
	f.Fuzz(func(t *testing.T, damage []byte) {
		events := append([]history.Event(nil), undamaged...)
		for ; len(damage) >= 3; damage = damage[3:] {
			at, other := int(damage[1])%len(events), int(damage[2])%len(events)
			events[at] = damaged(events[at], events[other], damage[0])
		}
		run := func() ([]string, Verdict) {
			var refusals []string
			c := New(testConfig())
			for _, e := range events {
				if err := c.Observe(&e); err != nil {
					refusals = append(refusals, err.Error())
				}
			}
			return refusals, c.Verdict()
		}
		refusals, v := run()
		againRefusals, againVerdict := run()
		if diff := cmp.Diff(refusals, againRefusals) + cmp.Diff(v, againVerdict); diff != "" {
			t.Fatalf("the same lines gave another rawResult:\n%s", diff)
		}
	})
}

// damages is the number of kinds of mutation.
const damages = 12

// damaged returns e with some fields copied from another event; the last argument selects
// which. Time and line number are kept, so that most events pass the order check and reach
// the property checks.
func damaged(e, other history.Event, what byte) history.Event {
	switch what % damages {
	case 0: // Copy all other fields.
		other.T, other.Seq, other.Src = e.T, e.Seq, e.Src
		return other
	case 1:
		e.ID = other.ID
	case 2:
		e.Pos = other.Pos
	case 3:
		e.Ev, e.What = other.Ev, other.What
	case 4:
		e.Src, e.Consumer, e.Channel = other.Src, other.Consumer, other.Channel
	case 5:
		e.Try, e.Attempts = other.Try, other.Attempts
	case 6:
		e.Sum, e.Size = other.Sum, other.Size
	case 7:
		e.Topic, e.Channel = other.Topic, other.Channel
	case 8:
		e.What, e.Target = other.What, other.Target
	case 9:
		e.Edge, e.Ref = other.Edge, other.Ref
	case 10:
		e.T = other.T
	case 11:
		e.Seq = other.Seq
	}
	return e
}

// FuzzParseID checks that a parsed ID formats back to the same string, so that two IDs
// never name one message.
func FuzzParseID(f *testing.F) {
	for _, id := range []string{"producer-1-42", "producer-1-0", "producer-1-007", "-1", "x-", "x-18446744073709551616", "a-b-18446744073709551615", ""} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		name, counter, ok := parseID(id)
		if !ok {
			return
		}
		if back := (messageID{producer: &producer{name: name}, counter: counter}).String(); back != id || counter == 0 {
			t.Errorf("%q was read as counter %d of %q and written as %q", id, counter, name, back)
		}
	})
}
