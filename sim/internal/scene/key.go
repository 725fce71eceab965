package scene

import (
	"encoding/binary"
	"math/bits"
)

// Key returns a hash of the state. Executions of one scene with equal keys continue alike.
//
// A core is a function of its inputs, so they stand in for its memory. The same holds for the
// clients and their history.
func (w *World) Key() uint64 {
	h := w.historySum.add(w.now, w.busyAt, int64(w.cue), int64(w.deviations))
	for _, n := range w.nodes {
		h = h.add(int64(n.inputs), int64(n.disk.durableSum()))
	}
	for group := range groupCount {
		h = h.add(int64(w.watch.Applied(group)))
	}
	for i := range w.pending {
		h = h.add(int64(w.pending[i].sum))
	}
	for _, f := range w.faults {
		h = hashBytes(h, f.frame).add(int64(f.effect), int64(f.source.hash()), f.until)
	}
	return uint64(h)
}

// hash is a running 64-bit hash.
type hash uint64

func (h hash) add(values ...int64) hash {
	for _, v := range values {
		high, low := bits.Mul64(uint64(h)*0x9e3779b97f4a7c15+uint64(v)+1, 0xbf58476d1ce4e5b9)
		h = hash(high ^ low)
	}
	return h
}

func hashBytes[T string | []byte](h hash, data T) hash {
	h = h.add(int64(len(data)))
	for len(data) > 0 {
		var word [8]byte
		data = data[copy(word[:], data):]
		h = h.add(int64(binary.LittleEndian.Uint64(word[:])))
	}
	return h
}

func (s source) hash() hash { return hash(s.kind).add(int64(s.from), int64(s.to)) }

// cache holds the results of a pure function by the hash of its input.
type cache[V any] map[hash]V

// maxCached is the number of results at which a cache starts over.
const maxCached = 1 << 14

func (c *cache[V]) get(key hash, compute func() V) V {
	v, found := (*c)[key]
	if !found {
		if *c == nil || len(*c) == maxCached {
			*c = cache[V]{}
		}
		v = compute()
		(*c)[key] = v
	}
	return v
}
