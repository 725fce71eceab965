package known

import (
	"slices"
	"strings"

	"pestle/internal/filepoint"
)

// This file lists the bugs that sweeps of file operations find.

// admitsTrial reports whether a run's trial, which may be "", is what the signature requires.
func (s signature) admitsTrial(name string) bool {
	if s.trials == "" {
		return true
	}
	trial, err := filepoint.ParseTrial(name)
	return err == nil && slices.ContainsFunc(strings.Split(s.trials, ","), trial.Extends)
}

const nsqSection, diskQueueIssues = "nsq", "https://github.com/nsqio/go-diskqueue/issues/"
const beanstalkdSection, beanstalkdIssues = "beanstalkd", "https://github.com/beanstalkd/beanstalkd/issues/"

// These bugs also show outside a sweep.
var (
	natsUnreadableKey          = Bug{"nats-unreadable-key", "a key file that cannot be read once is replaced, which destroys its block", "", "nats"}
	natsUnreadableConsumer     = Bug{"nats-unreadable-consumer", "a stream with interest retention drops new messages if its consumer cannot be read at the start", "", "nats"}
	nsqUnreadableFile          = Bug{"nsq-unreadable-file", "a file that cannot be read once is set aside", diskQueueIssues + "1", nsqSection}
	nsqUnreadableMetadata      = Bug{"nsq-unreadable-metadata", "a queue starts again if its metadata cannot be read once", "", nsqSection}
	beanstalkdUnreadableBinlog = Bug{"beanstalkd-unreadable-binlog", "the server starts without the jobs that it could not read", "", beanstalkdSection}
	rabbitMQ16422              = Bug{"rabbitmq-16422", "a node whose metadata store is down deletes the messages of its classic queues", "https://github.com/rabbitmq/rabbitmq-server/pull/16422", "rabbitmq"}
	rabbitMQFeatureFlags       = Bug{"rabbitmq-empty-feature-flags", "a power loss leaves the file of feature flags empty, which prevents the start", "", "rabbitmq"}
	beanstalkdTornJob          = Bug{"beanstalkd-torn-job", "a kill or a failed write after a job's header leaves a damaged job", "", beanstalkdSection}
	beanstalkd536              = Bug{"beanstalkd-536", "one failed write turns the binlog off", beanstalkdIssues + "536", beanstalkdSection}
	beanstalkd477              = Bug{"beanstalkd-477", "a failed sync is ignored", beanstalkdIssues + "477", beanstalkdSection}
)

func fileBugs() []signature {
	const undelivered = lost + "drain/backlog-not-drained"
	logs := func(text string) func(sighting) bool {
		return func(s sighting) bool { return s.loggedBy(text) > 0 }
	}
	silent := func(sighting) bool { return true } // the broker logs nothing about these
	return []signature{{
		Bug: natsUnreadableKey, system: "nats", trials: "file-error open|read */msgs/*.key", causes: undelivered, evidence: silent,
	}, {
		Bug: natsUnreadableConsumer, system: "nats", trials: "file-error open|read */obs|*/obs/* restart-1|recover-1", causes: lost, evidence: func(s sighting) bool {
			return s.Target.Settings["retention"] == "interest"
		},
	}, {
		Bug:    Bug{"nats-rotation-kill", "a kill during the rotation of the key loses a stream", "", "nats"},
		system: "nats", trials: "kill * * rotate-1", causes: "no-data-loss/topic-vanished", evidence: logs("Error unmarshalling stream metafile"),
	}, {
		Bug:    Bug{"nats-key-rotation", "a durable consumer is not restored after the rotation of the key", "", "nats"},
		system: "nats", causes: "no-data-loss/channel-vanished drain/backlog-not-drained", evidence: logs("error creating store for consumer: cipher: message authentication failed"),
	}, {
		Bug:    Bug{"redis-directory-sync", "a failed sync of the directory in a rewrite prevents the start", "", "redis"},
		system: "redis", trials: "file-error open|sync-dir appendonlydir", causes: "comes-back/broker-does-not-start", evidence: logs("Fail to fsync AOF directory"),
	}, {
		Bug:    Bug{"redis-torn-transaction", "after a torn transaction, the second restart drops all later writes", "", "redis"},
		system: "redis", trials: "torn-write write *.incr.aof", causes: undelivered + vanished, evidence: logs("Revert incomplete MULTI/EXEC transaction"),
	}, {
		Bug: rabbitMQ16422, system: "rabbitmq", trials: "disk-full|disk-write-short|file-error", causes: lost, evidence: logs("is gone. Stopping its top level supervisor"),
	}, {
		Bug: rabbitMQFeatureFlags, system: "rabbitmq", trials: "power-loss", causes: "comes-back/broker-does-not-start", evidence: logs("try_to_read_enabled_feature_flags_list"),
	}, {
		Bug: nsqUnreadableFile, system: "nsq", trials: "file-error open|read *.dat", causes: undelivered, evidence: func(s sighting) bool {
			return s.loggedBy("saving bad file") > 0 && !strings.Contains(s.Trial, ".meta.")
		},
	}, {
		Bug: nsqUnreadableMetadata, system: "nsq", trials: "file-error open|read *.meta.dat", causes: undelivered, evidence: logs("failed to retrieveMetaData"),
	}, {
		Bug:    Bug{"nsq-first-message", "a kill or a full disk before a topic's first metadata file loses its first message", "", nsqSection},
		system: "nsq", trials: "kill|disk-full * *.diskqueue.* publish-1|publish-3|publish-5|publish-6 1", causes: lost, evidence: silent,
	}, {
		Bug:    Bug{"beanstalkd-compaction", "a kill during a compaction loses a job", "", "beanstalkd"},
		system: "beanstalkd", trials: "kill write binlog.*,power-loss sync binlog.*", causes: "no-data-loss/requeued-message-lost", evidence: silent,
	}, {
		Bug: beanstalkdTornJob, system: "beanstalkd", trials: "* write binlog.*", causes: "no-phantom-messages no-data-corruption", evidence: silent,
	}, {
		Bug: beanstalkd536, system: "beanstalkd", trials: "file-error|disk-write-short|disk-full write binlog.*", causes: lost, evidence: logs("in filewrite"),
	}, {
		Bug: beanstalkd477, system: "beanstalkd", trials: "fsync-error", causes: lost, evidence: logs("fsync"),
	}, {
		Bug: beanstalkdUnreadableBinlog, system: "beanstalkd", trials: "file-error open|read .|binlog.* restart-1|recover-1", causes: undelivered, evidence: silent,
	}}
}
