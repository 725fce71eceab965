//det:ring0

package target

import "pestle/hazards"

func rabbitmq() Kind {
	const onlyQuorum = "Pestle reads the replicas of quorum queues only"
	return Kind{
		Name: "rabbitmq", port: 5672, httpPort: 15672, About: "RabbitMQ", SharesTopics: true, TakesConfig: true,
		product: "RabbitMQ",
		assumes: rabbitMQClients, dangers: rabbitMQDangers, stalls: rabbitMQStalls, replicas: "x-quorum-initial-group-size",
		headline: []string{"x-queue-type", "x-quorum-initial-group-size", "ha-mode", "ha-params"},
		risks: []risk{
			{setting: "messages", values: []string{"transient"}, after: BrokerEnded, why: "lets a classic queue drop its messages in a restart", remedy: "persistent", change: "publish with delivery_mode=2, and wait for the publisher confirm"},
			{setting: "queues", values: []string{"mirrored"}, after: BrokerEnded, cluster: true, why: "can promote a mirror that lacks confirmed messages", remedy: "quorum", change: "declare the queues with x-queue-type=quorum", isReadBack: true},
		},
		WithoutHTTP: Reasons{}.and("only the management API lists the queues and their leaders", Leader, MetadataLeader, TopicAdmin),
		Logins:      Logins{Password: true, VHost: true, Advice: "it takes user with password_env or password_file, or cert and key, and a vhost that the user may use"},
		Names:       []string{"queue", "queue_type", "exchange_type", "routing_key", "content_type"}, Punctuation: "._-:/{}@#+=|", URLPrefix: "amqp://guest:guest@",
		Model: "RabbitMQ queues, reached over AMQP 0-9-1. A topic is a fanout exchange, and a channel is a queue bound to it. " +
			"RabbitMQ 4 drops a message of a quorum queue after 20 redeliveries by default, so Pestle declares its own queues with an `x-delivery-limit` of one billion. In a run with an application or a client program, which may declare them again, they keep the default, and `queue_version`, `queue_mode` and `priority_queues` do not apply. " +
			"Pestle changes replicas and nodes only with quorum queues. A new node joins through peer discovery, and gets replicas only of the queues that have too few. Before a node is removed, its replicas move to other nodes if there are enough. " +
			"An upgrade that names no version goes to the newest installed release that RabbitMQ can reach in one step, and `then: finalize` enables all stable feature flags. " +
			"These operations call the functions behind RabbitMQ's command-line tools through `erl_call`, so they need Erlang 23 or later and nodes that the run starts.",
		EmulatedCost: rabbitMQEmulatedCost,
		Installation: "By default, `pestle systems install` takes the newer of conda-forge's 4.2.5 and apt's release. conda-forge requires micromamba, mamba or conda. If no release is installed, Pestle uses the RabbitMQ in `/usr/lib/rabbitmq`.",
		Nodes:        []int{1, 3},
		pace:         recoveryTimes{alone: 10, cluster: 15, notice: 75}, // Erlang's net_ticktime, and its next tick
		HTTP:         true,
		Versions:     true,
		Settings: []Setting{
			{
				Name: "queues", About: "the type of the queues (mirrored means classic queues with a mirror on every node, before RabbitMQ 4.0)", Choices: []string{"quorum", "classic", "mirrored"},
				property: "x-queue-type",
				Cannot:   map[string]Reasons{"classic": {ReplicaRead: onlyQuorum}, "mirrored": {ReplicaRead: onlyQuorum}},
			},
			{Name: "messages", About: "whether messages survive a restart of the node; the delivery_mode 2 is persistent, and 1 is transient", Choices: []string{"persistent", "transient"}, Spellings: map[string]string{"2": "persistent", "1": "transient"}},
			{
				Name: "dead_lettering", About: "whether each message, and each requeue, passes a delay queue that forwards it as a dead letter, and with which strategy; without quorum queues, at-least-once is the same as none", Choices: []string{"none", "at-least-once", "at-most-once"}, Unlisted: true, Since: map[string]string{"at-least-once": "3.10", "at-most-once": "3.10"},
				Cannot: map[string]Reasons{"at-most-once": {ReplicaRead: "a dead letter is in no queue while it is forwarded at most once"}},
			},
			{Name: "bindings", About: "whether the binding of a new channel is only confirmed, or also flushed to disk by a further change of the metadata", Choices: []string{"confirmed", "flushed"}, Unlisted: true},
			declarationsSetting(),
			{Name: "partition_handling", About: "RabbitMQ's cluster_partition_handling: whether the sides of a partition go on (ignore), the smaller side stops (pause_minority), or the losing side restarts afterwards (autoheal); it has no effect from RabbitMQ 4.3 on", RemovedIn: "4.3", Choices: []string{"ignore", "pause_minority", "autoheal"}, AtStart: true, Unlisted: true},
			{Name: "queue_version", About: "the storage format of classic queues; the default is version 1 before RabbitMQ 4.0", Choices: []string{"default", "v2"}, Unlisted: true, Since: map[string]string{"v2": "3.10"}},
			{Name: "queue_mode", About: "whether classic queues keep their messages only on disk (lazy); RabbitMQ ignores the mode from 3.12 on", Choices: []string{"default", "lazy"}, Unlisted: true},
			{Name: "priority_queues", About: "whether classic queues have a store for each of three priorities; all messages have the lowest", Choices: []string{"no", "yes"}, Unlisted: true},
			forInstalled(Setting{Name: "shared_store", About: "which messages classic queues keep in the node's shared message store: those from 4,096 bytes on (large), or all", Choices: []string{"large", "all"}}),
			logThresholdsSetting("a node rolls its write-ahead log every 1,024 entries and its segments every 256, and may take a snapshot as often; the shared store of classic queues has files of 256 KiB, and a version 1 index flushes its journal every 256 entries"),
		},
		Can:                []Capability{Requeue, Leader, MetadataLeader, PeerLinks, Wipe, TopicAdmin, Reassign, SetReplicas, Resize, Upgrade, FinishUpgrade, ReplicaRead},
		ReadsUnreadChannel: true,
		MovesLeaders:       true,
		cannotElsewhere:    Reasons{ReplicaRead: "only erl_call can read a follower, and Pestle knows the cookie only of the nodes that it starts"},
		Actions: []Action{
			{Name: "rebalance", About: "spreads the leaders of all queues evenly over the nodes", Cluster: true},
			{Name: "maintenance", About: "puts the target into maintenance mode for 3 s, which closes its client connections and moves its leaders", Cluster: true},
			{Name: "enable-feature-flags", About: "enables one feature flag, or all stable ones", Value: "the name of the flag, such as khepri_db"},
			{Name: "recreate-queue", About: "deletes the queue of a channel and declares it again", Value: "the name of the channel", RecreatesChannel: true},
		},
		Cannot: clientLibraryLimits().
			and("a queue cannot delay the delivery of a message", Defer).
			and("this system has no atomic batch publish", Batch).
			and("a requeued message is redelivered immediately", RequeueDelay).
			and("deliveries have no timeout", Lease, Touch).
			and("deliveries have no timeout, so an unacknowledged message is redelivered only after its consumer disconnects", Forget).
			and("a consumer's prefetch limit is fixed when it subscribes", Credit).
			and("an exchange does not retain messages for queues that are bound later", LateSubscriber, LateChannel).
			and("Pestle does not implement pausing and emptying a queue", Operate).
			and("Pestle does not implement replacing a RabbitMQ node", Replace),
	}
}

func rabbitmqStream() Kind {
	return Kind{
		Name: "rabbitmq-stream", port: 5552, httpPort: 15672, About: "RabbitMQ streams",
		product: "RabbitMQ", assumes: rabbitMQStreamClients,
		headline: []string{"initial-cluster-size"}, replicas: "initial-cluster-size", stalls: rabbitMQStreamStalls,
		WithoutHTTP:  Reasons{},
		Logins:       Logins{Password: true, VHost: true, Advice: "it takes user with password_env or password_file, or cert and key, and a vhost that the user may use"},
		URLPrefix:    "rabbitmq-stream://guest:guest@",
		Settings:     []Setting{declarationsSetting()},
		Model:        "RabbitMQ streams, reached over the stream protocol. A topic is a stream, and a channel is a consumer group with a single active consumer.",
		EmulatedCost: rabbitMQEmulatedCost,
		Installation: "RabbitMQ 3.11 or later is required (4.2.5 by default). Releases come from the same sources as those of `rabbitmq`, but are installed separately.",
		Nodes:        []int{1, 3},
		pace:         recoveryTimes{alone: 10, cluster: 15, notice: 75}, // Erlang's net_ticktime, and its next tick
		HTTP:         true,
		Versions:     true,
		fragile: map[hazards.Fragility]string{
			hazards.FragileBlackout: "Streams never sync their writes, and rely on the other replicas.",
		},
		Can: []Capability{Credit, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe, Upgrade, FinishUpgrade},
		Cannot: clientLibraryLimits().
			and("a log cannot delay the delivery of a message", Defer).
			and("a consumer of a log cannot requeue a message", Requeue, RequeueDelay).
			and("deliveries have no timeout", Lease, Touch).
			and("deliveries have no timeout, so an uncommitted message is redelivered only after its consumer leaves the group", Forget).
			and("a log cannot be paused or emptied", Operate).
			and("the broker confirms each message separately, so a batch is not atomic", Batch).
			and("RabbitMQ cannot list a stream's consumer groups, so Pestle knows only the groups that it created in advance", LateSubscriber).
			and("Pestle does not implement replacing a RabbitMQ node", Replace),
	}
}

const rabbitMQEmulatedCost = "one node took 200 CPU seconds to start and serve a queue for five seconds"

func declarationsSetting() Setting {
	return forInstalled(Setting{
		Name: "declarations", About: "whether a new quorum queue or stream is only confirmed, or the node must also flush its list of Raft groups to disk",
		Choices: []string{"confirmed", "flushed"}, Unlisted: true,
	})
}
