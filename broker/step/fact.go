package step

// FactKind is the type of a Fact. It determines which fields are set.
type FactKind uint8

// The facts that a node reports to Loop.Witness. All but the first and the last come from a group's leader.
const (
	FactApplied   FactKind = iota + 1 // The node applied an entry of a data group.
	FactAssigned                      // Consumer was chosen for the message at Offset.
	FactSent                          // The message was passed to its consumer, with the count Attempts.
	FactRequeued                      // The message is to be delivered again after Delay.
	FactAdopted                       // A consumer still holds the message from an earlier leader or session, with the count Attempts.
	FactTakenBack                     // The message never reached its consumer, so its count went back to Attempts.
	FactFinished                      // A FIN for the message was accepted.

	FactStarted      // The channel's delivery starts afresh from the replicated state.
	FactStopped      // The channel's delivery has stopped.
	FactProposed     // An entry was proposed that is valid only in this term.
	FactAnswered     // An Answer other than FIN was accepted.
	FactRefused      // An Answer was refused.
	FactLeft         // Consumer has left the channel.
	FactReturned     // The message is back at its place in line, without a failure.
	FactBatchOverdue // The message is about to time out while others of its HTTP pull are unanswered.
	FactTimedOut     // The message's lease has ended.
	FactDying        // The message waits to become a dead letter.
	FactRevived      // The message no longer does, because the policy has changed.
	FactExpired      // The message was given up because of the limit Reason.
	FactPausing      // The channel pauses itself, because too many of its messages have died.
	FactCommitted    // The node is about to apply the entry of Proposal, in any group.
)

// FactProposal identifies a proposal: its node, that node's incarnation, and its number there.
type FactProposal struct{ Ticket, Node, Life uint64 }

// FactConsumer identifies one subscription to a channel of a partition.
type FactConsumer struct {
	Node, Conn uint64 // The connection.
	Rank       uint64 // Distinguishes the subscriptions of one connection.
	Relayed    bool   // The connection's node times the leases.
	Pool       bool   // It stands for the HTTP workers of a node.
}

// Fact is something that a node has just done to a message or a channel. The simulator
// checks the facts of all nodes against a reference model.
type Fact struct {
	Kind  FactKind
	Group uint32
	Index uint64 // Last entry that the node has applied in Group.
	Term  uint64 // Term of that entry. On a leader this is the current term.
	Leads bool   // The node leads Group.
	Clock int64  // The node's reading of the group's clock, in ns.
	Mono  int64  // The node's monotonic time, in ns.

	Partition uint32 // For FactApplied, the partition that the entry changed, or 0.
	Channel   uint32 // For FactApplied, the channel that the entry opened, or 0.
	Offset    uint64 // For FactApplied, the first offset that the entry stored or that the opened channel receives.

	Attempts    uint16
	Delay       int64  // In ns.
	Client      string // Name of the client, which is the same for all of its connections.
	Consumer    FactConsumer
	Shares      bool // The consumer may also hold messages of other partitions.
	IsReference bool // For FactSent, the consumer's node reads the message, and gives it back if it has a time to live.
	Answer      Answer
	Reason      string
	Credit      int64 // For FactExpired, the number of messages that consumers have asked for and not received.

	Timeout, MaxTimeout int64 // The length of the consumer's leases, and its limit after TOUCH, in ns.
	Started, Until      int64 // For FactAdopted, the monotonic times of the lease.

	Proposal FactProposal

	Result  any    // For FactApplied, the *state.Applied. It is valid only during the call.
	Entry   uint8  // Kind of the entry.
	Payload []byte // Payload of the entry. It is valid only during the call.
	Next    uint64 // Offset of the partition's next message after the entry.
	Name    string // "topic/channel" of the opened channel.
}
