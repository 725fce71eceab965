package systems

import "context"

// ReplicaReader is a System whose replicas can be read one by one. The capability
// target.ReplicaRead needs such a system.
type ReplicaReader interface {
	// ReadReplicas returns what each replica of a topic stores, ordered by channel, part and node.
	// It lists every replica that the system has assigned, whether or not it could be read. It waits
	// for replicas that are behind, for at most about a minute. The error says that the topic's
	// replicas are unknown.
	//
	// The channels matter only to a system that stores each channel's messages separately. A call
	// may move leaders, but changes no message and no consumer's state. Calls for different topics
	// may run concurrently.
	ReadReplicas(ctx context.Context, members []Node, topic string, channels []string) ([]ReplicaContent, error)
}

// ReplicaContent is what one node stores of a topic.
type ReplicaContent struct {
	Node    string // name of the node
	Channel string // the channel whose messages these are; "" if all channels share them
	Part    string // the partition, as in the positions "<partition>/<offset>"; "" if the topic has none

	// Messages may include finished and uncommitted messages.
	Messages []StoredMessage

	// Unread is a clause that says why the replica could not be read, or is not current. If it is "",
	// the replica was read whole, and by the system's own account had applied everything that was
	// acknowledged before the call.
	Unread string
}

// StoredMessage is a message on one replica.
type StoredMessage struct {
	ID       string // ID of an intact message of the workload; "" for any other message
	Body     string // body of a message that has no ID
	Position string // as a producer was told it; "" if the system has no positions
}

// LeaderMover is a System that makes a given broker the leader on request. A target.Kind with
// MovesLeaders needs such a system.
type LeaderMover interface {
	// MoveLeader asks once that a broker leads a topic, and the consumers of its channels if they have
	// leaders of their own. The harness repeats the call until a status poll shows that broker as the leader.
	MoveLeader(ctx context.Context, to Node, topic string, channels []string) error
}
