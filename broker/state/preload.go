package state

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"pestle/broker/internal/codec"
)

// Preload decodes the idempotency keys of a group's checkpoint while the checkpoint arrives in pieces.
// There can be millions, which would take too long for the step that loads the rest. The zero value
// has read nothing.
type Preload struct {
	at, end int // the unread part of the section tagProducers; both are 0 until its start has arrived
	logs    map[uint32]*keyLog
	err     error
}

// Read decodes the keys in the start of a checkpoint that earlier calls have not seen.
func (x *Preload) Read(prefix []byte, keep Keeper) {
	if x.end == 0 {
		x.findKeys(prefix)
	}
	chunkBytes := (&Group{Keep: keep}).keyChunkBytes()
	for end := min(x.end, len(prefix)); x.at < end && x.err == nil; {
		d := codec.Decoder{In: prefix[x.at:end]}
		key := decodeKeyRecord(&d)
		switch {
		case d.Err != nil && end < x.end:
			return // the rest of the record has yet to arrive
		case d.Err != nil:
			x.err = d.Err
		case len(key.producer) == 0 || len(key.producer) > MaxProducerName:
			x.err = fmt.Errorf("the name of a producer has %d bytes", len(key.producer))
		default:
			next := end - len(d.In)
			x.logOf(key.partition).add(prefix[x.at:next], key.logTime, chunkBytes)
			x.at = next
		}
	}
}

// findKeys finds the section tagProducers, if the prefix has its start.
func (x *Preload) findKeys(prefix []byte) {
	d, level := NewLevelDecoder(prefix)
	if level == Level1 {
		return
	}
	tag := d.Uint()
	for ; tag != 0 && tag < tagProducers; tag = d.Uint() {
		d.Bytes()
	}
	size := d.Uint()
	if tag == tagProducers && d.Err == nil {
		x.at = len(prefix) - len(d.In)
		x.end = x.at + int(min(size, math.MaxInt/2))
		x.logs = map[uint32]*keyLog{}
	}
}

func (x *Preload) logOf(partition uint32) *keyLog {
	l := x.logs[partition]
	if l == nil {
		l = &keyLog{}
		x.logs[partition] = l
	}
	return l
}

// giveKeys takes the place of reading the section tagProducers from d. It leaves the indexing of the
// keys to IndexKeys.
func (x *Preload) giveKeys(g *Group, d *codec.Decoder) {
	d.In = nil
	if x.err != nil {
		d.Fail(x.err)
		return
	}
	for _, id := range slices.Sorted(maps.Keys(x.logs)) {
		p := g.Partition(id)
		if p == nil {
			d.Fail(fmt.Errorf("partition %d does not exist", id))
			return
		}
		p.keys = keyLog{chunks: slices.Clone(x.logs[id].chunks), count: x.logs[id].count}
		g.unindexed = append(g.unindexed, p)
	}
}
