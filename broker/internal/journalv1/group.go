package journalv1

import (
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// group is the node's replica of one Raft group. Its state uses the current broker's types,
// and its log holds the version 1 entries that are not applied yet.
type group struct {
	image
	id          uint32
	log         replica.Log
	applied     uint64 // index of the last applied entry
	appliedTerm uint64
	stamp       int64 // the node's clock when it last wrote a timestamped record of this group

	moved    map[uint32]*index.Index         // messages that compaction copied, by partition
	deferred map[[2]uint32]*deferredMessages // by partition and channel; nil until all files are read
}

// restore replaces the group's state and log with a checkpoint or snapshot.
func (g *group) restore(im image, r journal.Record) {
	g.image, g.log.Conf = im, im.conf
	g.log.Reset(r.Index, r.Term)
	g.applied, g.appliedTerm = r.Index, r.Term
}

// applyUpTo applies the log up to a committed index.
func (g *group) applyUpTo(commit uint64) error {
	if commit > g.log.Last() {
		return fmt.Errorf("entry %d of group %d is committed, but the log ends at entry %d", commit, g.id, g.log.Last())
	}
	for g.applied < commit {
		e, err := g.next()
		if err == nil {
			err = g.apply(e)
		}
		if err != nil {
			return fmt.Errorf("entry %d of group %d: %w", e.Index, g.id, err)
		}
	}
	g.log.Trim(0, g.applied)
	return nil
}

// next advances the applied index, and returns the entry at that index in the current
// format. The caller must apply it.
func (g *group) next() (replica.Entry, error) {
	e, err := g.log.Entry(g.applied + 1)
	if err != nil {
		return replica.Entry{Index: g.applied + 1}, err
	}
	hash := state.Digest(g.chain)
	hash.Add(e.Index, e.Term, uint64(e.Kind), uint64(journal.Sum(e.Payload)))
	g.applied, g.appliedTerm, g.chain = e.Index, e.Term, uint64(hash)
	switch {
	case e.Kind == replica.KindEmpty, e.Kind == replica.KindConf:
	case g.id == 0:
		e.Kind, e.Payload, err = g.meta.translate(e.Kind, e.Payload)
	default:
		if err = convertDataEntry(&e); err == nil {
			err = g.adapt(&e)
		}
	}
	return e, err
}

// convertDataEntry converts an entry of a data group to today's encoding.
func convertDataEntry(e *replica.Entry) (err error) {
	switch e.Kind {
	case state.KindPublish:
		var shift int64
		e.Payload, shift, err = convertPublish(e.Payload)
		e.Where.Offset += shift // so that the bodies are still found in the original file
	case state.KindPartitionOpen, state.KindChannelOpen, state.KindChannelClose, state.KindLedger:
		e.Payload, err = relabel(e.Payload)
	default:
		err = fmt.Errorf("a data group has an entry of unknown kind %d", e.Kind)
	}
	return err
}

// adapt changes a converted entry of a data group where today's broker would apply it
// differently than release 0.1.0 did.
func (g *group) adapt(e *replica.Entry) error {
	switch e.Kind {
	case state.KindChannelClose:
		e.Kind = state.KindMigrated
	case state.KindLedger:
		ledger, err := state.DecodeLedger(e.Payload)
		if err != nil {
			return err
		}
		p := g.data.Partition(ledger.Partition)
		if p == nil || p.Channel(ledger.Channel) == nil {
			e.Kind, e.Payload = replica.KindEmpty, nil // release 0.1.0 ignored such an entry, including its timestamp
		} else if ch := p.Channel(ledger.Channel); g.deferred != nil {
			g.deferredOf(p, ch).addDelivered(p, ch, &ledger)
			e.Payload = ledger.Encode()
		}
	}
	return nil
}

func (g *group) deferredOf(p *state.Partition, ch *state.Channel) *deferredMessages {
	key := [2]uint32{p.ID, ch.ID}
	if g.deferred[key] == nil {
		g.deferred[key] = &deferredMessages{}
	}
	return g.deferred[key]
}

// apply applies an entry that has been converted to the current format.
func (g *group) apply(e replica.Entry) (err error) {
	switch {
	case e.Kind == replica.KindEmpty:
	case e.Kind == replica.KindConf:
		err = g.log.ApplyConf(e)
		g.conf = g.log.Conf
	case g.id == 0:
		_, err = g.meta.Apply(e.Kind, e.Payload)
	default:
		_, err = g.data.Apply(e.Kind, e.Payload, e.Where)
	}
	return err
}

// committedBy returns the highest index that is certain to be committed, given this node's
// ID. If the node is the only voter, that is its whole log up to a membership change.
func (g *group) committedBy(node uint64) uint64 {
	commit := g.applied
	for slices.Equal(g.conf.Voters, []uint64{node}) && commit < g.log.Last() {
		if e, err := g.log.Entry(commit + 1); err != nil || e.Kind == replica.KindConf {
			break
		}
		commit++
	}
	return commit
}

// locateMessages completes the partitions' indexes after all files are read. It returns an
// error if an unfinished message is in none of the files from oldest to newest.
func (g *group) locateMessages(oldest, newest uint64) error {
	for _, p := range g.data.Partitions {
		if moved := g.moved[p.ID]; moved != nil {
			moved.Each(func(m index.Message) {
				if m.Offset < p.Next && p.Needs(m.Offset) {
					p.Messages.Put(m)
				}
			})
		}
		missing := p.Lacks()
		p.Messages.Each(func(m index.Message) {
			if f := m.Where.File; f != 0 && (f < oldest || f > newest) {
				missing++
			}
		})
		if missing != 0 {
			return fmt.Errorf("topic %q has unfinished messages (%d) that are in no journal file, so the files before file %d are missing; nothing was changed: put them back, or recover the remaining messages with pestle broker salvage", p.Topic, missing, oldest)
		}
	}
	g.moved = nil
	return nil
}

// recordDeliveries gives a due time to each deferred message that version 1 regarded as
// delivered, because the current format marks deliveries that way. It also enables the same
// conversion for the log entries that are not applied yet.
func (g *group) recordDeliveries() {
	g.deferred = map[[2]uint32]*deferredMessages{}
	for _, p := range g.data.Partitions {
		for _, ch := range p.Channels {
			e := state.Ledger{Watermark: ch.Watermark, AsOf: ch.AsOf}
			g.deferredOf(p, ch).addDelivered(p, ch, &e)
			for _, x := range e.Due {
				ch.Due.Set(x.Offset, x.At)
			}
		}
	}
}
