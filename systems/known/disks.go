package known

import (
	"regexp"
	"slices"
	"strings"

	"pestle/faults"
)

// This file lists the bugs that failing disks and strict power losses show in a whole run.

// The violations that follow when a broker has lost a part of its log, or cannot read it.
const (
	finishLost  = " ack-finality confirmed-finish delivery-guarantee/unexplained-redelivery "
	vanished    = " no-data-loss/topic-vanished no-data-loss/channel-vanished "
	damagedBody = " no-phantom-messages/unknown-damaged-body no-data-corruption "
	cannotStart = stalled + notReady + "comes-back/broker-exited"
)

const failedWrite = "disk-full disk-write-short file-error"

var undoneNames = regexp.MustCompile(`directory changes: [1-9]\d* of`)

// undidNames reports whether the trigger's last fault has undone changes of directories, after the ack of
// the violation's message.
func (s sighting) undidNames() bool {
	return undoneNames.MatchString(s.last().Note) && s.ackedBetween(0, s.last().To)
}

// logged returns the evidence that the trigger's last target has logged a text.
func logged(text string) func(sighting) bool {
	return func(s sighting) bool { return strings.Contains(s.Logs[s.last().Target], text) }
}

func natsDiskBugs() []signature {
	bug := Bug{"nats-failed-sync", "a power loss undoes the messages that were acknowledged after a failed sync and a restart", "", "nats"}
	trigger := []step{{kinds: "fsync-error"}, {kinds: "kill stop"}, {kinds: "power-loss"}}
	cutItsBlock := func(s sighting) bool {
		isSameServer := s.trigger[0].Target == s.last().Target && s.trigger[1].Target == s.last().Target
		keptCache := !slices.ContainsFunc(s.Faults, func(f Fault) bool {
			return f.Kind.Spec().CutsPower && f.Target == s.last().Target && s.trigger[0].From < f.From && f.From < s.trigger[1].From
		})
		return isSameServer && keptCache && logged("Critical write error: sync ")(s) && logged("past last stream sequence")(s)
	}
	return []signature{{
		Bug: bug, system: "nats", trigger: trigger, causes: lost,
		evidence: func(s sighting) bool { return cutItsBlock(s) && s.ackedBetween(s.trigger[0].From, s.last().To) },
	}, {
		Bug: bug, system: "nats", trigger: trigger, causes: "position-consistency ack-position-order", evidence: cutItsBlock,
	}}
}

func beanstalkdDiskBugs() []signature {
	directory := Bug{"beanstalkd-directory", "a power loss removes a new binlog file, whose directory was not synced", "", "beanstalkd"}
	silent := Bug{"beanstalkd-silent-consumer", "the jobs of a silent consumer stay reserved beyond their time to run", "", "beanstalkd"}
	return []signature{{
		Bug: beanstalkd536, system: "beanstalkd", trigger: []step{{kinds: failedWrite}, {kinds: down}}, causes: lost + finishLost,
		evidence: func(s sighting) bool {
			turnedOff := logged("in filewrite")(s) || logged("in filewopen")(s)
			return turnedOff && s.ackedBetween(s.trigger[0].From, s.last().To)
		},
	}, {
		Bug: beanstalkd477, system: "beanstalkd", trigger: []step{{kinds: "fsync-error"}, {kinds: "power-loss"}}, causes: lost + finishLost,
		evidence: func(s sighting) bool { // it does not read a file beyond the hole
			return logged("in walsync: fsync")(s) && s.ackedBetween(s.trigger[0].From, s.last().To)
		},
	}, {
		Bug: directory, system: "beanstalkd", trigger: []step{{kinds: "power-loss"}}, causes: lost + finishLost,
		evidence: func(s sighting) bool { return s.undidNames() && strings.Contains(s.last().Note, `"binlog.`) },
	}, {
		Bug: beanstalkdTornJob, system: "beanstalkd", trigger: []step{{kinds: "kill power-loss " + failedWrite}}, causes: damagedBody,
		evidence: func(s sighting) bool { return s.Acked == 0 }, // a job that was never written whole
	}, {
		Bug: silent, system: "beanstalkd", trigger: []step{{kinds: "pause", on: faults.Consumer}}, causes: "drain/message-stranded",
		evidence: func(s sighting) bool { return s.At <= s.last().To && strings.Contains(s.Detail, "not delivered again") },
	}}
}

func rabbitMQDiskBugs() []signature {
	const section = "rabbitmq"
	return []signature{{
		Bug: rabbitMQFeatureFlags, system: "rabbitmq", trigger: []step{{kinds: "power-loss"}}, causes: cannotStart,
		evidence: logged("try_to_read_enabled_feature_flags_list"),
	}, {
		Bug: rabbitMQ16422, system: "rabbitmq", trigger: []step{{kinds: failedWrite}}, causes: lost,
		evidence: logged("is gone. Stopping its top level supervisor"),
	}, {
		Bug:    Bug{"rabbitmq-short-write", "the replicas of a quorum queue fail to start after short writes and a kill", "", section},
		system: "rabbitmq", trigger: []step{{kinds: "disk-write-short"}, {kinds: "kill power-loss"}}, causes: lost + stalled,
		evidence: func(s sighting) bool { return s.loggedBy("gap_between_snapshot_and_first_index") > 0 },
	}, {
		Bug:    Bug{"rabbitmq-directories", "a power loss undoes changes of directories that the node has not synced", "", section},
		system: "rabbitmq", before: "4.0", trigger: []step{{kinds: "power-loss"}}, causes: lost + vanished + cannotStart,
		evidence: sighting.undidNames,
	}, {
		Bug:    Bug{"rabbitmq-failed-sync", "a node cannot start after a failed sync and a power loss", "", section},
		system: "rabbitmq", before: "4.0", trigger: []step{{kinds: "fsync-error"}, {kinds: "power-loss"}}, causes: cannotStart,
		evidence: func(s sighting) bool { return s.trigger[0].Target == s.last().Target && logged("BOOT FAILED")(s) },
	}, {
		Bug:    Bug{"rabbitmq-binding", "a power loss undoes a confirmed binding", "", "rabbitmq"},
		system: "rabbitmq", before: "4.2", trigger: []step{{kinds: "power-loss"}}, causes: "no-data-loss/acked-message-lost",
		evidence: func(s sighting) bool { // the messages arrive after the restart, and before a consumer repeats the binding
			isFlushed := s.Target.Settings["bindings"] == "flushed"
			return !isFlushed && logged("previous_log repaired")(s) && s.ackedBetween(s.last().To, s.last().To+minute)
		},
	}}
}

func failedReadBugs() []signature {
	const undelivered = lost + "drain/backlog-not-drained"
	failedRead := []step{{kinds: "disk-read-error"}}
	wasStored := func(s sighting) bool { return s.ackedBetween(0, s.last().To) }
	return []signature{{
		Bug: natsUnreadableKey, system: "nats", trigger: failedRead, causes: undelivered,
		evidence: func(s sighting) bool { return s.Target.Encrypts() && wasStored(s) },
	}, {
		Bug: natsUnreadableConsumer, system: "nats", trigger: failedRead, causes: lost,
		evidence: func(s sighting) bool {
			return s.Target.Settings["retention"] == "interest" && s.ackedBetween(s.last().From, s.last().To+minute)
		},
	}, {
		Bug: nsqUnreadableFile, system: "nsq", trigger: failedRead, causes: undelivered, evidence: logged("saving bad file"),
	}, {
		Bug: nsqUnreadableMetadata, system: "nsq", trigger: failedRead, causes: undelivered, evidence: logged("failed to retrieveMetaData"),
	}, {
		Bug: beanstalkdUnreadableBinlog, system: "beanstalkd", trigger: failedRead, causes: undelivered + finishLost, evidence: wasStored,
	}}
}
