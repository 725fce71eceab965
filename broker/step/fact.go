package step

// FactKind is the type of a Fact. It determines which fields are set.
type FactKind uint8

// The facts that a node reports to Loop.Witness.
const (
	FactApplied   FactKind = iota + 1 // The node applied an entry of a data group.
	FactAssigned                      // The leader chose the consumer Client for the message at Offset.
	FactSent                          // The leader passed the message to its consumer, with the count Attempts.
	FactRequeued                      // The leader accepted a request to deliver the message again after Delay.
	FactAdopted                       // A new leader learned that a consumer still holds the message, with the count Attempts.
	FactTakenBack                     // A sent message never reached its consumer, so its count went back to Attempts.
	FactFinished                      // The leader accepted a FIN for the message.
)

// Fact is something that a node has just done to a message or a channel. The simulator
// checks the facts of all nodes against a reference model.
type Fact struct {
	Kind  FactKind
	Group uint32
	Index uint64 // Last entry that the node has applied in Group.
	Term  uint64 // Term of that entry. On a leader this is the current term.
	Leads bool   // The node leads Group.
	Clock int64  // The node's reading of the group's clock, in ns.

	Partition uint32 // For FactApplied, the partition that the entry changed, or 0.
	Channel   uint32 // For FactApplied, the channel that the entry opened, or 0.
	Offset    uint64 // For FactApplied, the first offset that the entry stored or that the opened channel receives.

	Attempts uint16
	Delay    int64  // In ns.
	Client   string // Name of the client, which is the same for all of its connections.

	Entry   uint8  // Kind of the applied entry.
	Payload []byte // Payload of the applied entry. It is valid only during the call.
	Next    uint64 // Offset of the partition's next message after the entry.
	Name    string // "topic/channel" of the opened channel.
}
