package consensus

import (
	"slices"

	"pestle/broker/cluster"
	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A leader whose journal gives back something else than a message, or nothing,
// gets the body from another node. Until it has it nothing of the channel is
// delivered: it would overtake. What it gets it keeps in memory until every
// channel has finished the message.

// repair is a body that is asked for.
type repair struct {
	partition uint32
	offset    uint64
	source    uint64
	waited    int // ticks since it was asked for
}

// StartRepair asks for a body, if there is anybody to ask; false: there is not, or all
// others are there and were asked for long enough.
func (c *Consensus) StartRepair(group, partition uint32, m index.Message, long bool, fx *step.Effects) bool {
	s := c.Replica(group)
	away := func(node uint64) bool { return node != c.Config.Node && !c.peers.Active(node) }
	if !c.peers.Exist() || len(s.Log.Conf.Voters) < 2 || long && !slices.ContainsFunc(s.Log.Conf.Voters, away) {
		return false
	}
	for _, r := range s.repairs {
		if r.partition == partition && r.offset == m.Offset {
			return true
		}
	}
	fx.Point(step.PointRepairAsked)
	r := &repair{partition: partition, offset: m.Offset}
	s.repairs = append(s.repairs, r)
	c.askRepair(s, r)
	return true
}

func (c *Consensus) askRepair(s *Replica, r *repair) {
	r.waited = 0
	r.source = c.nextOf(s.Log.Conf.Voters, r.source)
	body := codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), uint64(r.partition))
	c.peers.Send(r.source, cluster.Fetch, codec.AppendUint(codec.AppendUint(codec.AppendUint(body, r.offset), r.offset+1), 0))
}

// repairAgain asks the next node for bodies that did not come.
func (c *Consensus) repairAgain(s *Replica) {
	kept := s.repairs[:0]
	for _, r := range s.repairs {
		if _, stored := c.stillStored(s, r); !s.Leads || !stored {
			continue
		}
		if r.waited++; r.waited >= fetchTicks {
			c.askRepair(s, r)
		}
		kept = append(kept, r)
	}
	clear(s.repairs[len(kept):])
	s.repairs = kept
}

// stillStored returns the message that a repair is for.
func (c *Consensus) stillStored(s *Replica, r *repair) (index.Message, bool) {
	p := c.Group(s.ID).Partition(r.partition)
	if p == nil {
		return index.Message{}, false
	}
	return p.Messages.At(r.offset)
}

// repaired takes a body that was asked for.
func (c *Consensus) repaired(s *Replica, partition uint32, x state.Copy, fx *step.Effects) {
	for i, r := range s.repairs {
		m, stored := c.stillStored(s, r)
		if r.partition != partition || r.offset != x.Offset || !stored {
			continue
		}
		if m.Unread != nil { // nor can its page be read
			m.LogTime, m.Size, m.Sum, m.Unread = x.LogTime, x.Size, x.Sum, nil
		}
		if !m.Matches(x.Content) {
			return
		}
		fx.Point(step.PointRepaired)
		l := &c.Group(s.ID).Partition(partition).Messages
		c.writer.Replace(l, m)
		c.writer.Cache.Pin(l, m.Offset, slices.Clone(x.Content))
		s.repairs = append(s.repairs[:i], s.repairs[i+1:]...)
		c.above.Repaired(s)
		return
	}
}
