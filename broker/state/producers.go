package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"pestle/broker/codec"
)

// Sequence identifies the messages of an idempotent publish, so that a retry is stored only
// once. A producer numbers its messages from 0 in each partition and epoch. An idempotency
// key can be represented as a producer name that only ever sends number 0.
type Sequence struct {
	Producer string // 1 to MaxProducerName bytes
	Epoch    uint32 // a higher epoch supersedes the producer's earlier ones
	First    uint64 // sequence number of the publish's first message
}

const (
	// MaxProducerName is the maximum length of Sequence.Producer, in bytes.
	MaxProducerName = 255
	// maxProducers is the number of producers that a partition remembers. It bounds the
	// checkpoint. When it is exceeded, the half that published longest ago is forgotten.
	maxProducers = 8192
)

func (s Sequence) append(dst []byte) []byte {
	return codec.AppendUint(codec.AppendUint(codec.AppendWord(dst, s.Producer), uint64(s.Epoch)), s.First)
}

func decodeSequence(d *codec.Decoder) Sequence {
	s := Sequence{Producer: d.Text(MaxProducerName), Epoch: d.Uint32(), First: uint64(d.Int())}
	if s.Producer == "" {
		d.Fail(fmt.Errorf("a producer has no name"))
	}
	return s
}

// Skipped describes an idempotent publish that was committed but whose messages were not
// stored.
type Skipped struct {
	Run    int // position of the publish command within its log entry, from 0
	Reason SkipReason
	Offset uint64 // for a Duplicate, the offset at which the producer's latest publish was stored
}

// SkipReason says why an idempotent publish was not stored.
type SkipReason uint8

// The values of SkipReason.
const (
	Duplicate  SkipReason = iota + 1 // the messages were stored before
	Fenced                           // the producer has published with a higher epoch
	OutOfOrder                       // earlier messages of the producer are missing
)

// latestRun describes the last publish command of a producer that a partition has stored.
type latestRun struct {
	Sequence
	count   uint64
	offset  uint64 // offset of the publish's first message
	logTime int64
}

// producers holds a partition's idempotent producers by name. Duplicates are detected when
// an entry is applied, so every node and every later leader decides in the same way.
type producers map[string]latestRun

// admit decides whether an idempotent publish is new. If so, it records that the publish is
// stored at offset.
func (all *producers) admit(r Run, offset uint64, logTime int64) (skipped Skipped, isNew bool) {
	s := r.Sequence
	last, known := (*all)[s.Producer]
	next := last.First + last.count
	switch {
	case !known || s.Epoch > last.Epoch:
	case s.Epoch < last.Epoch:
		return Skipped{Reason: Fenced}, false
	case s.First+r.Count <= next:
		return Skipped{Reason: Duplicate, Offset: last.offset}, false
	case s.First != next:
		return Skipped{Reason: OutOfOrder}, false
	}
	if all.put(latestRun{s, r.Count, offset, logTime}); len(*all) > maxProducers {
		for _, old := range all.sorted()[:maxProducers/2] {
			delete(*all, old.Producer)
		}
	}
	return Skipped{}, true
}

func (all *producers) put(x latestRun) {
	if *all == nil {
		*all = producers{}
	}
	(*all)[x.Producer] = x
}

// sorted returns each producer's latest publish, oldest first.
func (all producers) sorted() []latestRun {
	list := make([]latestRun, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[name])
	}
	slices.SortStableFunc(list, func(a, b latestRun) int { return cmp.Compare(a.offset, b.offset) })
	return list
}
