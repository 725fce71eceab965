//det:ring0

package target

func rabbitmq() Kind {
	return Kind{
		Name: "rabbitmq", About: "RabbitMQ",
		Nodes:    []int{1, 3},
		HTTP:     true,
		Versions: true,
		Settings: []Setting{
			{Name: "queues", About: "their type", Choices: []string{"quorum", "classic"}},
			{Name: "messages", About: "whether producers ask for them to be kept over the end of a node", Choices: []string{"persistent", "transient"}},
		},
		Can: []Capability{Requeue, Leader, MetadataLeader, PeerLinks, Wipe},
		Cannot: clientLibraryLimits().
			and("a queue delivers at once", Defer).
			and("a queue takes one message at a time", Batch).
			and("a queue delivers at once what it takes back", RequeueDelay).
			and("a queue knows no leases", Lease, Touch).
			and("a queue knows no leases: what has no answer comes again only when its consumer has gone", Forget).
			and("a consumer says once how many messages it takes", Credit).
			and("an exchange keeps nothing for queues that come later", LateSubscriber, LateChannel).
			and("Pestle does not implement pausing and emptying a queue", Operate).
			and("Pestle does not replace nodes of RabbitMQ", Replace),
	}
}

func rabbitmqStream() Kind {
	return Kind{
		Name: "rabbitmq-stream", About: "RabbitMQ's streams",
		Nodes:    []int{1, 3},
		HTTP:     true,
		Versions: true,
		Can:      []Capability{Credit, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe},
		Cannot: clientLibraryLimits().
			and("a log holds nothing back", Defer).
			and("a log takes nothing back", Requeue, RequeueDelay).
			and("a log knows no leases", Lease, Touch).
			and("a log knows no leases: what is not finished comes again only when its consumer has gone", Forget).
			and("a log can neither be paused nor emptied", Operate).
			and("each message is confirmed by itself", Batch).
			and("Pestle cannot ask RabbitMQ which groups read a stream, and knows those only that are made before", LateSubscriber).
			and("Pestle does not replace nodes of RabbitMQ", Replace),
	}
}
