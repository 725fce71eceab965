package state

import (
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// count adds removed messages to a channel's or partition's counts. Checkpoints have these only
// from feature level 3 on.
func (g *Group) count(counts *tally.Removals, cause tally.Cause, n int64) {
	if g.Level >= Level3 {
		counts[cause] += n
	}
}

// countExpired counts n expired messages by the causes that the leader gave. The leader's
// numbers are higher if another entry has removed one of its messages first.
func (g *Group) countExpired(ch *Channel, n int64, by *tally.Removals) {
	for cause, given := range by.All {
		given = min(given, n)
		g.count(&ch.removals, cause, given)
		n -= given
	}
}

// Removals returns the number of messages that have left the channel, by cause.
func (ch *Channel) Removals() tally.Removals {
	r := ch.removals
	r[tally.DeadLetter] = int64(ch.Dead)
	r[tally.Expired] = int64(ch.Expired) - r[tally.TTL] - r[tally.MaxAge] - r[tally.MaxBytes] - r[tally.MaxLength]
	r[tally.Deleted] = int64(ch.Removed) - r[tally.Redriven]
	return r
}

// Removals returns the number of messages, by cause, that were removed before a channel had
// received them, or together with their channel.
func (p *Partition) Removals() tally.Removals {
	r := p.removals
	r[tally.Expired] = int64(p.Unclaimed)
	return r
}

// unfinished returns the number of a channel's visible messages that it has not finished.
func (p *Partition) unfinished(ch *Channel) int64 { return p.Extent(ch) - ch.Finished.Count() }

// appendRemovals encodes the number of causes that have a count, and then each with its count.
func appendRemovals(dst []byte, r *tally.Removals) []byte {
	at := len(dst)
	dst = append(dst, 0)
	for cause, n := range r.All {
		dst = codec.AppendInt(append(dst, byte(cause)), n)
		dst[at]++
	}
	return dst
}

func decodeRemovals(d *codec.Decoder) (r tally.Removals) {
	for range d.Count(2) {
		if cause, n := d.Byte(), d.Int(); int(cause) < len(r) {
			r[cause] = n
		} else {
			d.Fail(fmt.Errorf("unknown cause %d of a removal", cause))
		}
	}
	return r
}

// tagRemovals marks the checkpoint section with the counts of removed messages. A record holds a
// partition, a channel or 0 for the partition itself, and the counts.
const tagRemovals = 14

func (g *Group) removalsSection() section {
	s := section{tag: tagRemovals}
	add := func(partition, channel uint32, r *tally.Removals) {
		if *r != (tally.Removals{}) {
			s.data = appendRemovals(appendUints(s.data, uint64(partition), uint64(channel)), r)
		}
	}
	for _, p := range g.Partitions {
		add(p.ID, 0, &p.removals)
		for _, ch := range p.Channels {
			add(p.ID, ch.ID, &ch.removals)
		}
	}
	return s
}

func (g *Group) loadRemovals(d *codec.Decoder) {
	switch p, ch := g.decodeOwner(d); {
	case ch != nil:
		ch.removals = decodeRemovals(d)
	case p != nil:
		p.removals = decodeRemovals(d)
	}
}

// decodeOwner reads the IDs at the start of a checkpoint's record. The channel is nil if the
// record belongs to the partition, and both are nil after an error.
func (g *Group) decodeOwner(d *codec.Decoder) (*Partition, *Channel) {
	owner := Setting{Partition: d.Uint32(), Channel: d.Uint32()}
	if owner.Partition == 0 || !g.HasOwner(owner) {
		d.Fail(fmt.Errorf("partition %d, or its channel %d, does not exist", owner.Partition, owner.Channel))
		return nil, nil
	}
	p := g.Partition(owner.Partition)
	return p, p.Channel(owner.Channel)
}

func (d *Digest) addRemovals(r *tally.Removals) {
	for cause, n := range r.All {
		d.Add(uint64(cause), uint64(n))
	}
}
