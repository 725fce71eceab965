package state

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"pestle/broker/internal/codec"
)

func TestByOffsetBehavesLikeASortedMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var s ByOffset[int64]
	model := map[uint64]int64{}
	for round := range 20_000 {
		o := random.Uint64N(4000)
		switch {
		case round < 1000:
			o = uint64(2 * round)
			fallthrough
		case round%8 != 0:
			model[o] = random.Int64()
			s.Set(o, model[o])
		default:
			x := Span{o, o + 1 + random.Uint64N(4)}
			if round%1000 == 0 {
				x.Hi += 1500
			}
			s.Delete(x)
			for o := x.Lo; o < x.Hi; o++ {
				delete(model, o)
			}
		}
		o = random.Uint64N(4000)
		want, exists := model[o]
		if got, ok := s.Get(o); got != want || ok != exists || s.Len() != len(model) {
			t.Fatalf("round %d: offset %d has %d, %t among %d values, want %d, %t among %d", round, o, got, ok, s.Len(), want, exists, len(model))
		}
		if round%200 != 0 {
			continue
		}
		var all, rest []DueTime
		for _, o := range slices.Sorted(maps.Keys(model)) {
			all = append(all, DueTime{o, model[o]})
		}
		if !bytes.Equal(s.encode(nil, 10, codec.AppendInt), appendDueTimes(nil, all)) {
			t.Fatalf("round %d: the encoding differs from that of a ledger entry", round)
		}
		for o, at := range s.From(o) {
			rest = append(rest, DueTime{o, at})
		}
		if !slices.Equal(rest, slices.DeleteFunc(all, func(x DueTime) bool { return x.Offset < o })) {
			t.Fatalf("round %d: wrong values from offset %d", round, o)
		}
	}
}
