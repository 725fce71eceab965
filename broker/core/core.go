package core

import (
	"pestle/broker/client"
	"pestle/broker/cluster"
	"pestle/broker/consensus"
	"pestle/broker/delivery"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/broker/storage"
)

// Core is one node's broker. It comes out of a Recovery.
type Core struct {
	*step.Loop
	*state.Shared // changed only by what is committed

	writer    *storage.Writer
	peers     *cluster.Peers
	consensus *consensus.Consensus
	delivery  *delivery.Delivery
	clients   *client.Clients

	// This node's own; a restart begins without it.
	curious []*step.Request // asked for statistics in this step

	patience  step.Deadline // of a stop
	hurry     bool          // it has passed
	startWall int64
}

// Ready reports that recovery is complete and clients are served.
func (c *Core) Ready() bool { return c.Recovered }

// NextDeadline returns the monotonic time at which the core wants to be
// stepped with EvTimer, if nothing else happens before; false: never. Ask
// again after each Step.
func (c *Core) NextDeadline() (mono int64, ok bool) { return c.Deadlines.Next() }

// Unparsed returns how many bytes of a connection's input wait for the rest of
// their command, or for their turn, and how many that command has announced.
func (c *Core) Unparsed(id step.ConnID) (held, announced int64) { return c.clients.Unparsed(id) }

// Unanswered returns how many bytes of publishes wait for their answer.
func (c *Core) Unanswered() int64 { return c.clients.Unanswered }
