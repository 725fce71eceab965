package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/step"
)

// operations carries publishes, subscriptions and the other requests that need log entries from
// their start to their response. It creates and opens the topics and channels that they wait for.
type operations struct {
	node
	conns *connections

	Works    map[string]*topicWork              // the same map as Clients.Works
	ending   map[uint32]map[uint32][]*operation // delete requests that are applied to the metadata but not yet to the partition, by partition and channel
	settling map[string]*settlingCheck          // by topic name
	newTopics
	catchUp   metadataCatchUp
	creations map[string]*creationCheck // by topic name
	spare     spareOperations

	attended     []*Conn // connections that may have held or withdrawn publishes
	pipelineWork step.Allowance

	arrivals   uint64 // number of operations that have had to wait for a topic
	unanswered *int64 // Clients.Unanswered
}

// RefuseWaiting fails every operation that is waiting for a topic or channel, because an
// entry that would create one was refused.
func (c *operations) RefuseWaiting(why proposal.Refusal, fx *step.Effects) {
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		for _, op := range c.takeWaiting(name) {
			c.refuse(op, why, fx)
		}
	}
}

// GiveUpWaiting fails every client request that is waiting for a topic or channel, because
// the node is permanently excluded from Raft.
func (c *operations) GiveUpWaiting(fx *step.Effects) {
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		for _, op := range c.takeWaiting(name) {
			op.GiveUp(fx)
		}
	}
}

// startWithProposal starts an operation by proposing p, and makes the operation wait for
// that entry.
func (c *operations) startWithProposal(now step.Time, op *operation, p proposal.Proposal, fx *step.Effects) {
	if c.Stopping != step.Serving {
		c.fail(op, codeExiting, StopText, fx)
		return
	}
	op.core = c
	c.Deadlines.After(&op.timer, now, operationTimeout, op)
	if c.proposeFor(op, p, fx) {
		op.Entry.Waiting = []proposal.Waiter{op}
	}
}
