//det:ring0

package target

import (
	"strconv"
	"strings"

	"pestle/faults"
)

// Trigger says what a scenario leaves out to avoid a known bug. Package known recognises the bugs.
// A list of faults has words of the form KIND or KIND/ACTION, with spaces between them.
type Trigger struct {
	Bug    string // The bug's name.
	Reason string // A sentence that says what is left out, and why.

	Parts  []string // The parts of episodes, the models of a power loss and the second blows that are left out.
	Model  string   // The model that a listed power loss gets if its own is among Parts, or "" for none.
	Plain  bool     // Whether a listed power loss without a model gets Model too.
	Faults string   // The listed faults on brokers that are left out.
	Trials string   // Patterns for the trials of a sweep that are left out, separated by commas.
	Topics string   // A condition that every side topic meets, as in workload.topics_with.

	Settings map[string]string // Settings of Pestle's own clients that avoid the bug.

	// Stall is set for a bug that only delays the system. Nothing is left out then, and Reason says which
	// deadlines are extended.
	Stall *faults.Stall

	// Needs holds lists of faults. Faults and Settings apply only if a scenario has one fault of each list.
	Needs []string

	concerns func(Target) bool // nil for every target of the kind
}

const (
	endsBroker = "kill stop power-loss"
	minute     = 60_000_000_000 // in ns
)

// Triggers returns the triggers of the known bugs that the target can have. A bug may have several.
func (t Target) Triggers() (list []Trigger) {
	for _, trigger := range TriggersOf(t.Kind) {
		if trigger.concerns == nil || trigger.concerns(t) {
			list = append(list, trigger)
		}
	}
	return list
}

// TriggersOf returns the triggers of all known bugs of a kind of system.
func TriggersOf(kind string) []Trigger {
	switch kind {
	case "beanstalkd":
		return beanstalkdTriggers()
	case "kafka":
		return kafkaTriggers()
	case "nats":
		return natsTriggers()
	case "nsq":
		return nsqTriggers()
	case "rabbitmq":
		return rabbitMQTriggers()
	case "redis":
		return redisTriggers()
	}
	return nil
}

func isCluster(t Target) bool { return t.Size() > 1 }

// Encrypts reports whether the target's settings encrypt its files.
func (t Target) Encrypts() bool {
	return t.Settings["encryption"] != "" && t.Settings["encryption"] != "none"
}

func natsTriggers() []Trigger {
	const moves = "reassign set-replicas remove replace admin/peer-remove admin/update-stream"
	hasInterest := func(t Target) bool { return t.mayHave("retention", "interest") }
	catchesUpLate := func(t Target) bool { return isCluster(t) && !t.isBefore("2.12.2") }
	syncsLate := func(t Target) bool {
		return t.Choice("sync_interval") == "default" || t.Choice("sync_interval") == "2m"
	}
	return []Trigger{{
		Bug: "nats-7549", Reason: "No files are damaged, because NATS then serves without acknowledged messages.",
		Faults: "file-damage",
	}, {
		Bug: "nats-damaged-sequence", Reason: "No files are damaged, because NATS can then hang at its start.",
		Faults: "file-damage",
	}, {
		Bug: "nats-probe-file", Reason: "No kill or power loss meets a start, and a power loss undoes all unsynced changes of directories or none, because a single NATS server stays unhealthy if its probe file remains.",
		Parts: []string{"in-recovery", "posix", "untorn"}, Model: "total", Trials: "* * *_test_*",
		concerns: func(t Target) bool { return !isCluster(t) },
	}, {
		Bug: "nats-failed-sync", Reason: "No sync fails, because a single NATS server then loses the later messages in a power loss.",
		Parts: []string{"failing-syncs"}, Faults: "fsync-error", Needs: []string{"power-loss"},
		concerns: func(t Target) bool { return !isCluster(t) },
	}, {
		Bug: "nats-7567", Reason: "No server is paused, because with NATS's default sync interval a pause and a power loss during a partition undo acknowledged writes.",
		Faults: "pause", Needs: []string{"partition", "power-loss"}, concerns: syncsLate,
	}, {
		Bug: "nats-interest-move", Reason: "The stream gets no new replicas, because with interest retention NATS then loses messages.",
		Faults: moves, concerns: hasInterest,
	}, {
		Bug: "nats-interest-move", Reason: "No side topic with interest retention gets new replicas, because NATS then loses messages.",
		Topics: "retention!=interest or operation!=scale", concerns: isCluster,
	}, {
		Bug: "nats-interest-consumer", Reason: "No side topic has interest retention, because a replica of NATS then drops the messages of a new consumer.",
		Topics: "retention!=interest", concerns: isCluster,
	}, {
		Bug: "nats-scale-up-kill", Reason: "The stream keeps its number of replicas, because NATS does not survive a kill just after a stream has grown.",
		Faults: "set-replicas", Needs: []string{"kill"},
	}, {
		Bug: "nats-stuck-catchup", Reason: "The listed partitions are left out, because NATS can take over a minute to bring back a leader that was cut off.",
		Faults: "partition", concerns: catchesUpLate,
	}, {
		Bug: "nats-stuck-catchup", Reason: "The deadlines for deliveries and for a server's readiness do not run for 2 minutes after an episode with a partition or failing writes, because NATS can take over a minute to bring back a leader whose entries were not replicated.",
		Stall:    &faults.Stall{After: []faults.Kind{faults.Partition, faults.DiskWriteShort, faults.DiskFull}, On: faults.Broker, Lasts: 2 * minute, Delays: []string{faults.DelaysDeliveries, faults.DelaysStarts}},
		concerns: catchesUpLate,
	}, {
		Bug: "nats-unreadable-key", Reason: "The key file of a block can always be read, because NATS otherwise replaces it and loses the block.",
		Parts: []string{"failing-reads"}, Faults: "disk-read-error", Trials: "file-error open|read */msgs/*.key", concerns: Target.Encrypts,
	}, {
		Bug: "nats-unreadable-consumer", Reason: "The files of a consumer can be read at each start, because NATS otherwise drops the new messages of a stream with interest retention.",
		Parts: []string{"failing-reads"}, Faults: "disk-read-error", Trials: "file-error open|read */obs|*/obs/* restart-1|recover-1", concerns: hasInterest,
	}, {
		Bug: "nats-rotation-kill", Reason: "No kill meets the rotation of the key, because NATS then loses a stream.",
		Trials: "kill * * rotate-1",
	}, {
		Bug: "nats-key-rotation", Reason: "The key is not rotated, because NATS then loses its durable consumers.",
		Trials: "* * * rotate-1",
	}}
}

func rabbitMQTriggers() []Trigger {
	mayUseMnesia := func(t Target) bool { return t.Version == "" || t.isBefore("4.2") }
	return []Trigger{{
		Bug: "rabbitmq-12366", Reason: "No queue is declared again, because a RabbitMQ node that was down brings back its old replica.",
		Faults: "admin/recreate-queue topics/recreate", Needs: []string{endsBroker}, concerns: isCluster,
	}, {
		Bug: "rabbitmq-17504", Reason: "No feature flag is enabled, because after an upgrade and a removal RabbitMQ then drops confirmed messages.",
		Faults: "admin/enable-feature-flags", Needs: []string{"upgrade", "remove"},
	}, {
		Bug: "rabbitmq-15725", Reason: "No queue is declared among the faults, because a kill at that moment leaves RabbitMQ with an unusable queue.",
		Faults: "topics/create", Needs: []string{"kill"},
	}, {
		Bug: "rabbitmq-dead-leader", Reason: "The deadline for acknowledgements does not run while an episode keeps a node down, because RabbitMQ 3.10 can reject a new channel's messages until the former leader is back.",
		Stall:    &faults.Stall{After: []faults.Kind{faults.Kill, faults.Stop, faults.PowerLoss}, On: faults.Broker, Delays: []string{faults.DelaysAcks}},
		concerns: func(t Target) bool { return isCluster(t) && (t.Version == "" || t.isBefore("4.0")) },
	}, {
		Bug: "rabbitmq-directories", Reason: "No power loss undoes changes of directories, because RabbitMQ does not sync them, and then loses confirmed messages.",
		Parts: []string{"posix", "untorn", "total"},
	}, {
		Bug: "rabbitmq-failed-sync", Reason: "No sync fails, because RabbitMQ may not start after a later power loss.",
		Parts: []string{"failing-syncs"}, Faults: "fsync-error", Needs: []string{"power-loss"},
	}, {
		Bug: "rabbitmq-binding", Reason: "Another change of the metadata follows each binding, because RabbitMQ occasionally loses its latest binding in a power loss.",
		Settings: map[string]string{"bindings": "flushed"}, Needs: []string{"power-loss"},
		concerns: func(t Target) bool { return mayUseMnesia(t) && t.Settings["bindings"] != "flushed" },
	}, {
		Bug: "rabbitmq-16422", Reason: "No write fails, because RabbitMQ can then delete the messages of its classic queues.",
		Parts: []string{"failing-writes"}, Faults: "disk-full disk-write-short file-error", Trials: "disk-full|disk-write-short|file-error",
		concerns: func(t Target) bool { return t.mayHave("queues", "classic", "mirrored") },
	}, {
		Bug: "rabbitmq-short-write", Reason: "No write is cut short, because after a later kill the replicas of a quorum queue can fail to start, and lose confirmed messages.",
		Parts: []string{"failing-writes"}, Faults: "disk-write-short", Needs: []string{"kill power-loss"},
		concerns: func(t Target) bool { return isCluster(t) && t.mayHave("queues", "quorum") },
	}, {
		Bug: "rabbitmq-empty-feature-flags", Reason: "No power loss drops old unsynced writes, because RabbitMQ never syncs its file of feature flags, and cannot start if that is empty.",
		Parts: []string{"posix", "untorn", "total"}, Trials: "power-loss",
	}}
}

// forgetsTombstones reports whether Kafka's flags retain tombstones for less time than an outage of a run can last.
func forgetsTombstones(t Target) bool {
	const longestOutageMS = 10 * 60 * 1000
	for _, flag := range t.Flags {
		_, value, _ := strings.Cut(flag, "delete.retention.ms=")
		if ms, err := strconv.ParseInt(value, 10, 64); err == nil && ms < longestOutageMS {
			return isCluster(t)
		}
	}
	return false
}

func kafkaTriggers() []Trigger {
	return []Trigger{{
		Bug: "kafka-tombstones", Reason: "No broker goes down, because a replica of Kafka keeps the keys whose tombstones were removed in its absence.",
		Parts: strings.Fields(endsBroker), Faults: endsBroker, concerns: forgetsTombstones,
	}, {
		Bug: "kafka-removed-replica", Reason: "No side topic moves its replicas, because Kafka can elect a broker that has just lost its replica and got an empty one.",
		Topics: "operation!=reassign|scale", concerns: func(t Target) bool { return isCluster(t) && !t.isBefore("4.0.0") },
	}, {
		Bug: "kafka-20314", Reason: "No broker restarts, because the image kafka-native crashes at about one start in fifty. Test apache/kafka instead.",
		Parts: strings.Fields(endsBroker), Faults: endsBroker + " rolling-restart", concerns: func(t Target) bool { return strings.Contains(t.Image, "kafka-native") },
	}}
}

func redisTriggers() []Trigger {
	return []Trigger{{
		Bug: "redis-failed-sync", Reason: "No sync fails, because a later power loss leaves a file that Redis cannot read.",
		Parts: []string{"failing-syncs"}, Faults: "fsync-error", Needs: []string{"power-loss"},
	}, {
		Bug: "redis-torn-write", Reason: "Every power loss drops unsynced writes whole, because Redis does not start if its file is torn or ends in zeros.",
		Parts: []string{"posix"}, Model: "untorn", Plain: true,
	}, {
		Bug: "redis-directory-sync", Reason: "No sync of the directory fails in a rewrite, because Redis then deletes a file that it needs to start.",
		Trials: "file-error open|sync-dir appendonlydir",
	}, {
		Bug: "redis-torn-transaction", Reason: "No kill tears a write to the append-only file, because Redis then drops later writes if that was a transaction.",
		Trials: "torn-write write *.incr.aof",
	}}
}

func nsqTriggers() []Trigger {
	return []Trigger{{
		Bug: "nsq-unreadable-file", Reason: "A queue's files can always be read, because nsqd otherwise sets them aside.",
		Parts: []string{"failing-reads"}, Faults: "disk-read-error", Trials: "file-error open|read *.dat",
	}, {
		Bug: "nsq-unreadable-metadata", Reason: "A queue's metadata can always be read, because nsqd otherwise starts the queue again.",
		Parts: []string{"failing-reads"}, Faults: "disk-read-error", Trials: "file-error open|read *.meta.dat",
	}, {
		Bug: "nsq-first-message", Reason: "No kill or full disk comes at a topic's first message, because nsqd then loses it.",
		Trials: "kill|disk-full * *.diskqueue.* publish-1|publish-3|publish-5|publish-6 1",
	}}
}

func beanstalkdTriggers() []Trigger {
	return []Trigger{{
		Bug: "beanstalkd-directory", Reason: "No power loss undoes changes of directories, because beanstalkd does not sync the directory of a new binlog file.",
		Parts: []string{"posix", "untorn", "total"},
	}, {
		Bug: "beanstalkd-compaction", Reason: "No kill or power loss comes at a call on the binlog, because beanstalkd loses a job if that interrupts a compaction.",
		Trials: "kill write binlog.*,power-loss sync binlog.*",
	}, {
		Bug: "beanstalkd-torn-job", Reason: "No write fails, and no kill or power loss meets a slow disk or a burst of messages, because beanstalkd leaves a job of zeros if it writes a header without the body.",
		Parts: []string{"slow-disk", "publishing", "failing-writes", "at-write"}, Faults: "disk-write-short", Trials: "* write binlog.*",
	}, {
		Bug: "beanstalkd-536", Reason: "No write fails, because beanstalkd then turns its binlog off and goes on acknowledging.",
		Parts: []string{"failing-writes"}, Faults: "disk-full disk-write-short file-error", Trials: "file-error|disk-write-short|disk-full write binlog.*",
	}, {
		Bug: "beanstalkd-silent-consumer", Reason: "The deadline for deliveries does not run while an episode pauses a consumer, because beanstalkd then keeps its jobs reserved beyond their time to run.",
		Stall: &faults.Stall{After: []faults.Kind{faults.Pause}, On: faults.Consumer, Delays: []string{faults.DelaysDeliveries}},
	}, {
		Bug: "beanstalkd-477", Reason: "No sync fails, because beanstalkd ignores that.",
		Parts: []string{"failing-syncs"}, Faults: "fsync-error", Trials: "fsync-error",
	}, {
		Bug: "beanstalkd-unreadable-binlog", Reason: "The binlog can be read at each start, because beanstalkd otherwise starts without its jobs.",
		Parts: []string{"failing-reads"}, Faults: "disk-read-error", Trials: "file-error open|read .|binlog.* restart-1|recover-1",
	}}
}
