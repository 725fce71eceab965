//det:ring0

package target

// kafkaModel says how Pestle's terms and operations map to Kafka.
const kafkaModel = "Apache Kafka 3.3 or later in KRaft mode. A channel is a consumer group or a share group. [Kafka's clients](#kafkas-clients) explains the producers, the groups and the copier.\n\n" +
	"- **Retention.** The checker knows the limits that `target.flags` sets with `--override=log.retention.ms=…` (or `minutes`, `hours`, `bytes`). " +
	"A message that is gone after it passed a limit counts as expired, not as lost. The checker does not know the retention of a cluster in `target.running`.\n" +
	"- **`reassign`** moves the replicas off its target, and then elects the preferred leaders. If every broker has a replica, only leadership moves.\n" +
	"- **`set-replicas`** also sets `min.insync.replicas` to a majority of the new count.\n" +
	"- **`add`, `remove` and `replace`** move the replicas of all topics. From Kafka 3.9 on, a run that starts further brokers has a dynamic controller quorum, whose voters change with the brokers. " +
	"Any other run has a static quorum: a new node is only a broker, and a removed one remains a voter that is down. Such a cluster survives no further failure of a voter, unless it has `controller: apart`.\n" +
	"- **`then: finalize`** raises `metadata.version`, and the features for consumer groups, transactions and eligible leader replicas, to the highest level that all brokers support."

func kafka() Kind {
	const useAcksAll = "give the producers acks=all, and the topic min.insync.replicas=2 if it has three replicas"
	return Kind{
		Name: "kafka", port: 9092, About: "Apache Kafka", SharesTopics: true, TakesConfig: true, SessionOutlivesKill: true, AdvertisesCanonicalName: true,
		product: "Kafka", flagExample: "--override=min.insync.replicas=2",
		topics: kafkaTopics(), assumes: kafkaClients,
		dangers: kafkaDangers, stalls: kafkaStalls, replicas: "replication.factor", partitionFlag: "num.partitions",
		headline:       []string{"partitions", "replication.factor", "min.insync.replicas", "acks"},
		unsafeDefaults: Properties{{Name: "min.insync.replicas", Value: "1"}, {Name: "flush.messages", Value: "9223372036854775807"}},
		risks: []risk{
			{setting: "acks", values: []string{"leader"}, after: BrokerEnded, cluster: true, why: "acknowledges a message before the followers have it, so a change of leader can lose it", remedy: "all", change: useAcksAll},
			{setting: "acks", values: []string{"none"}, after: BrokerEnded, why: "counts a message as acknowledged once it is sent", remedy: "all", change: useAcksAll},
			{setting: "acks", values: []string{"all", "leader"}, after: Blackout, why: "acknowledges a message before it is synced, so a power loss of all brokers can lose it", remedy: "synced", change: "give the producers acks=all and the topic flush.messages=1", isReadBack: true},
			{setting: "positions", values: []string{"early"}, after: NoOutage, why: "commits an offset before its message is processed, so a consumer that crashes skips it", remedy: "group", change: "set enable.auto.commit=false and commit after the work"},
		},
		Logins: Logins{Password: true, SCRAM: true, Advice: "it takes user with password_env or password_file and the listener's mechanism, or cert and key"},
		Names:  []string{"group"}, Punctuation: "._-", URLPrefix: "kafka://",
		Model:        kafkaModel,
		EmulatedCost: "one broker took 120 CPU seconds to start and serve for five seconds",
		Installation: "`pestle systems install` downloads a release from Maven Central (4.4.0 by default), so it requires `mvn`. Kafka 4 runs on Java 17 or later. If no release is installed, Pestle uses the Kafka in `KAFKA_HOME`.",
		Nodes:        []int{1, 3},
		pace:         recoveryTimes{alone: 10, cluster: 15, notice: 30}, // replica.lag.time.max.ms
		Versions:     true,
		Copier:       true,
		Settings: []Setting{
			{Name: "acks", About: "which acknowledgement a producer waits for: all in-sync replicas (acks=all), the leader (acks=1) or none (acks=0); with synced, all in-sync replicas also flush each message to disk first", Choices: []string{"all", "leader", "none", "synced"}, Spellings: map[string]string{"-1": "all", "1": "leader", "0": "none"}, Idempotent: []string{"all", "synced"}},
			{Name: "positions", About: "where a consumer resumes: at its group's committed offset (group) or at the offset in its own state file (reader); the value early also resumes at the committed offset, but commits each offset before processing the message", Choices: []string{"group", "reader", "early"}},
			{
				Name: "controller", About: "where the KRaft controller runs: in the brokers (brokers), or in a separate process that gets no faults (apart)", Choices: []string{"brokers", "apart"}, AtStart: true, NeedsProcess: "apart",
				Cannot: map[string]Reasons{"apart": {
					MetadataLeader: "the controller is a separate process, which gets no faults",
					FinishUpgrade:  "the controller is a separate process, which stays on its release",
				}},
			},
			{Name: "transactions", About: "whether producers use transactions and abort every tenth one. Four values also imitate delayed requests: late-messages sends the aborted transaction's messages after the abort, late-ends repeats the abort during a later transaction, late alternates between the two, and late-markers repeats the coordinator's abort marker during the next transaction", Choices: []string{"no", "yes", "late", "late-messages", "late-ends", "late-markers"}, Idempotent: []string{"no"}},
			{Name: "partitions", About: "the number of partitions of the topic; order is checked within each; with faults: hazards, the default is 3 unless the brokers have your configuration", Least: 1, Most: 64, property: "partitions"},
			{Name: idempotence, About: "whether producers are idempotent only with workload.delivery: idempotent (explicit), or whenever the other settings allow it, like Kafka's Java producer (auto)", Choices: []string{"explicit", "auto"}, Unlisted: true},
			{
				Name: "group_protocol", About: "how the consumers of a channel share its messages: as a classic group, as a group with the consumer protocol of KIP-848 (Kafka 4.0 or later), or as a share group (4.2 or later), to which positions and read_from do not apply",
				Choices: []string{"classic", "consumer", "share"}, Since: map[string]string{"consumer": "4.0", "share": "4.2"}, Unlisted: true,
				Cannot: map[string]Reasons{
					"share": Reasons{ReplicaRead: "a share group gives up on a message that its consumers hold for as long as the read can take"}.
						and("the members of a share group own no partitions, and keep no order", Keys, Rebalance),
				},
			},
			{Name: "compression", About: "the codec with which producers compress their batches", Choices: []string{"none", "gzip", "snappy", "lz4", "zstd"}, Unlisted: true},
			{Name: "read_from", About: "which replica serves a consumer: the leader, or a follower that the leader selects by its rack", Choices: []string{"leader", "follower"}, AtStart: true, Unlisted: true},
			{Name: "cleanup", About: "whether the topic keeps its log (delete), or is compacted every few seconds (compact), which removes aborted messages and transaction markers", Choices: []string{"delete", "compact"}, Compacts: "compact", Unlisted: true, Cannot: map[string]Reasons{"compact": {Keys: "compaction would keep only the last message of each key"}}},
			{Name: "timeouts", About: "whether the controller fences a silent broker after three seconds (short) or after Kafka's nine (default)", Choices: []string{"short", "default"}, AtStart: true, Unlisted: true},
			{Name: "side_reader", About: "where the topics fault starts to read its topics: at their first message (start), or at the committed offsets of a consumer group that keeps its name when a topic is re-created (group)", Choices: []string{"start", "group"}, Unlisted: true},
			{Name: "log_compression", About: "the topic's compression.type: whether a broker stores a batch as its producer sent it, or encodes it again", Choices: []string{"producer", "uncompressed", "zstd"}, Unlisted: true},
			{Name: "timestamps", About: "the topic's message.timestamp.type: whether a message keeps its producer's time (create), or the leader overwrites it (append)", Choices: []string{"create", "append"}, Spellings: map[string]string{"CreateTime": "create", "LogAppendTime": "append"}, Unlisted: true},
			{Name: "preallocate", About: "whether the topic's segments are created at their full size, which is then 16 MiB", Choices: []string{"no", "yes"}, Spellings: map[string]string{"false": "no", "true": "yes"}, Unlisted: true},
			{Name: "index", About: "whether the topic's indexes have an entry every 4,096 bytes (sparse) or for every batch (dense)", Choices: []string{"sparse", "dense"}, Unlisted: true},
			forInstalled(Setting{Name: "delete_delay", About: "how long a broker keeps the files of a deleted segment or partition", Choices: []string{"1m", "none"}}),
			logThresholdsSetting("a partition rolls its segment every five seconds, and a node takes a snapshot of the metadata as often"),
		},
		Actions: []Action{
			{Name: "preferred-election", About: "makes the first replica of each partition its leader, in the workload's topic and the internal topics", Cluster: true},
			{Name: "add-partition", About: "adds a partition to the workload's topic; the consumer groups share it out, but the producers do not use it"},
		},
		MovesLeaders: true,
		Can: []Capability{
			Batch, Credit, LateSubscriber, LateChannel, Leader, MetadataLeader, PeerLinks,
			TopicAdmin, Reassign, ReassignInternal, SetReplicas, Resize, Replace, Upgrade, FinishUpgrade, Values, ManyTopics, ReplicaRead, Keys, Rebalance,
		},
		Cannot: clientLibraryLimits().
			and("a log cannot delay the delivery of a message", Defer).
			and("a consumer of a log cannot requeue a message", Requeue, RequeueDelay).
			and("deliveries have no timeout", Lease, Touch).
			and("deliveries have no timeout, so an uncommitted message is redelivered only after its consumer leaves the group", Forget).
			and("a log cannot be paused or emptied", Operate).
			and("Pestle formats a broker's data directory once per run, and Kafka does not start on an empty one", Wipe),
	}
}
