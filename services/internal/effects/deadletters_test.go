package effects

import "testing"

func TestOnlyOpenInputsAreAwaited(t *testing.T) {
	const id = "producer-1-1"
	for name, test := range map[string]struct {
		then func(*Ledger)
		want int
	}{
		"a dead letter":          {func(l *Ledger) { l.ListedAsDead([]string{id}) }, 8},
		"another input's":        {func(l *Ledger) { l.ListedAsDead([]string{"producer-1-2"}) }, 70},
		"one that left the list": {func(l *Ledger) { l.ListedAsDead([]string{id}); l.ListedAsDead(nil) }, 70},
		"an overdue input":       {func(l *Ledger) { l.inputs.Get(id).GivenUp = true }, 8},
	} {
		l := exactlyOnceLedger()
		accept(l, id)
		test.then(l)
		if got := secondsToSettle(l, Backlog{Known: true}); got != test.want {
			t.Errorf("%s: the wait took %d s, want %d", name, got, test.want)
		}
		if !l.Misses() {
			t.Errorf("%s: the input would not be sought at the end", name)
		}
	}
}
