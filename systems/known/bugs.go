package known

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/faults"
)

// The violations that follow from a stall, and from stored data that is gone.
const (
	stalled     = " producer-progress consumer-progress drain/backlog-not-drained "
	notReady    = " comes-back/broker-absent comes-back/broker-not-ready "
	lost        = " no-data-loss/acked-message-lost no-data-loss/requeued-message-lost no-data-loss/missing-on-read-back no-data-loss/duplicate-ack-lost no-data-loss/missing-on-replica "
	lostValues  = " last-value/value-lost last-value/value-stale last-value/deleted-key-present last-value/values-differ "
	lostInTopic = " each-topic/topic-message-lost each-topic/topic-replica-lacks-message each-topic/topic-message-undelivered "
)

const (
	down   = "kill stop power-loss"
	minute = int64(time.Minute)
)

// signatures returns the signatures of all bugs. The first that explains a violation names its bug.
func signatures() []signature {
	return slices.Concat(natsBugs(), rabbitMQBugs(), kafkaBugs(), redisBugs(), fileBugs(), natsDiskBugs(), beanstalkdDiskBugs(), rabbitMQDiskBugs(), failedReadBugs())
}

var (
	droppedWrites  = regexp.MustCompile(`\b[1-9]\d* (dropped|torn)`)
	tornWrites     = regexp.MustCompile(`\b[1-9]\d* torn`)
	storedMessages = regexp.MustCompile(`(?m)^stream \S+: (\d+) messages`)
)

func natsBugs() []signature {
	const issues = "https://github.com/nats-io/nats-server/issues/"
	damaged := Bug{"nats-7549", "a server with damaged files serves without its acknowledged messages", issues + "7549", "nats"}
	moved := Bug{"nats-interest-move", "a stream with interest retention loses messages when it gets new replicas", "", "nats"}
	return []signature{{
		Bug: damaged, system: "nats", trigger: []step{{kinds: "file-damage"}}, causes: lost,
		evidence: func(s sighting) bool { return s.ackedBetween(0, s.last().To) && s.storesFewer(s.last().Target) },
	}, {
		Bug: damaged, system: "nats", trigger: []step{{kinds: "file-damage"}}, causes: lostValues,
		evidence: func(s sighting) bool { return strings.Contains(s.Detail, "replica on "+s.last().Target+" ") },
	}, {
		Bug:    Bug{"nats-damaged-sequence", "a server hangs at its start if a stored sequence number is damaged", "", "nats"},
		system: "nats", trigger: []step{{kinds: "file-damage"}}, causes: notReady + "comes-back/broker-crashed",
		evidence: func(s sighting) bool {
			server, log := s.last().Target, s.Logs[s.last().Target]
			if !strings.HasPrefix(s.Detail, server+" ") || !strings.Contains(s.last().Note, ".blk flipped") {
				return false
			}
			if s.Code == "broker-crashed" {
				return strings.Contains(s.Detail, "out of memory") && strings.Contains(log, ").indexCacheBuf(")
			}
			return stuckInRestore(log)
		},
	}, {
		Bug:    Bug{"nats-probe-file", "a single server stays unhealthy if a crash leaves its probe file behind", "", "nats"},
		system: "nats", trigger: []step{{kinds: "kill power-loss"}}, causes: notReady,
		evidence: func(s sighting) bool { return s.loggedBy("JetStream account '_test_") > 0 },
	}, {
		Bug:    Bug{"nats-7567", "with the default sync interval, one power loss undoes acknowledged writes", issues + "7567", "nats"},
		system: "nats", trigger: []step{{kinds: "partition"}, {kinds: "pause", during: true}, {kinds: "power-loss", during: true}},
		causes: lost + lostValues + "last-value/condition-ignored last-value/store-stuck position-consistency ack-position-order confirmed-finish",
		evidence: func(s sighting) bool {
			unsynced := slices.Contains([]string{"default", "2m"}, s.Target.Choice("sync_interval"))
			// Later messages get the positions of the lost ones.
			return unsynced && droppedWrites.MatchString(s.last().Note) && s.ackedBetween(s.last().From-2*minute, s.last().To+minute)
		},
	}, {
		Bug: moved, system: "nats", trigger: []step{{kinds: "reassign set-replicas remove replace admin/peer-remove admin/update-stream"}}, causes: lost,
		evidence: func(s sighting) bool {
			return s.Target.Settings["retention"] == "interest" && s.loggedBy("All consumers not online") > 0 && s.Acked > 0 && s.ackedBetween(s.last().From, s.last().To)
		},
	}, {
		Bug: moved, system: "nats", causes: lostInTopic,
		evidence: func(s sighting) bool {
			return s.inTopicWith("retention=interest", "operation=scale") && s.loggedBy("All consumers not online") > 0
		},
	}, {
		Bug:    Bug{"nats-interest-consumer", "a replica of a stream with interest retention drops the messages of a new consumer", "", "nats"},
		system: "nats", causes: lostInTopic,
		evidence: func(s sighting) bool {
			return s.inTopicWith("retention=interest") && s.ackedForNewConsumer()
		},
	}, {
		Bug:    Bug{"nats-scale-up-kill", "a stream that just grew does not survive a kill of all servers", "", "nats"},
		system: "nats", trigger: []step{{kinds: "set-replicas"}, {kinds: "kill", after: 30 * time.Second}}, causes: stalled + notReady,
		evidence: func(s sighting) bool { return s.loggedBy("catchup aborted, no leader") >= 3 },
	}, {
		Bug:    Bug{"nats-stuck-catchup", "a former leader does not catch up for about a minute", "", "nats"},
		system: "nats", since: "2.12.2", trigger: []step{{kinds: "partition disk-write-short disk-full"}}, causes: "consumer-progress admin-calls/replica-never-caught-up" + notReady, within: 2 * time.Minute,
		evidence: func(s sighting) bool { // a healthy server logs this once or twice
			return strings.Count(s.Logs[s.last().Target], "Expected first catchup entry to be a snapshot and peerstate") >= 10
		},
	}}
}

// ackedForNewConsumer reports whether the violation's message was acknowledged when some server may not have
// known the consumer yet: just after its creation, or during a fault that the creation fell into.
func (s sighting) ackedForNewConsumer() bool {
	const soon = 5 * int64(time.Second)
	hidConsumer := func(f Fault) bool { return f.OnBroker() && f.From <= s.ConsumerMade && s.Acked <= f.To+soon }
	return s.ConsumerMade > 0 && (s.Acked <= s.ConsumerMade+soon || slices.ContainsFunc(s.Faults, hidConsumer))
}

// stuckInRestore reports whether a NATS server began to restore a stream at its last start, and
// neither finished that nor began to serve.
func stuckInRestore(log string) bool {
	log = log[max(0, strings.LastIndex(log, "Starting nats-server")):]
	return strings.Count(log, "Starting restore for stream") > strings.Count(log, " messages for stream") && !strings.Contains(log, "Server is ready")
}

// storesFewer reports whether a NATS server has fewer messages of the stream than another one.
func (s sighting) storesFewer(server string) bool {
	counts, most := map[string]int{}, 0
	for name, view := range s.Views {
		if match := storedMessages.FindStringSubmatch(view); match != nil {
			counts[name], _ = strconv.Atoi(match[1]) // digits
			most = max(most, counts[name])
		}
	}
	own, answered := counts[server]
	return answered && own < most
}

func rabbitMQBugs() []signature {
	const issues = "https://github.com/rabbitmq/rabbitmq-server/issues/"
	redeclared := Bug{"rabbitmq-12366", "a node that was down brings its old replica into a redeclared queue", issues + "12366", "rabbitmq"}
	return []signature{{
		Bug: redeclared, system: "rabbitmq", trigger: []step{{kinds: down}, {kinds: "admin/recreate-queue", during: true}}, causes: lost,
		evidence: func(s sighting) bool {
			return s.loggedBy("abdicates term") > 0 && s.loggedBy("follower did not have entry at") > 0 && s.ackedBetween(s.last().From, s.trigger[0].To+minute)
		},
	}, {
		Bug: redeclared, system: "rabbitmq", trigger: []step{{kinds: down}, {kinds: "admin/recreate-queue topics/recreate", during: true}}, causes: "admin-calls",
		evidence: func(s sighting) bool { // the adapter adds the link if a redeclared queue has a broken replica
			return strings.Contains(s.Detail, redeclared.URL) && strings.Contains(s.Logs[s.trigger[0].Target], "ra_server")
		},
	}, {
		Bug:    Bug{"rabbitmq-17504", "after an upgrade from 3.13, a feature flag makes a queue drop confirmed messages", issues + "17504", "rabbitmq"},
		system: "rabbitmq", trigger: []step{{kinds: "upgrade"}, {kinds: "remove"}, {kinds: "admin/enable-feature-flags"}}, causes: lost + stalled,
		evidence: func(s sighting) bool {
			return s.loggedBy("rabbit_fifo_v3") > 0 && s.loggedBy("update_consumer") > 0 && s.ackedBetween(s.trigger[1].From, s.At)
		},
	}, {
		Bug:    Bug{"rabbitmq-dead-leader", "a new channel's messages are rejected until a queue's former leader is back", "", "rabbitmq"},
		system: "rabbitmq", before: "4.0", trigger: []step{{kinds: down}}, causes: "producer-progress/no-ack-while-available",
		evidence: func(s sighting) bool {
			isReplicated := s.Target.Setting("queues") == "quorum" && s.Target.Replicas() >= 3
			return isReplicated && s.At <= s.last().To && strings.Contains(s.Detail, "got no ack")
		},
	}, {
		Bug:    Bug{"rabbitmq-15725", "a kill during a declaration leaves an unusable queue", issues + "15725", "rabbitmq"},
		system: "rabbitmq", trigger: []step{{kinds: "topics/create"}, {kinds: "kill", during: true}}, causes: "admin-calls/call-failed admin-calls/call-had-no-effect", within: 5 * time.Minute,
		evidence: func(s sighting) bool {
			return strings.Contains(s.Logs[s.last().Target], "was not found on this node. Starting member as a new one")
		},
	}}
}

var shortTombstones = regexp.MustCompile(`delete\.retention\.ms=(\d+)`)

var truncatedTopic = regexp.MustCompile(`Truncating (\S+)-\d+ to offset \d+ below high watermark`)

// truncatedCommitted reports whether a Kafka broker has dropped committed messages of the violation's topic.
func (s sighting) truncatedCommitted() bool {
	for _, log := range s.Logs {
		for _, match := range truncatedTopic.FindAllStringSubmatch(log, -1) {
			if match[1] == s.Topic {
				return true
			}
		}
	}
	return false
}

func kafkaBugs() []signature {
	const fenced = down + " pause partition silence"
	removed := Bug{"kafka-removed-replica", "a broker whose replica a reassignment has deleted is elected with an empty log", "", "kafka"}
	return []signature{{
		Bug: removed, system: "kafka", since: "4.0.0", trigger: []step{{kinds: fenced}}, causes: lostInTopic + "each-topic/topic-position-changed",
		evidence: func(s sighting) bool {
			return (s.inTopicWith("operation=reassign") || s.inTopicWith("operation=scale")) && s.truncatedCommitted()
		},
	}, {
		Bug:    Bug{"kafka-tombstones", "a replica keeps keys whose tombstones were compacted while it was down", "", "kafka"},
		system: "kafka", trigger: []step{{kinds: down}}, causes: "last-value/deleted-key-present",
		evidence: func(s sighting) bool {
			match, away := shortTombstones.FindStringSubmatch(strings.Join(s.Target.Flags, " ")), s.last()
			if match == nil {
				return false
			}
			retained, err := time.ParseDuration(match[1] + "ms")
			return err == nil && int64(retained) < away.To-away.From && strings.Contains(s.Detail, "replica on "+away.Target+" ")
		},
	}, {
		Bug:    Bug{"kafka-20314", "the image kafka-native crashes at about one start in fifty", "https://issues.apache.org/jira/browse/KAFKA-20314", "kafka"},
		system: "kafka", trigger: []step{{kinds: down + " rolling-restart"}}, causes: "comes-back/broker-crashed comes-back/broker-exited",
		evidence: func(s sighting) bool {
			broker, _, _ := strings.Cut(s.Detail, " ")
			return strings.Contains(s.Logs[broker], "SegfaultHandler caught a segfault") && strings.Contains(s.Logs[broker], "Pwd.getpwuid")
		},
	}}
}

func redisBugs() []signature {
	torn := Bug{"redis-torn-write", "a torn write prevents the start", "", "redis"}
	badFormat := func(s sighting) bool { return strings.Contains(s.Logs[s.last().Target], "Bad file format") }
	return []signature{{
		Bug:    Bug{"redis-failed-sync", "the server cannot start after a failed sync and a power loss", "", "redis"},
		system: "redis", trigger: []step{{kinds: "fsync-error"}, {kinds: "power-loss"}}, causes: cannotStart,
		evidence: func(s sighting) bool { return s.trigger[0].Target == s.last().Target && badFormat(s) },
	}, {
		Bug: torn, system: "redis", trigger: []step{{kinds: "power-loss"}}, causes: cannotStart,
		evidence: func(s sighting) bool {
			return s.last().Model == faults.ModelPOSIX && droppedWrites.MatchString(s.last().Note) && badFormat(s)
		},
	}, {
		// A command has no checksum, so a tear inside a message that was not acknowledged goes unnoticed.
		Bug: torn, system: "redis", trigger: []step{{kinds: "power-loss"}}, causes: damagedBody,
		evidence: func(s sighting) bool {
			return s.last().Model == faults.ModelPOSIX && tornWrites.MatchString(s.last().Note) && !s.ackedBefore(s.last().From)
		},
	}, {
		// ext4 can keep the new size of a file without the appended data, so that the file ends in zeros.
		Bug: torn, system: "redis", trigger: []step{{kinds: "power-loss"}}, causes: cannotStart,
		evidence: func(s sighting) bool {
			return s.last().Model == "" && badFormat(s) && s.lastToEnd(s.last()) && !s.damagedOtherwise(s.last().Target)
		},
	}}
}

// lastToEnd reports whether no other fault ended the target of f between f and the violation.
// The broker may have started well after f if one did.
func (s sighting) lastToEnd(f Fault) bool {
	return !slices.ContainsFunc(s.Faults, func(other Fault) bool {
		return other.Target == f.Target && lists(down, string(other.Kind), "") && f.From < other.From && other.From <= s.At && other.From > f.To+restartTime
	})
}

// restartTime is how long after its restart a broker may still be reading its files, in ns.
const restartTime = int64(time.Second)

// damagedOtherwise reports whether a fault has damaged the files of a broker before the violation.
func (s sighting) damagedOtherwise(broker string) bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool {
		spec, _ := faults.Find(f.Kind)
		return f.Target == broker && f.From <= s.At && (spec.Loses() || spec.Fails == faults.Syncs)
	})
}
