package systems

import "context"

// This file defines the optional interfaces behind the administrative faults. Unless a
// comment says otherwise, a method makes one attempt and returns when ctx is done. The
// harness repeats a failed call, on the next node, so repeating a call must be harmless. Two
// errors end the attempts: ErrRefused for a refusal that the system documents, and
// ErrUnsupported if the release lacks the operation. Neither is a violation.

// TopicAdmin is a System on which side topics can be created and deleted while the workload
// runs. A side topic is replicated like the workload's topic, and keeps its messages until
// ReadTopic reads them. The capability target.TopicAdmin needs such a system.
type TopicAdmin interface {
	// CollidingNames returns two different topic names, made from base, that the system is
	// likely to confuse, such as base+".x" and base+"_x". The system may refuse to create
	// one while the other exists. base has only lower-case letters, digits and hyphens.
	CollidingNames(base string) (a, b string)

	// CreateTopic asks a node to create a side topic. It succeeds if the topic exists.
	CreateTopic(ctx context.Context, n Node, topic string) error

	// DeleteTopic asks a node to delete a side topic with its messages. It succeeds if the
	// topic does not exist.
	DeleteTopic(ctx context.Context, n Node, topic string) error

	// ListTopics returns the topics that a node knows. It may include the workload's topic
	// and internal topics. It must not create anything.
	ListTopics(ctx context.Context, n Node) ([]string, error)

	// PublishTo publishes one message for each body, starting at the node n. It returns nil
	// only if the system has acknowledged all of them as durably as the workload's messages.
	PublishTo(ctx context.Context, n Node, topic string, bodies []string) error

	// ReadTopic returns the bodies of the messages in a side topic, in any order, starting
	// at the node n. A nil error means that the whole topic was read. It may consume the
	// messages; it must then return the bodies that it has consumed even with an error.
	ReadTopic(ctx context.Context, n Node, topic string) ([]string, error)
}

// Administrator is a System that carries out named administrative actions: target.ActionReassign,
// target.ActionSetReplicas, and those in the Actions of its target.Kind.
type Administrator interface {
	// RequestAction asks the node n for an action, and returns nil once the cluster has
	// accepted it.
	RequestAction(ctx context.Context, n Node, a Action) error

	// ActionPending returns "" if an accepted action has taken effect. Otherwise it returns
	// a clause for the report, such as "partition 0 is still on brokers 1 and 2". The
	// harness polls it.
	ActionPending(ctx context.Context, a Action) string
}

// Action is one administrative action. Its fields stay the same in all attempts and polls.
type Action struct {
	ID    int    // distinguishes the actions of a run, for an adapter that must remember what it requested
	Name  string // target.ActionReassign, target.ActionSetReplicas or the name of a target.Action
	Value string // the fault's key "value", or ""

	Topic    string   // the workload's topic
	Channels []string // the workload's channels; only the affected one if target.Action.RecreatesChannel is set
	Internal bool     // for target.ActionReassign: move the system's internal topics instead of Topic
	Replicas int      // the number of replicas that Topic must have afterwards

	// Node is the fault's target. A reassignment moves replicas off this node or, if every
	// member needs one, moves leadership off it.
	Node    Node
	Members []Node // the cluster's current members, ordered by number; some may be down
}

// CatchUpReporter is a System that can report which replicas of a topic are behind. The
// harness waits for the replicas between the steps of a rolling restart or upgrade, and
// requires them to catch up after administrative actions.
type CatchUpReporter interface {
	// Lagging returns the replicas of the workload's topic, or of a side topic, that are
	// missing, offline or out of sync. The workload is running, so a replica that is only a
	// few messages behind does not count. An error means that the state is unknown, for
	// example because the topic has no leader.
	Lagging(ctx context.Context, members []Node, topic string) ([]Lag, error)
}

// Lag describes a replica that has not caught up.
type Lag struct {
	Node   string // name of the broker, or "" if the replica has no broker
	Detail string // a clause for the report, such as "partition 0 is not in the in-sync set"
}

// UpgradeLimiter is a System that cannot be upgraded directly between any two releases. An
// upgrade that names no version goes to the newest installed release that it allows.
type UpgradeLimiter interface {
	// CanUpgrade reports whether the system supports a rolling upgrade between two releases.
	CanUpgrade(from, to string) bool
}

// ClusterAware is a System that needs to know more about the run than its methods' arguments
// say, for example to run a command-line tool of the release that a node is running.
type ClusterAware interface {
	// UseCluster is called once, before any node starts, on the System that receives the
	// harness's calls. Prepare and Command may be called on other System values.
	UseCluster(c Cluster)
}

// Cluster describes the cluster of a run as it changes. It is safe for concurrent use.
type Cluster interface {
	// Site returns the run's directory and all of its nodes, including spare ones.
	Site() Site

	// Members returns the nodes that have been started and not removed or replaced, ordered
	// by number. A node that is joining or leaving is included.
	Members() []Node

	// Release returns the version with which a node was last started, as in
	// target.Target.Version. It changes during an upgrade.
	Release(n Node) string

	// Workload returns the workload's topic and channels.
	Workload() (topic string, channels []string)
}

// DeliveryLimiter is an Administrator with an action that can limit how often a message is
// delivered. A message that reaches the limit must stay stored.
type DeliveryLimiter interface {
	// DeliveryLimit returns the limit that an action sets, or 0 if it sets none.
	DeliveryLimit(a Action) int
}
