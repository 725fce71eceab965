//det:ring0

package target

func nats() Kind {
	const oneConsumer = "a work queue allows only one durable consumer for a subject"
	const uncopied = "a stream with a source gets a message only after its acknowledgement"
	return Kind{
		Name: "nats", port: 4222, httpPort: 8222, About: "NATS with JetStream", SharesTopics: true, TakesConfig: true,
		product: "NATS", assumes: natsClients,
		topics:  natsTopics(),
		files:   fileLayout{size: 32_000, overhead: 34 + len("NATS/1.0\r\nNats-Msg-Id: \r\n\r\n"), named: true},
		dangers: natsDangers, stalls: natsStalls, replicas: "num_replicas",
		headline:       []string{"storage", "num_replicas", "retention", "sync_interval"},
		unsafeDefaults: Properties{{Name: "sync_interval", Value: "2m0s"}},
		risks: []risk{
			{setting: "storage", values: []string{"memory"}, after: BrokerEnded, why: "keeps the stream only in memory", remedy: "file", change: "create the stream with storage: file", isReadBack: true},
			{setting: "sync_interval", values: []string{"2m", "default"}, after: PowerWasLost, why: "acknowledges a message before it is synced, so a power loss can lose it", remedy: "always", change: "set sync_interval: always in the block jetstream of each server", isReadBack: true},
			{setting: "replicas", values: []string{"one"}, after: BrokerEnded, cluster: true, why: "keeps the stream on a single server", remedy: "all", change: "give the stream num_replicas: 3"},
		},
		WithoutHTTP: Reasons{}.and("only the monitoring port shows the metadata leader and the replicas", MetadataLeader, Reassign, SetReplicas),
		Logins:      Logins{Password: true, Token: true, CredentialsFile: true, Advice: "it takes user with password_env or password_file, token_env or token_file, credentials_file, or cert and key"},
		Names:       []string{"group", "subject"}, Punctuation: "_-", URLPrefix: "nats://",
		Model:        "NATS with JetStream. A topic is a stream, and a channel is a durable consumer.",
		Installation: "`pestle systems install` builds any release of NATS from source (the newest by default), so it requires Go. If no release is installed, Pestle uses the `nats-server` on `PATH`. For releases before 2.10, set `sync_interval` under `target.settings` to `2m` or `best`; `targets/nats` already does.",
		Nodes:        []int{1, 3},
		pace:         recoveryTimes{cluster: 6, notice: 20}, // two elections
		HTTP:         true,
		Versions:     true,
		Settings: []Setting{
			{
				Name: "sync_interval", About: "how often a server syncs its files to disk: always, or at an interval such as 10s or 2m; best means always from 2.10 on, and 2m with kills in place of power losses for an older target.version; default is the same as 2m, but targets/nats then cuts the power of only one server", Choices: []string{"always", "2m", "best", "default"}, AtStart: true,
				Durations: "2m", SyncsSince: map[string]string{"best": "2.10"},
			},
			{Name: "storage", About: "where the stream stores its messages", Choices: []string{"file", "memory"}, property: "storage"},
			{Name: "replicas", About: "whether the stream is replicated to three servers (all) or stored on only one (one)", Choices: []string{"all", "one"}, Spellings: map[string]string{"3": "all", "1": "one"}, property: "replicas"},
			{
				Name: "retention", About: "whether the stream retains every message (limits), only those that some consumer has not acknowledged (interest), or each message until its one consumer acknowledges it (workqueue)", Choices: []string{"limits", "interest", "workqueue"},
				property: "retention",
				Cannot: map[string]Reasons{
					"interest":  Reasons{}.and("with interest retention, a stream does not retain messages for consumers that are created later", LateSubscriber, LateChannel),
					"workqueue": {LateChannel: oneConsumer},
				},
				OneChannel: map[string]string{"workqueue": oneConsumer},
			},
			{
				Name: "source", About: "whether producers publish to the stream itself (none), or to a second stream with the given retention, from which the stream sources its messages", Choices: []string{"none", "limits", "workqueue"}, Unlisted: true,
				Cannot: map[string]Reasons{"limits": {ReplicaRead: uncopied}, "workqueue": {ReplicaRead: uncopied}},
			},
			{Name: "max_age_seconds", About: "the age at which the stream discards a message; 0 means never", Most: 86400, Unlisted: true},
			{Name: "max_messages", About: "how many messages the stream holds before it discards the oldest; 0 means no limit", Most: 1_000_000_000, Unlisted: true},
			{Name: idempotence, About: "whether a second copy of a message is a violation only with workload.delivery idempotent (explicit), or also with at-least-once (auto); producers always send message IDs, which a stream remembers for two minutes of its wall clock or for max_age_seconds if that is less, and after a restart only for the messages that it still has", Choices: []string{"explicit", "auto"}, Unlisted: true},
			{Name: "double_ack", About: "whether the server's answer to a consumer's acknowledgement means only that it arrived (received), or that the message must never be delivered again (final); NATS promises that only with several replicas", Choices: []string{"received", "final"}, Unlisted: true},
			{Name: "ping_interval", About: "how often a server pings its clients and routes; it closes a connection after two unanswered pings", Choices: []string{"2m", "10s"}, AtStart: true, Unlisted: true},
			{Name: "shutdown", About: "how a stop, a rolling restart or an upgrade ends a server: with SIGTERM, or in lame duck mode", Choices: []string{"sigterm", "lame-duck"}, AtStart: true, Unlisted: true},
			forInstalled(Setting{
				Name: "encryption", About: "the cipher with which a server encrypts its files", Choices: []string{"none", "chacha", "aes"},
				Since: map[string]string{"chacha": "2.3", "aes": "2.9"},
			}),
			forInstalled(Setting{
				Name: "compression", About: "how a stream compresses its full blocks", Choices: []string{"none", "s2"},
				Since: map[string]string{"s2": "2.10"},
			}),
			forInstalled(Setting{
				Name: "consumers", About: "whether a channel is a pull consumer, or a push consumer with flow control, which has up to 64 messages in flight (12 on one server) whatever in_flight says; a run with an application or a client program always pulls", Choices: []string{"pull", "push"},
				Cannot: map[string]Reasons{"push": {Credit: "the server decides how many messages a push consumer has in flight"}},
			}),
			forInstalled(Setting{
				Name: "purges", About: "whether the action purge may remove finished messages, in which case the stream is not read back at the end", Choices: []string{"never", "finished"},
				Cannot: map[string]Reasons{"finished": Reasons{}.and("a purged stream does not retain messages for consumers that are created later", LateSubscriber, LateChannel)},
			}),
			exactThresholdsSetting("a stream without max_messages has blocks of 32,000 bytes"),
		},
		Actions: []Action{
			{Name: "step-down", About: "make the stream's leader step down", Cluster: true},
			{Name: "consumer-step-down", About: "make the leader of every durable consumer step down", Cluster: true},
			{Name: "meta-step-down", About: "make the metadata leader step down", Cluster: true},
			{Name: "peer-remove", About: "take the target's replica out of the stream, so that NATS builds a new one on a server that has none", Cluster: true},
			{Name: "update-stream", About: "update the configuration of the stream to which the producers publish", Value: "a JSON object with the fields to change; by default the description changes"},
			{Name: "update-consumer", About: "update the configuration of every durable consumer", Value: "a JSON object with the fields to change; by default the description changes"},
			{Name: "purge", About: "remove the messages that every consumer has acknowledged; it needs the setting purges"},
			{Name: "extra-consumer", About: "create another durable consumer of the stream, take a message, and delete the consumer"},
		},
		Can: []Capability{
			Lease, Requeue, RequeueDelay, Forget, Touch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe,
			Replace, Resize, Upgrade, TopicAdmin, Reassign, SetReplicas, Values, ManyTopics, ReplicaRead,
		},
		ReadMovesLeaders: true,
		MovesLeaders:     true,
		Cannot: clientLibraryLimits().
			and("a stream cannot delay the delivery of a message", Defer).
			and("Pestle's client for this system publishes one message at a time", Batch).
			and("Pestle does not implement pausing and emptying a stream", Operate).
			and("NATS has no internal streams", ReassignInternal).
			and("an upgrade of NATS has no final step", FinishUpgrade),
		CannotAlone: Reasons{}.and("a standalone server cannot become part of a cluster and keep its streams; start with target.nodes 3 and target.settings.replicas one", Replace, Resize, Reassign, SetReplicas),
	}
}
