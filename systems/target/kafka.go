//det:ring0

package target

func kafka() Kind {
	return Kind{
		Name: "kafka", About: "Apache Kafka",
		Nodes:    []int{1, 3},
		Versions: true,
		Settings: []Setting{
			{Name: "acks", About: "whose copy a producer waits for: that of all replicas in sync (acks=all), of the leader (1) or of nobody (0)", Choices: []string{"all", "leader", "none"}},
			{Name: "positions", About: "who knows how far a channel has read: its consumer group, or its one consumer, by its own state file; early: the group, which is told of each message before that is worked on", Choices: []string{"group", "reader", "early"}},
			{
				Name: "controller", About: "who leads the metadata: the brokers themselves, or a process apart, which gets no faults", Choices: []string{"brokers", "apart"}, AtStart: true,
				Cannot: map[string]Reasons{"apart": {MetadataLeader: "the controller is a separate process, which gets no faults"}},
			},
			{Name: "transactions", About: "whether producers send in transactions, of which every tenth is aborted, and whether a slow network delivers its messages, or a second copy of the request that ends it, only afterwards; late: the one and the other in turn", Choices: []string{"no", "yes", "late", "late-messages", "late-ends"}},
			{Name: "partitions", About: "of the topic; each keeps its order", Least: 1, Most: 64},
		},
		Can: []Capability{Batch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks},
		Cannot: clientLibraryLimits().
			and("a log holds nothing back", Defer).
			and("a log takes nothing back", Requeue, RequeueDelay).
			and("a log knows no leases", Lease, Touch).
			and("a log knows no leases: what is not finished comes again only when its consumer has gone", Forget).
			and("a log can neither be paused nor emptied", Operate).
			and("Pestle formats a broker's data directory once per run, and Kafka does not start on an empty one", Wipe).
			and("the voters of the KRaft quorum are fixed when the cluster is formatted", Replace),
	}
}
