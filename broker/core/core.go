package core

import (
	"pestle/broker/internal/client"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/relay"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Core is the state machine of one broker node. Recovery.Finish creates it.
type Core struct {
	*step.Loop
	*state.Shared // Replicated state. Only committed entries change it.

	writer    *storage.Writer
	peers     *cluster.Peers
	consensus *consensus.Consensus
	delivery  *delivery.Delivery
	relay     *relay.Relay
	clients   *client.Clients

	// The remaining fields are local to this node and do not survive a restart.
	recoveredAccess uint64        // Index of the last change of the access rules that recovery found in the log, or 0.
	statsRequests   []statsJob    // Statistics requests to answer after the current batch of events.
	statsLater      step.Deadline // Set while statistics requests wait for the next step.
	timerWork       state.Work    // Work that expired deadlines have done since the last Settle.
	timersBehind    bool          // Deadlines that have passed may be waiting for the next step.

	graceDeadline step.Deadline // Set while consumers may finish their messages before a graceful stop.
	stopDeadline  step.Deadline // Limits how long a graceful stop waits.
	stopTimedOut  bool          // Set once stopDeadline has passed.
	startWall     int64
}

// Ready reports whether recovery is complete and clients are served.
func (c *Core) Ready() bool { return c.Recovered }

// NextDeadline returns the monotonic time at which Step must be called with EvTimer if no
// other event arrives first. It returns false if no deadline is set. The result can change
// with every Step.
func (c *Core) NextDeadline() (mono int64, ok bool) { return c.Deadlines.Next() }

// Unparsed returns the number of buffered input bytes of a connection, which wait for the
// rest of their command or for their turn, and the size that the command has announced.
func (c *Core) Unparsed(id step.ConnID) (held, announced int64) { return c.clients.Unparsed(id) }

// NextFileCanWait reports whether the driver may take its time over an FxCreate. The result can
// change with every Step.
func (c *Core) NextFileCanWait() bool { return c.writer.NextFileCanWait() }

// Unanswered returns the approximate memory of the publishes that wait for a response, in
// bytes: their bodies, plus a fixed amount for each publish and each message.
func (c *Core) Unanswered() int64 { return c.clients.Unanswered }
