package consensus

import (
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/state"
	"pestle/broker/step"
)

// When a leader's journal returns a corrupt message body, or none, the leader fetches the
// body from another node. Until the body arrives, the channel delivers nothing, because
// later messages would overtake it. The leader keeps the fetched body in memory until every
// channel has finished the message.

// repair is a pending request for the body of an unreadable message.
type repair struct {
	partition uint32
	offset    uint64
	source    uint64
	waited    int // Ticks since the last request.
}

// StartRepair requests the body of the unreadable message m from another node. It returns
// false if there is no other voter. If the flag long is set, earlier attempts have taken
// long enough, and it also returns false unless a voter that might have the body is
// unreachable.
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
	r.source = c.nextVoter(s.Log.Conf.Voters, r.source)
	body := codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), uint64(r.partition))
	c.peers.Send(r.source, cluster.Fetch, codec.AppendUint(codec.AppendUint(codec.AppendUint(body, r.offset), r.offset+1), 0))
}

// retryRepairs retries timed-out repairs with the next node, and drops the repairs that are
// no longer needed.
func (c *Consensus) retryRepairs(s *Replica) {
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

// stillStored returns the message that r repairs, or false if the message is no longer
// stored.
func (c *Consensus) stillStored(s *Replica, r *repair) (index.Message, bool) {
	p := c.Group(s.ID).Partition(r.partition)
	if p == nil {
		return index.Message{}, false
	}
	return p.Messages.At(r.offset)
}

// finishRepair stores the fetched body x if it matches a pending repair.
func (c *Consensus) finishRepair(s *Replica, partition uint32, x state.Copy, fx *step.Effects) {
	for i, r := range s.repairs {
		m, stored := c.stillStored(s, r)
		if r.partition != partition || r.offset != x.Offset || !stored {
			continue
		}
		if m.Unread != nil || m.IsPlaceholder() { // The message's metadata is unreadable too, so take it from the fetched copy.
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
