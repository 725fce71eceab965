//det:ring0

package target

func redis() Kind {
	return Kind{
		Name: "redis", port: 6379, About: "Redis Streams", SharesTopics: true, TakesConfig: true, BacklogInMemory: true,
		product: "Redis", flagExample: "--maxmemory=1gb",
		assumes: redisClients, dangers: redisDangers, headline: []string{"appendonly", "appendfsync", "maxmemory-policy"},
		unsafeDefaults: Properties{{Name: "appendonly", Value: "no"}, {Name: "appendfsync", Value: "everysec"}},
		risks: []risk{
			{setting: "appendonly", values: []string{"no"}, after: BrokerEnded, why: "keeps new messages only in memory", remedy: "yes", change: "set appendonly yes and appendfsync always", isReadBack: true},
			{setting: "appendfsync", values: []string{"everysec", "no"}, after: PowerWasLost, why: "acknowledges a message before it is synced, so a power loss can lose it", remedy: "always", change: "set appendfsync always", isReadBack: true},
			{setting: "acks", values: []string{"primary"}, after: BrokerEnded, cluster: true, why: "acknowledges a message before the replicas have it, so a failover can lose it", remedy: "all", change: "make each producer call WAIT for every replica after XADD, and send again if fewer answer; min-replicas-to-write alone only limits the loss"},
		},
		Logins: Logins{Password: true, PasswordAlone: true, Advice: "it takes password_env or password_file, with user for an ACL user"},
		Names:  []string{"group", "field"}, Punctuation: "._-:/{}@#+=|", URLPrefix: "redis://",
		Model:        "Redis Streams. A topic is a stream, and a channel is a consumer group. A three-node cluster has a primary and two replicas, with a sentinel that handles failover.",
		Installation: "Redis 6.2 or later is required. By default, `pestle systems install` takes the newer of conda-forge's 8.8.0 and apt's release. conda-forge requires micromamba, mamba or conda. If no release is installed, Pestle uses the `redis-server` on `PATH`.",
		Nodes:        []int{1, 3},
		pace:         recoveryTimes{cluster: 6, notice: 30}, // a sentinel's down-after-milliseconds
		Versions:     true,
		Settings: []Setting{
			{Name: "appendonly", About: "whether a server logs every write to an append-only file (AOF)", Choices: []string{"yes", "no"}, AtStart: true},
			{Name: "appendfsync", About: "how often a server syncs its append-only file; waitaof means everysec with producers that wait for the sync with WAITAOF, and always before Redis 7.2", Choices: []string{"always", "everysec", "no", "waitaof"}, AtStart: true},
			{Name: "acks", About: "whether a producer waits for all replicas with WAIT (all), or only for the primary (primary)", Choices: []string{"all", "primary"}},
			thresholdsSetting("a server rewrites its append-only file whenever it has grown by a tenth"),
		},
		Can: []Capability{Batch, Lease, Forget, Touch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks, Wipe, ReplicaRead},
		Cannot: clientLibraryLimits().
			and("a stream cannot delay the delivery of a message", Defer).
			and("a consumer cannot requeue an entry; an unacknowledged entry is redelivered after workload.msg_timeout", Requeue, RequeueDelay).
			and("Pestle does not implement pausing and emptying a stream", Operate).
			and("Pestle does not implement replacing a Redis server", Replace),
	}
}
