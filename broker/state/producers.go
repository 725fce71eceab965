package state

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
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
	// KeySequenceSize is the encoded size of the result of KeySequence, in bytes.
	KeySequenceSize = 1 + keyDigestSize + 1 + 1
	keyDigestSize   = 16

	// MaxProducers is the number of producers, and so of idempotency keys, that the
	// partitions of a data group remember together, except for those with a Deduplication. It
	// bounds the checkpoint. When it is exceeded, the topic that has the most forgets the half
	// that published longest ago. Below feature level 3, a partition does. From level 5 on,
	// Group.limitOldKeys applies instead.
	MaxProducers = 32768
	// producerStride is the number of producers that a partition gains between two checks of
	// MaxProducers, each of which visits all partitions of the group.
	producerStride = 64
)

// KeySequence returns the Sequence of a publish with an idempotency key. It holds a digest
// of the key, so that long keys do not enlarge the checkpoint.
func KeySequence(key string) Sequence {
	digest := sha256.Sum256([]byte(key))
	return Sequence{Producer: string(digest[:keyDigestSize])}
}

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

// Skipped describes a publish that was committed but whose messages were not
// stored.
type Skipped struct {
	Run    int    // position of the publish command within its log entry, from 0
	Count  uint64 // number of messages in the publish command
	Reason SkipReason
	// For a Duplicate, the offset at which the producer's latest publish was stored, and the
	// number of its messages.
	Offset, Stored uint64
}

// SkipReason says why a publish was not stored.
type SkipReason uint8

// The values of SkipReason.
const (
	Duplicate   SkipReason = iota + 1 // the messages were stored before
	Fenced                            // the producer has published with a higher epoch
	OutOfOrder                        // earlier messages of the producer are missing
	TooLong                           // the partition would exceed Retention.MaxLength
	NoChannel                         // the publish is for one channel, which the partition does not have
	TopicPaused                       // the publish is for one channel, and the partition is paused
	NeverFits                         // the publish has more messages than Retention.MaxLength
	Rerouted                          // the publish is idempotent, and its topic has grown since it was routed
	Forgotten                         // the publish is a retry, and the partition may have forgotten its first attempt
)

// admit decides whether an idempotent publish is new. If so, it records that the publish is
// stored at the end of the partition. Duplicates are detected when an entry is applied, so every
// node and every later leader decides in the same way.
func (g *Group) admit(p *Partition, r Run, logTime int64) (skipped Skipped, isNew bool) {
	s := r.Sequence
	last, known := p.keys.find(s.Producer)
	next := last.first + last.count
	switch {
	case !known && r.Since != 0 && p.MayHaveForgotten(r.Since, logTime):
		return Skipped{Reason: Forgotten}, false
	case !known || s.Epoch > last.epoch:
	case s.Epoch < last.epoch:
		return Skipped{Reason: Fenced}, false
	case s.First+r.Count <= next || s.First == 0: // a repeated idempotency key may come with more messages
		return Skipped{Reason: Duplicate, Offset: last.offset, Stored: last.count}, false
	case s.First != next:
		return Skipped{Reason: OutOfOrder}, false
	}
	if known {
		p.keys.remove(s.Producer)
	}
	x := keyRecord{p.ID, []byte(s.Producer), s.Epoch, s.First, r.Count, p.Next, logTime}
	switch p.keys.add(x.append(make([]byte, 0, 64)), logTime, g.keyChunkBytes()); {
	case p.hasWindow():
		p.keys.keepNewest(p.keyLimit())
	case g.Level >= Level5: // see limitOldKeys
	case known || p.keys.count%max(1, producerStride*g.maxProducers()/MaxProducers) != 0:
	case r.Width != 0:
		g.limitTopics()
	default:
		g.limitProducers()
	}
	return Skipped{}, true
}

func (g *Group) maxProducers() int { return cmp.Or(g.tuning().MaxProducers, MaxProducers) }

// limitProducers enforces MaxProducers for a publish in the format of feature level 2. It takes
// from the partition that has the most.
func (g *Group) limitProducers() {
	g.work.Add(len(g.Partitions))
	total, most := 0, &Partition{}
	for _, p := range g.Partitions {
		if p.hasWindow() {
			continue
		}
		if total += p.keys.count; p.keys.count > most.keys.count {
			most = p
		}
	}
	if total > g.maxProducers() {
		g.guards().Add(guard.MaxProducers)
		most.keys.keepNewest(most.keys.count - most.keys.count/2)
	}
}

// keyChunkBytes returns the size of a chunk of a keyLog. With tuning, it holds about as many keys as
// a block holds values.
func (g *Group) keyChunkBytes() int {
	return cmp.Or(g.tuning().BlockValues*2*KeySequenceSize, keyChunkBytes)
}

// keyRecords returns the records of the section tagProducers, without copying them.
func (g *Group) keyRecords() (parts [][]byte) {
	for _, p := range g.Partitions {
		for _, c := range p.keys.chunks {
			parts = append(parts, c.records)
		}
	}
	return parts
}

// IndexKeys makes up to the given number of the idempotency keys from a checkpoint searchable, and
// reports whether none is left. The first search in a partition would otherwise do all of its keys.
func (g *Group) IndexKeys(most int) (done bool) {
	for ; len(g.unindexed) > 0; g.unindexed = g.unindexed[1:] {
		if most -= g.unindexed[0].keys.index(most); most == 0 {
			return false
		}
	}
	g.unindexed = nil
	return true
}
