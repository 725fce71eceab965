//det:ring0

package target

func activemq() Kind {
	return Kind{
		Name: "activemq", About: "ActiveMQ Artemis",
		Nodes:    []int{1},
		Versions: true,
		Settings: []Setting{
			{Name: "messages", About: "whether producers ask for them to be kept over the end of a broker", Choices: []string{"durable", "transient"}},
		},
		Can: []Capability{Requeue},
		Cannot: clientLibraryLimits().
			and("Pestle asks this system for no delays", Defer).
			and("a queue takes one message at a time", Batch).
			and("a queue delivers at once what it takes back", RequeueDelay).
			and("a queue knows no leases", Lease, Touch).
			and("a queue knows no leases: what has no answer comes again only when its consumer has gone", Forget).
			and("a consumer says once how many messages it takes", Credit).
			and("an address keeps nothing for queues that come later", LateSubscriber, LateChannel).
			and("Pestle does not implement pausing and emptying a queue", Operate).
			and(oneBroker, Leader, MetadataLeader, PeerLinks, Wipe, Replace),
	}
}
