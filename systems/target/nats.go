//det:ring0

package target

func nats() Kind {
	return Kind{
		Name: "nats", About: "NATS with JetStream",
		Model:        "NATS with JetStream. A topic is a stream, and a channel is a durable pull consumer.",
		Installation: "`pestle systems install` builds any release of NATS from source (the newest by default), so it requires Go. If no release is installed, Pestle uses the `nats-server` on `PATH`. For releases before 2.10, set `sync_interval: 2m` under `target.settings`.",
		Nodes:        []int{1, 3},
		HTTP:         true,
		Versions:     true,
		Settings: []Setting{
			{Name: "sync_interval", About: "how often a server syncs its files to disk", Choices: []string{"always", "2m"}, AtStart: true},
			{Name: "storage", About: "where the stream stores its messages", Choices: []string{"file", "memory"}},
			{Name: "replicas", About: "whether the stream is replicated to three servers (all) or stored on only one (one)", Choices: []string{"all", "one"}},
			{
				Name: "retention", About: "whether the stream retains every message (limits), or only those that some consumer has not acknowledged (interest)", Choices: []string{"limits", "interest"},
				Cannot: map[string]Reasons{"interest": Reasons{}.and("with interest retention, a stream does not retain messages for consumers that are created later", LateSubscriber, LateChannel)},
			},
		},
		Can: []Capability{Lease, Requeue, RequeueDelay, Forget, Touch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe},
		Cannot: clientLibraryLimits().
			and("a stream cannot delay the delivery of a message", Defer).
			and("Pestle's client for this system publishes one message at a time", Batch).
			and("Pestle does not implement pausing and emptying a stream", Operate).
			and("Pestle does not implement replacing a NATS server", Replace),
	}
}
