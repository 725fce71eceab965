package state

import (
	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// Digest is an order-sensitive hash of a sequence of numbers.
type Digest uint64

// Add extends the hash.
func (d *Digest) Add(list ...uint64) {
	for _, x := range list {
		*d = (*d ^ Digest(x)) * 0x9E3779B97F4A7C15
		*d ^= *d >> 29
	}
}

func (d *Digest) addString(s string) { d.Add(uint64(len(s)), uint64(journal.Sum([]byte(s)))) }

func (d *Digest) addSettings(all Settings) {
	for _, x := range all {
		d.Add(uint64(x.Partition), uint64(x.Channel), uint64(journal.Sum(x.Value)), x.Revision)
		d.addString(x.Name)
	}
}

// Sum returns a hash of the in-memory metadata, independent of the checkpoint encoding.
func (m *Metadata) Sum() uint64 {
	var d Digest
	d.Add(uint64(m.Groups), uint64(m.Partitions), uint64(m.channels), uint64(m.Level))
	d.addSettings(m.Settings)
	for _, x := range m.Members {
		d.Add(x.ID, codec.Bit(x.Retired), codec.Bit(x.Draining)|codec.Bit(x.Added)<<1|x.Replaces<<2)
		d.addString(x.Address)
	}
	for _, t := range m.Topics {
		d.addString(t.Name)
		d.Add(uint64(t.Partition), uint64(t.Group)|uint64(t.Added)<<32, uint64(len(t.Channels)))
		if t.Undeclared {
			d.Add(1)
		}
		for _, n := range t.EarlierWidths {
			d.Add(uint64(n))
		}
		for _, x := range t.Others {
			d.Add(uint64(x.Partition), uint64(x.Group))
		}
		for _, ch := range t.Channels {
			d.addString(ch.Name)
			d.Add(uint64(ch.ID), uint64(len(ch.joins)))
			for _, j := range ch.joins {
				d.Add(j.node, j.Life, uint64(j.Number))
			}
		}
	}
	return uint64(d)
}

// Sum returns a hash of the group's in-memory state, including the index entry of every
// stored message.
func (g *Group) Sum(read index.Reader) uint64 {
	var d Digest
	d.Add(uint64(g.LogTime), uint64(g.Level))
	d.addSettings(g.Settings)
	d.addString(string(g.freshSection().data) + string(g.forgottenSection().data))
	for _, p := range g.Partitions {
		d.addString(p.Topic)
		d.Add(uint64(p.ID), p.Next, uint64(p.Bytes), p.KeepFrom, codec.Bit(p.Paused), p.pausedAt, uint64(len(p.Channels)))
		for _, ch := range p.Channels {
			d.addString(ch.Name)
			d.Add(uint64(ch.ID), codec.Bit(ch.Paused), ch.Start, ch.Watermark, uint64(ch.AsOf), uint64(ch.Attempts.Len()), uint64(ch.Due.Len()))
			for _, s := range ch.Finished.Spans() {
				d.Add(s.Lo, s.Hi)
			}
			for o, n := range ch.Attempts.From(0) {
				d.Add(o, uint64(n))
			}
			for o, at := range ch.Due.From(0) {
				d.Add(o, uint64(at))
			}
			d.Add(uint64(ch.Epoch), ch.Expired, ch.Dead, ch.Redriven|ch.Bypassed<<32)
			d.addRemovals(&ch.removals)
			for o, x := range ch.Failures.From(0) {
				d.Add(o, uint64(x.Count), uint64(x.First))
			}
		}
		d.addHistory(p)
		d.addRemovals(&p.removals)
		d.addReplay(p)
		for x := range p.keys.all {
			d.addString(string(x.producer))
			d.Add(uint64(x.epoch), x.first, x.count, x.offset, uint64(x.logTime))
		}
		p.Messages.Inspect(read, func(m index.Message) {
			d.Add(m.Offset, uint64(m.LogTime), uint64(m.Due), uint64(m.Size), uint64(m.Sum))
		})
	}
	for _, x := range g.endedRanges {
		d.Add(uint64(x.First), uint64(x.Last), uint64(x.Channel))
	}
	for _, x := range g.ended {
		d.Add(uint64(x.partition), uint64(x.channel))
	}
	return uint64(d)
}
