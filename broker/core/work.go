package core

import (
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// TakeWork returns the work done since the previous call: one unit for each event, timer
// and applied entry, and for each iteration of a loop over topics, channels, connections,
// operations or messages. The count is deterministic and does not affect the broker's
// behavior, so a test can bound the cost of an event without measuring time.
func (c *Core) TakeWork() int64 { return c.Shared.TakeWork() }

// Load holds the sizes on which the work of a step may depend.
type Load struct {
	Objects  int64 // Topics, partitions, channels, settings, connections, requests, timers and messages in flight.
	Channels int64
	Backlog  int64  // Unfinished messages, counted once for each channel.
	Buffered int64  // Bytes of input that are not parsed yet.
	Ticket   uint64 // ID of the newest pending proposal, or 0.
}

// Load returns the node's current sizes. It visits every channel and connection.
func (c *Core) Load() Load {
	l := Load{Objects: int64(len(c.Meta.Topics)+c.Deadlines.Distinct()) + c.clients.Objects() + c.delivery.InFlight(), Buffered: c.clients.Buffered()}
	for _, t := range c.Meta.Topics {
		l.Objects += int64(len(t.Channels))
	}
	l.Objects += int64(len(c.Meta.Settings))
	for _, g := range c.Groups {
		l.Objects += int64(len(g.Settings))
		for _, p := range g.Partitions {
			l.Objects += int64(1 + len(p.Channels))
			l.Channels += int64(len(p.Channels))
			for _, ch := range p.Channels {
				l.Backlog += int64(p.Next-ch.Start) - ch.Finished.Count()
			}
		}
	}
	for _, s := range c.consensus.Replicas {
		for p := range s.Proposed.Pending() {
			l.Ticket = max(l.Ticket, p.Ticket)
		}
	}
	return l
}

// ProposedAfter returns the number of pending proposals that are newer than the given ID.
func (c *Core) ProposedAfter(ticket uint64) (n int64) {
	for _, s := range c.consensus.Replicas {
		for p := range s.Proposed.Pending() {
			if p.Ticket > ticket {
				n++
			}
		}
	}
	return n
}

// TakeApplied returns the size of the entries that were applied since the previous call.
func (c *Core) TakeApplied() state.AppliedSize {
	size := c.AppliedSize
	c.AppliedSize = state.AppliedSize{}
	return size
}

// countApplied counts the work and the size of an applied entry.
func (c *Core) countApplied(o *consensus.Outcome) {
	c.Work.Add(1 + len(o.Waiting))
	c.AppliedSize.Entries++
	units, p := int64(1), o.Done.Partition
	switch o.Kind {
	case state.KindTopicCreate, state.KindPartitionOpen, state.KindChannelCreate, state.KindChannelOpen, state.KindChannelLeave:
	case state.KindPublish:
		if p != nil && o.Done.Deferred {
			units += int64(p.Next - o.Done.From)
		}
	case state.KindSeek: // A seek may not visit the messages that it keeps.
		units += o.Done.Sought.Skipped
	case state.KindLedger:
		units += int64(len(o.Payload) / 2)
	default:
		c.AppliedSize.Sweeps++
	}
	if p != nil && (o.Kind == state.KindPublish || o.Kind == state.KindLedger) {
		units *= int64(1 + len(p.Channels))
	}
	c.AppliedSize.Units += units
}

// StepQuota returns the number of messages that all channels together may handle in one
// step, and the number that each channel may handle beyond that.
func (c *Core) StepQuota() (shared, each int64) { return c.delivery.StepQuota() }

// RepeatedAppends returns how often the effects of a step send a follower entries that they already
// send it, and the bytes of those copies, for the entries with the most copies.
func RepeatedAppends(effects []step.Effect) (copies, bytes int64) {
	sent := map[[4]uint64]int64{}
	for i := range effects {
		if effects[i].Kind != step.FxTell {
			continue
		}
		f, _ := cluster.DecodeFrame(effects[i].Data) // a malformed frame has no items
		for d := (codec.Decoder{In: f.Items}); len(d.In) > 0 && d.Err == nil; {
			kind, body := d.Byte(), codec.Decoder{In: d.Bytes()}
			if kind != cluster.Raft {
				continue
			}
			group, _ := body.Uint(), body.Uint()
			if m, _ := replica.DecodeMessage(body.In); len(m.GetEntries()) > 0 {
				key := [4]uint64{f.To, group, m.GetTerm(), m.GetIndex()}
				if n := sent[key]; n > copies {
					copies, bytes = n, n*int64(len(body.In))
				}
				sent[key]++
			}
		}
	}
	return copies, bytes
}
