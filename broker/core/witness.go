package core

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/step"
)

// witnessApplied reports an applied entry of a data group to the node's witness, if there
// is one.
func (c *Core) witnessApplied(s *consensus.Replica, o *consensus.Outcome) {
	if c.Witness == nil {
		return
	}
	f := s.Fact(step.FactApplied, c.Now)
	f.Entry, f.Payload, f.Result = o.Kind, o.Payload, new(o.Done)
	if p := o.Done.Partition; p != nil {
		f.Partition, f.Offset, f.Next = p.ID, o.Done.From, p.Next
		if ch := o.Done.Opened; ch != nil {
			f.Channel, f.Offset, f.Name = ch.ID, ch.Start, p.Topic+"/"+ch.Name
		}
	}
	c.Witness(f)
}

// Position returns a fact that holds only the node's position and clock in a data group.
func (c *Core) Position(group uint32) step.Fact { return c.consensus.Replicas[group].Fact(0, c.Now) }

// ReadyClients appends to list the names of the clients that could take a message of a
// channel now, once for each connection. It looks at no more than limit connections.
func (c *Core) ReadyClients(list []string, partition, channel uint32, limit int) []string {
	return c.delivery.ReadyClients(list, partition, channel, limit)
}
