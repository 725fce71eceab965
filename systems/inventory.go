package systems

import "context"

// Inventory is a System that can report that a topic or channel does not exist. At the end
// of a run, the harness uses it to report topics and channels that vanished.
//
// Some systems auto-create any topic or channel that a client names. Such a system can
// implement Inventory only if it can distinguish the one that Create made from a new one of
// the same name. The built-in systems detect these losses:
//
//	system                   topic                      channel
//	NATS                     yes                        unless a restarted consumer created it again
//	Kafka, RabbitMQ streams  yes                        no: a missing group proves nothing
//	RabbitMQ queues          even if declared again     even if declared again
//	Redis                    even if created again      unless a consumer created it again
//	ActiveMQ Artemis         unless created again       even if created again
//	NSQ, beanstalkd, Pestle  no                         no
type Inventory interface {
	// Missing asks one node whether a topic or, if channel is not "", a channel of the
	// topic is missing. It returns "" if the object from Create still exists, and otherwise
	// a clause for the report that describes the evidence.
	//
	// It returns an error if the node cannot know, for example because it is unreachable,
	// still loading or without a leader. The error is errors.ErrUnsupported if the system
	// can never know.
	Missing(ctx context.Context, n Node, topic, channel string) (evidence string, err error)

	// LossKeywords returns lower-case phrases. The lines of a node's log that contain one may
	// explain a vanished topic or channel, and are quoted in the report.
	LossKeywords() []string
}
