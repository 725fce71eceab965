package proposal

import (
	"bytes"
	"slices"
	"testing"

	"pestle/broker/state"
)

// namedPublish is a waiter whose message is its name. The tests never notify it.
type namedPublish struct {
	Waiter
	share Share
	name  string
}

func (w *namedPublish) Part() *Share { return &w.share }

// entryOf returns an entry with one publish for each name.
func entryOf(names ...string) *Proposal {
	p := &Proposal{Kind: state.KindPublish}
	head := state.PublishHead(state.Level2, 1, 0)
	p.Hold(head, len(head))
	for _, name := range names {
		p.Add(&namedPublish{name: name}, [][]byte{[]byte(name)})
	}
	return p
}

func namesOf(waiting []Waiter) (names []string) {
	for _, w := range waiting {
		if publish, ok := w.(*namedPublish); ok {
			names = append(names, publish.name)
		}
	}
	return names
}

func TestSweepLeavesAnEntryAsIfTheWithdrawnWereNeverAdded(t *testing.T) {
	var o List
	var l Pipeline
	p := entryOf("expired", "a", "first withdrawn", "bb", "second withdrawn", "ccc")
	o.Enqueue(p, 1)
	for _, i := range []int{1, 2, 4} {
		p.Waiting[i].Part().Pipeline = &l
		p.Waiting[i].Part().Position = uint64(2 * i)
	}
	o.Withdraw(p.Waiting[0], new(state.Work))
	l.Fail(3)
	if got := namesOf(o.Sweep(p)); !slices.Equal(got, []string{"first withdrawn", "second withdrawn"}) {
		t.Errorf("the sweep took %q", got)
	}
	p.Add(&namedPublish{name: "d"}, [][]byte{[]byte("d")})
	o.Withdraw(p.Waiting[2], new(state.Work))
	if want := entryOf("a", "bb", "d"); !bytes.Equal(p.Payload, want.Payload) {
		t.Errorf("the payload is %q, want %q", p.Payload, want.Payload)
	}
	Settle(p.Waiting, state.Applied{})
	for i, w := range p.Waiting {
		if w.Part().Offset != uint64(i) {
			t.Errorf("publish %d has the offset %d", i, w.Part().Offset)
		}
	}
}

func TestShedSparesFirmPublishes(t *testing.T) {
	var o List
	mixed := entryOf("a", "firm", "b")
	for _, p := range []*Proposal{entryOf("c"), mixed, entryOf("d")} {
		o.Enqueue(p, 1)
	}
	o.MakeFirm(mixed.Waiting[1].Part())
	var refused []string
	o.Shed(1, 1, func(p *Proposal) bool {
		refused = append(refused, namesOf(p.Waiting)...)
		return true
	})
	if !slices.Equal(refused, []string{"c", "a", "b", "d"}) {
		t.Errorf("the refused publishes are %q", refused)
	}
	if o.InLanes() != 1 {
		t.Fatalf("%d entries remain, want 1", o.InLanes())
	}
	if got := o.NextPublish().Payload; !bytes.Equal(got, entryOf("firm").Payload) {
		t.Errorf("the remaining payload is %q", got)
	}
}
