package core

import (
	"maps"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// The journal can hold copies of messages that the node never used: a snapshot was abandoned, or
// fetched a message that the log supplied meanwhile. Such a copy is in no listing. If a recovery
// preferred it, the file of the listed original would be removed, and a later recovery that relies
// on the listings would miss the message. So a copy replaces the original only if the next file's
// listing has it, or there is no such listing.

// positions holds where messages are in the journal, by partition.
type positions map[storage.Key]*index.Index

func (all positions) of(key storage.Key) *index.Index {
	if all[key] == nil {
		all[key] = &index.Index{}
	}
	return all[key]
}

// sortCopies moves the copies of the file that was read last to r.found or r.unused, given the
// next file and the records at its start. There are none after the last file.
func (r *Recovery) sortCopies(next uint64, head []journal.Record) {
	if len(r.copies) == 0 {
		return
	}
	listed := positions{}
	hasListing := len(head) >= 2 && head[1].Kind == state.RecordListing &&
		r.c.writer.ReadListing(next, head[1], func(key storage.Key, l *index.Index) {
			l.Spans(func(lo, hi uint64) { listed.of(key).Forget(lo, hi, nil, nil) })
			listed.of(key).Adopt(l)
		}) == nil
	for _, key := range slices.Sorted(maps.Keys(r.copies)) {
		r.copies[key].Each(func(m index.Message) {
			if _, used := listed.of(key).At(m.Offset); used || !hasListing {
				r.found.of(key).Put(m)
			} else {
				r.unused.of(key).Put(m)
			}
		})
	}
	clear(r.copies)
}

// adoptUnused gives the partitions the unused copies of the messages that they still lack. An
// earlier release may have removed the originals.
func (r *Recovery) adoptUnused() {
	for _, key := range slices.Sorted(maps.Keys(r.unused)) {
		group, partition := key.Split()
		if p := r.c.Group(group).Partition(partition); p != nil {
			r.unused[key].Tally(r.c.writer.Use)
			r.c.writer.TakeOver(p, r.unused[key])
		}
	}
}
