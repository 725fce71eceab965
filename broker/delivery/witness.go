package delivery

import (
	"strconv"

	"pestle/broker/step"
)

// witness reports what just happened to an item to the node's witness, if there is one.
// Only FactRequeued has a delay, in ns.
func (c *Delivery) witness(kind step.FactKind, it *item, cn *Consumer, delay int64) {
	if c.Witness == nil {
		return
	}
	f := c.consensus.Replicas[it.ch.group].Fact(kind, c.Now)
	f.Partition, f.Channel, f.Offset, f.Attempts, f.Delay = it.ch.part.ID, it.ch.State.ID, it.offset, it.Attempts, delay
	if kind == step.FactAssigned {
		f.Client = cn.clientName()
	}
	c.Witness(f)
}

// ReadyClients appends to list the client name of each of a channel's consumers that could
// take a message now. It looks at no more than limit consumers, and appends nothing unless
// this node delivers the channel and its consumers take turns.
func (c *Delivery) ReadyClients(list []string, partition, channel uint32, limit int) []string {
	ch := c.Channel(partition, channel)
	if ch == nil || !ch.leads || ch.Policy.Ordered || c.Stopping != step.Serving {
		return list
	}
	for _, cn := range ch.consumers[:min(limit, len(ch.consumers))] {
		if cn.hasCredit() && c.admits(ch, cn) {
			list = append(list, cn.clientName())
		}
	}
	return list
}

// clientName returns a name that all connections of one client share. For a connection at
// another node, the leader knows only the hash of the client's identity.
func (cn *Consumer) clientName() string {
	if cn.Name != 0 {
		name := [17]byte{'#'}
		return string(strconv.AppendUint(name[:1], cn.Name, 16))
	}
	return cn.Client.Stats().ClientID
}
