//det:ring0

package target

func activemq() Kind {
	return Kind{
		Name: "activemq", port: 61616, About: "ActiveMQ Artemis",
		product: "Artemis", assumes: artemisClients,
		risks: []risk{
			{setting: "messages", values: []string{"transient"}, after: BrokerEnded, why: "keeps messages only in memory", remedy: "durable", change: "send durable messages, which JMS calls DeliveryMode.PERSISTENT"},
		},
		Logins:       Logins{Password: true, Advice: "it takes user with password_env or password_file, or cert and key"},
		Model:        "A single ActiveMQ Artemis broker, reached over AMQP 1.0. A topic is a multicast address, and a channel is a queue on it.",
		Installation: "`pestle systems install` downloads a release from Maven Central (2.40.0 by default), so it requires `mvn` and Java. If no release is installed, Pestle uses the `artemis` on `PATH`.",
		Nodes:        []int{1},
		pace:         recoveryTimes{alone: 6},
		Versions:     true,
		Settings: []Setting{
			{Name: "messages", About: "whether messages survive a restart of the broker", Choices: []string{"durable", "transient"}, Spellings: map[string]string{"PERSISTENT": "durable", "NON_PERSISTENT": "transient"}},
			thresholdsSetting("the journal has files of 1 MiB, and is compacted from two files on"),
		},
		Can: []Capability{Requeue},
		Cannot: clientLibraryLimits().
			and("Pestle's client for this system does not send delayed messages", Defer).
			and("this system has no atomic batch publish", Batch).
			and("a requeued message is redelivered immediately", RequeueDelay).
			and("deliveries have no timeout", Lease, Touch).
			and("deliveries have no timeout, so an unacknowledged message is redelivered only after its consumer disconnects", Forget).
			and("a consumer's prefetch limit is fixed when it subscribes", Credit).
			and("an address does not retain messages for queues that are created later", LateSubscriber, LateChannel).
			and("Pestle does not implement pausing and emptying a queue", Operate).
			and(oneBroker, Leader, MetadataLeader, PeerLinks, Wipe, Replace),
	}
}
