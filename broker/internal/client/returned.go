package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A topic may have grown while this node was away. After each absence, the publishes whose partition
// depends on the count therefore wait for one barrier in the metadata group.

// metadataCatchUp is the state of that wait.
type metadataCatchUp struct {
	absences uint64          // the value of Consensus.Absences when the last successful barrier was proposed
	topics   map[string]bool // the topics with waiting publishes; nil unless a barrier is pending
}

// mayMisroute reports whether a publish must wait for the barrier. So must the later ones to its
// topic, which would overtake it.
func (c *operations) mayMisroute(op *operation, t *state.Topic) bool {
	switch {
	case c.catchUp.absences == c.consensus.Absences || c.peers.Identity.Level < state.Level3:
		return false
	case c.catchUp.topics[t.Name]:
		return true
	case op.partition != nil:
		return *op.partition >= t.PublishWidth()
	}
	return op.routingKey() != nil
}

// awaitMetadata makes a publish wait for the barrier, and reports whether it has failed instead.
func (c *operations) awaitMetadata(op *operation, fx *step.Effects) (over bool) {
	x, p := &c.catchUp, barrier(0)
	if !c.mayPropose(op, p.Group, len(p.Payload), p.Essential, fx) {
		return true
	}
	if x.topics != nil {
		x.topics[op.topic] = true
		return false
	}
	x.topics = map[string]bool{op.topic: true}
	c.Config.Guards.Add(guard.RoutingAfterAbsence)
	absences := c.consensus.Absences
	c.proposeAll(c.Now, []proposal.Proposal{p}, func(code, _ string, fx *step.Effects) {
		if code == "" {
			x.absences = absences
		}
		topics := slices.Sorted(maps.Keys(x.topics))
		x.topics = nil
		for _, topic := range topics {
			c.retryTopic(c.Now, topic, fx)
		}
	}, fx)
	return false
}
