//det:ring0

package target

func redis() Kind {
	return Kind{
		Name: "redis", About: "Redis with its streams",
		Nodes:    []int{1, 3},
		Versions: true,
		Settings: []Setting{
			{Name: "appendonly", About: "whether a server writes down what it does", Choices: []string{"yes", "no"}, AtStart: true},
			{Name: "appendfsync", About: "when it syncs that", Choices: []string{"always", "everysec", "no"}, AtStart: true},
			{Name: "acks", About: "whose copy a producer waits for, when a primary has replicas: that of all (WAIT), or of the primary alone", Choices: []string{"all", "primary"}},
		},
		Can: []Capability{Batch, Lease, Forget, Touch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe},
		Cannot: clientLibraryLimits().
			and("a stream delivers at once", Defer).
			and("a consumer group takes nothing back; what is not confirmed comes again after its lease", Requeue, RequeueDelay).
			and("a stream can neither be paused nor emptied", Operate).
			and("Pestle does not replace servers of Redis", Replace),
	}
}
