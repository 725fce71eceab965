package state

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"pestle/internal/testsize"
)

// A keyLog agrees with a plain list, never changes what a checkpoint shares, and frees what it forgets.
func TestKeyLogAgainstAList(t *testing.T) {
	for seed := uint64(0); seed < 40; seed += testsize.Pick[uint64](7, 1) {
		r, p := rand.New(rand.NewPCG(seed, 0)), &Partition{}
		g, l := &Group{Partitions: []*Partition{p}}, &p.keys
		var list []keyRecord
		peak := 0
		for now := range int64(600) {
			shared := g.keyRecords()
			before := bytes.Join(shared, nil)
			name := strconv.Itoa(r.IntN(3 + int(seed*seed)))
			i := slices.IndexFunc(list, func(x keyRecord) bool { return string(x.producer) == name })
			if x, known := l.find(name); known != (i >= 0) || known && !reflect.DeepEqual(x, list[i]) {
				t.Fatalf("seed %d: found %v for %s in %v", seed, x, name, list)
			}
			if i >= 0 {
				l.remove(name)
				list = slices.Delete(list, i, i+1)
			}
			x := keyRecord{producer: []byte(name), count: 1, offset: uint64(now), logTime: now}
			l.add(x.append(nil), now, 1+3*int(seed))
			list, peak = append(list, x), max(peak, len(list)+1)
			if most, upTo := r.IntN(30), now-r.Int64N(30); r.IntN(10) == 0 {
				for l.forget(most, upTo); most > 0 && len(list) > 0 && list[0].logTime <= upTo; most-- {
					list = list[1:]
				}
			}
			if got := slices.AppendSeq([]keyRecord{}, l.all); !reflect.DeepEqual(got, list) || l.count != len(list) {
				t.Fatalf("seed %d: the log has %d records, %v, want %v", seed, l.count, got, list)
			}
			if !bytes.Equal(before, bytes.Join(shared, nil)) || len(l.positions) > peak {
				t.Fatalf("seed %d: shared bytes changed, or %d keys are indexed of at most %d", seed, len(l.positions), peak)
			}
		}
	}
}
