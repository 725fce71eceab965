package promise

import (
	"slices"
	"sort"

	"pestle/broker/state"
)

// table holds records in the order of their keys, which are offsets or IDs.
type table[T interface{ key() uint64 }] []T

// from returns the records whose keys are at least the given one.
func (t table[T]) from(key uint64) table[T] {
	return t[sort.Search(len(t), func(i int) bool { return t[i].key() >= key }):]
}

// get returns the record with a key, or the zero value.
func (t table[T]) get(key uint64) (record T) {
	if rest := t.from(key); len(rest) > 0 && rest[0].key() == key {
		return rest[0]
	}
	return record
}

// between returns a copy of the records in [lo, hi), so the caller may remove them one by one.
func (t table[T]) between(lo, hi uint64) table[T] {
	rest := t.from(lo)
	return slices.Clone(rest[:len(rest)-len(rest.from(hi))])
}

func (t *table[T]) add(record T) { *t = slices.Insert(*t, len(*t)-len(t.from(record.key())), record) }

func (t *table[T]) remove(key uint64) {
	if rest := t.from(key); len(rest) > 0 && rest[0].key() == key {
		*t = state.RemoveAt(*t, len(*t)-len(rest))
	}
}
