package state

import (
	"testing"

	"pgregory.net/rapid"

	"pestle/internal/testsize"
)

// TestOffsets compares Offsets with a map as the model.
func TestOffsets(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var set Offsets
		model := map[uint64]bool{}
		for range rapid.IntRange(0, 60).Draw(rt, "spans") {
			lo := rapid.Uint64Range(0, 80).Draw(rt, "lo")
			x := Span{lo, lo + rapid.Uint64Range(1, 6).Draw(rt, "length")}
			overlaps := false
			for o := x.Lo; o < x.Hi; o++ {
				overlaps = overlaps || model[o]
			}
			if got := set.overlaps(x); got != overlaps {
				rt.Fatalf("%v overlaps %v: %v", set.Spans(), x, got)
			}
			if overlaps {
				continue
			}
			set.Add(x)
			for o := x.Lo; o < x.Hi; o++ {
				model[o] = true
			}
		}
		if n := set.Count(); n != int64(len(model)) {
			rt.Fatalf("%v counts %d, want %d", set.Spans(), n, len(model))
		}
		for o := uint64(0); o < 90; o++ {
			next := o
			for model[next] {
				next++
			}
			if set.contains(o) != model[o] || set.Next(o) != next {
				rt.Fatalf("%v at %d: contains %v, next %d", set.Spans(), o, set.contains(o), set.Next(o))
			}
		}
		for i := 1; i < len(set.Spans()); i++ {
			if set.Spans()[i-1].Hi >= set.Spans()[i].Lo {
				rt.Fatalf("spans touch: %v", set.Spans())
			}
		}
	})
}

// Half a million deferred messages alternate with finished ones, and are then finished in
// scattered order. Every insertion must stay cheap: if it shifted all later spans, this
// test would take a quarter of an hour.
func TestOffsetsInAnyOrder(t *testing.T) {
	const stride = 1_000_003
	half := testsize.Pick[uint64](1<<15, 1<<19)
	var set Offsets
	model := make([]bool, 2*half)
	for i := range 2 * half {
		o := 2 * (i * stride % half)
		if i < half {
			o++
		}
		set.Add(Span{o, o + 1})
		model[o] = true
		if other := (o + i) % (2 * half); set.contains(other) != model[other] {
			t.Fatalf("of %d offsets %d is one: %t", i+1, other, set.contains(other))
		}
		if i == half {
			set = offsetsOf(set.Spans(), 0)
		}
	}
	if n := set.Count(); n != int64(2*half) || len(set.Spans()) != 1 {
		t.Errorf("%d offsets in %d spans", n, len(set.Spans()))
	}
}

// Partition.Unneeded, which lists the offset ranges that no channel needs, must agree with
// Partition.Needs, which checks single messages.
func TestUnneeded(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		offset := func(label string) uint64 { return rapid.Uint64Range(0, 40).Draw(rt, label) }
		p := &Partition{Next: 30, KeepFrom: min(30, offset("kept"))}
		for range rapid.IntRange(0, 3).Draw(rt, "channels") {
			ch := &Channel{Start: min(30, offset("start"))}
			for o := ch.Start; o < p.Next; o++ {
				if rapid.Bool().Draw(rt, "finished") {
					ch.Finished.Add(Span{o, o + 1})
				}
			}
			p.Channels = append(p.Channels, ch)
		}
		var got Offsets
		lo, hi := offset("lo"), offset("hi")
		p.Unneeded(lo, hi, func(lo, hi uint64) { got.Add(Span{lo, hi}) })
		for o := range uint64(50) {
			if want := lo <= o && o < hi && (o >= p.Next || !p.Needs(o)); got.contains(o) != want {
				rt.Fatalf("%v are not needed; message %d: want %t", got.Spans(), o, want)
			}
		}
	})
}
