package checker

import (
	"slices"
	"testing"
)

// valuesRun is a passing run in which broker-2 is down while key a is overwritten and key b is
// deleted. Only broker-1 still has the record of the deletion.
const valuesRun script = `
	0 h phase warm-up
	10 p1 attempt 1
	11 p1 ack 1
	12 o1 consume p1-1 @1
	100 h key-put id=a try=1 text=a1
	110 h key-acked id=a try=1 pos=0
	120 h key-put id=b try=1 text=b1
	130 h key-acked id=b try=1 pos=1
	200 h phase chaos
	300 h fault kill broker-2 effective 1
	400 h key-put id=a try=2 text=a2
	410 h key-acked id=a try=2 pos=2
	420 h key-delete id=b try=2
	430 h key-acked id=b try=2 pos=3
	500 h fault kill broker-2 ended 1
	600 h ready broker-2
	30000 h key-found target=broker-1 id=a pos=2 text=a2
	30001 h key-found target=broker-1 id=b pos=3
	30010 h keys-read target=broker-1 pos=10
	31000 h key-found target=broker-2 id=a pos=2 text=a2
	31010 h keys-read target=broker-2 pos=10`

// outcomeOf returns the cause of a property's only violation, or else its status. The case that is
// named after the property is also its saved history.
func outcomeOf(t *testing.T, slug, name string, s script) string {
	t.Helper()
	events := s.events(t)
	if name == slug {
		events = asSaved(t, slug, events)
	}
	p := verdictOf(t, applicationConfig(), events).property(t, slug)
	if p.Total == 1 {
		return p.Violations[0].Code
	}
	return string(p.Status)
}

func TestLastValue(t *testing.T) {
	var (
		missing1 = []string{"- 30000 h key-found target=broker-1 id=a pos=2 text=a2"}
		missing2 = []string{"- 31000 h key-found target=broker-2 id=a pos=2 text=a2"}
		third    = []string{"+ 700 h key-put id=a try=3 text=a3"}
		unsure   = []string{"- 110 h key-acked id=a try=1 pos=0", "+ 110 h key-unknown id=a try=1"}
		unread   = []string{"- 31010 h keys-read target=broker-2 pos=10"}
		stuck    = slices.Concat(unread, []string{"+ 31010 h keys-stuck target=broker-2 defer=20000"})
	)
	second := func(record string) []string {
		return append(slices.Clone(missing2), "+ 31000 h key-found target=broker-2 id=a "+record)
	}
	both := func(record string) []string {
		return slices.Concat(second(record), missing1, []string{"+ 30000 h key-found target=broker-1 id=a " + record})
	}
	damaged := func(broker string) []string {
		return []string{"+ 800 h fault file-damage " + broker + " effective 2", "+ 900 h fault file-damage " + broker + " ended 2"}
	}
	conditional := func(at string) []string {
		return append(both("pos=4 text=a3"), "+ 700 h key-put id=a try=3 text=a3 pos="+at, "+ 710 h key-acked id=a try=3 pos=4")
	}
	for _, test := range []struct {
		name, want string
		edits      []string
	}{
		{"replicas that compact at different times", "pass", nil},
		{LastValue, causeDeletedKeyBack, []string{"+ 31001 h key-found target=broker-2 id=b pos=1 text=b1"}},
		{"a missing key", causeValueLost, missing2},
		{"an overwritten value", causeValueStale, second("pos=0 text=a1")},
		{"an acked write that is applied again", causeValueStale, second("pos=5 text=a1")},
		{"a key that nobody wrote", causeValueNotWritten, []string{"+ 31001 h key-found target=broker-2 id=c pos=4 text=c1"}},
		{"a refused write", causeValueNotWritten, slices.Concat(third, second("pos=4 text=a3"), []string{"+ 710 h key-refused id=a try=3"})},

		{"an unknown write on no replica", "pass", third},
		{"an unknown write on all replicas", "pass", slices.Concat(third, both("pos=4 text=a3"))},
		{"an unknown write on one replica", causeValuesDiffer, slices.Concat(third, second("pos=4 text=a3"))},
		{"an unknown write that arrives between two reads", "pass", slices.Concat(third, second("pos=11 text=a3"))},
		{"an unknown write that arrives after a later one", "pass", slices.Concat(unsure, both("pos=5 text=a1"))},
		{"an unknown write that was overwritten", causeValueStale, slices.Concat(unsure, second("pos=0 text=a1"))},
		{"an unknown deletion that was compacted", "pass", slices.Concat(missing1, missing2, []string{"+ 700 h key-delete id=a try=3"})},

		{"a condition that holds", "pass", conditional("2")},
		{"an outdated condition", causeConditionIgnored, conditional("0")},
		{"an unknown write whose condition holds", "pass", append(both("pos=4 text=a3"), "+ 700 h key-put id=a try=3 text=a3 pos=2")},
		{"an unknown write with an outdated condition", causeConditionIgnored, append(second("pos=4 text=a3"), "+ 700 h key-put id=a try=3 text=a3 pos=0")},
		{"an unknown deletion with an outdated condition", causeValueLost, slices.Concat(missing2, []string{"+ 700 h key-delete id=a try=3 pos=0"})},

		{"an acked position that goes back", causeValueMisplaced, []string{"+ 700 h key-delete id=c try=1", "+ 710 h key-acked id=c try=1 pos=8", "+ 720 h key-delete id=d try=1", "+ 730 h key-acked id=d try=1 pos=6"}},
		{"concurrent writes in either order", "pass", []string{"+ 700 h key-delete id=c try=1", "+ 710 h key-acked id=c try=1 pos=8", "+ 705 h key-delete id=d try=1", "+ 730 h key-acked id=d try=1 pos=6"}},
		{"concurrent writes at one position", causeValueMisplaced, []string{"+ 700 h key-delete id=c try=1", "+ 710 h key-acked id=c try=1 pos=8", "+ 705 h key-delete id=d try=1", "+ 730 h key-acked id=d try=1 pos=8"}},
		{"a value that has moved", causeValueMisplaced, second("pos=5 text=a2")},

		{"damage to that replica", "pass", slices.Concat(missing2, damaged("broker-2"))},
		{"damage to another replica", causeValueLost, slices.Concat(missing2, damaged("broker-1"))},
		{"a replica that stays behind", causeStoreStuck, stuck},
		{"a starved replica that stays behind", "inconclusive", append(slices.Clone(stuck), "+ 29000 h starved broker-2 defer=17000")},
		{"a replica that cannot be read", "inconclusive", append(slices.Clone(unread), "+ 31010 h keys-unreadable target=broker-2")},
	} {
		if got := outcomeOf(t, LastValue, test.name, valuesRun.edit(t, test.edits...)); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
