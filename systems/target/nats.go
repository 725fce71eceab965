//det:ring0

package target

func nats() Kind {
	return Kind{
		Name: "nats", About: "NATS with JetStream",
		Nodes:    []int{1, 3},
		HTTP:     true,
		Versions: true,
		Settings: []Setting{
			{Name: "sync_interval", About: "when a server syncs what it has written", Choices: []string{"always", "2m"}, AtStart: true},
			{Name: "storage", About: "where a stream keeps its messages", Choices: []string{"file", "memory"}},
			{Name: "replicas", About: "of a stream: one on each server, or one alone", Choices: []string{"all", "one"}},
			{
				Name: "retention", About: "what a stream keeps: all, as a log, or what some consumer has not acknowledged yet, as a queue", Choices: []string{"limits", "interest"},
				Cannot: map[string]Reasons{"interest": Reasons{}.and("such a stream keeps nothing for consumers that come later", LateSubscriber, LateChannel)},
			},
		},
		Can: []Capability{Lease, Requeue, RequeueDelay, Forget, Touch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe},
		Cannot: clientLibraryLimits().
			and("a stream delivers at once", Defer).
			and("a stream takes one message at a time", Batch).
			and("Pestle does not implement pausing and emptying a stream", Operate).
			and("Pestle does not replace servers of NATS", Replace),
	}
}
