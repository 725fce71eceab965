package systems

import (
	"context"
	"errors"
)

// TopicOperator is a System that can run the side topics of workload.topics, each of which has its
// own settings, lanes and operations. The capability target.ManyTopics needs such a system.
type TopicOperator interface {
	ReplicaReader

	// TopicRules returns the names of the rules that the system documents for such a topic.
	TopicRules(t SideTopic) []string

	// OpenTopic connects to a node. The topic need not exist.
	OpenTopic(ctx context.Context, n Node, t SideTopic) (TopicSession, error)

	// LanesIn returns the lanes that a ReplicaContent with the given Part stores.
	LanesIn(part string) []string
}

// SideTopic is one of the topics of workload.topics.
type SideTopic struct {
	Name     string
	Settings map[string]string
}

// TopicSession is a connection for one side topic. Each method makes one attempt. An error that
// wraps ErrRefused says that the attempt surely changed nothing; after any other, it may still
// take effect. Only Send is called concurrently.
type TopicSession interface {
	// Send publishes a message to a lane, and returns its position. Positions grow within a lane.
	Send(ctx context.Context, lane, body string) (position int64, err error)

	// Receive returns up to the given number of unfinished messages of the lane's consumer. It
	// waits only briefly if there are none.
	Receive(ctx context.Context, lane string, most int) ([]TopicDelivery, error)

	// Backlog returns how many messages the lane's consumer has yet to finish.
	Backlog(ctx context.Context, lane string) (int64, error)

	// Request returns nil once the system has accepted the request. It does not wait for the replicas.
	// Creating what exists succeeds. Deleting what does not exist may return ErrAbsent.
	Request(ctx context.Context, r TopicRequest) error

	Close()
}

// ErrAbsent means that the topic or consumer that was to be deleted does not exist.
var ErrAbsent = errors.New("it does not exist")

// TopicDelivery is a message that the consumer of a lane has received.
type TopicDelivery struct {
	Body     string
	Position int64

	// Finish returns nil once the system has confirmed that the message is finished. It is called
	// only after the earlier deliveries of the same Receive were finished.
	Finish func(context.Context) error
}

// TopicRequest is an administrative request for a side topic.
type TopicRequest struct {
	Name     string
	Lane     string // the lane or consumer that it concerns, or ""
	Position int64  // for a removal, the position of the message, or the first position that stays
	Replicas int    // the number of replicas that the topic has afterwards
	Turn     int    // differs between the requests of a topic, for one that chooses among brokers or filters
	Members  []Node // the cluster's current members; some may be down
}
