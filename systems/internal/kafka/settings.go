package kafka

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// This file turns the target's settings into properties of brokers and topics.

// Values of the "group_protocol" setting, apart from the default.
const consumerProtocol, shareProtocol = "consumer", "share"

// preallocatedSegment is the size in bytes of a preallocated segment. Kafka's default is 1 GiB.
const preallocatedSegment = 16 << 20

// chosenProperties returns the properties of a node that depend on the settings.
func (s *System) chosenProperties(n systems.Node) (list [][2]any) {
	set := func(key string, value any) { list = append(list, [2]any{key, value}) }
	if s.Settings["timeouts"] != "default" && s.Config == nil { // so that a one-minute run sees several leader changes
		set("broker.session.timeout.ms", 3000)
		set("broker.heartbeat.interval.ms", 500)
	}
	if s.Settings["acks"] == "synced" { // for the internal topics
		set("log.flush.interval.messages", 1)
	}
	if s.LowThresholds() {
		set("log.roll.ms", 5000)
		set("log.index.size.max.bytes", 65536)
		set("metadata.log.max.snapshot.interval.ms", 5000)
	}
	if s.Settings["delete_delay"] == "none" {
		set("log.segment.delete.delay.ms", 0)
	}
	if s.Settings["read_from"] == "follower" {
		set("broker.rack", n.Name)
		set("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")
	}
	if s.Settings["cleanup"] == "compact" {
		set("log.cleaner.backoff.ms", 1000)
	}
	if s.Settings["cleanup"] == "compact" || s.Config == nil { // each cleaning clears this buffer, of 128 MiB by default
		set("log.cleaner.dedupe.buffer.size", 8<<20)
	}
	if protocol := s.Settings["group_protocol"]; protocol == consumerProtocol || protocol == shareProtocol {
		for _, prefix := range []string{"group." + protocol + ".", "group." + protocol + ".min."} {
			set(prefix+"session.timeout.ms", memberSession.Milliseconds())
			set(prefix+"heartbeat.interval.ms", 500)
			if protocol == shareProtocol {
				set(prefix+"record.lock.duration.ms", shareLock.Milliseconds())
			}
		}
	}
	if s.Settings["group_protocol"] == shareProtocol {
		set("group.share.delivery.count.limit", 10) // the most that Kafka allows
		set("share.coordinator.state.topic.num.partitions", 4)
	}
	return list
}

// topicConfig returns the configuration of the workload's topic. defaults is what an owner's brokers
// would give it, as far as that is known.
func (s *System) topicConfig(defaults target.Properties) []kafka.ConfigEntry {
	list := slices.Concat(s.wantedConfig(defaults), s.liftedLimits(defaults))
	set := func(key, value string) { list = append(list, kafka.ConfigEntry{ConfigName: key, ConfigValue: value}) }
	if s.Settings["cleanup"] == "compact" { // compact within seconds; the defaults take days
		set("cleanup.policy", "compact")
		set("segment.ms", "3000")
		set("min.cleanable.dirty.ratio", "0.001")
		set("delete.retention.ms", "500")
	}
	if codec := s.Settings["log_compression"]; codec != "" && codec != "producer" {
		set("compression.type", codec)
	}
	if s.Settings["timestamps"] == "append" {
		set("message.timestamp.type", "LogAppendTime")
	}
	if s.Settings["preallocate"] == "yes" {
		set("preallocate", "true")
		set("segment.bytes", strconv.Itoa(preallocatedSegment))
	}
	if s.Settings["index"] == "dense" {
		set("index.interval.bytes", "1")
	}
	return list
}

// checkGroupProtocol returns an error if a broker lacks the group protocol that the settings ask
// for. A scenario can check that itself only if it names a release.
func (s *System) checkGroupProtocol(ctx context.Context, n systems.Node) error {
	protocol := s.Settings["group_protocol"]
	needs, newer := map[string]struct {
		request          kmsg.Key // in version 1
		feature, release string
	}{
		consumerProtocol: {kmsg.ConsumerGroupHeartbeat, "group.version", "4.0"},
		shareProtocol:    {kmsg.DescribeShareGroupOffsets, "share.version", "4.2"},
	}[protocol]
	if !newer {
		return nil
	}
	answer, err := apiVersions(ctx, s.direct(), n)
	if err != nil {
		return err
	}
	if supported, level := levelsOf(answer, needs.feature); highestVersion(answer, needs.request) < 1 || supported > 0 && level == 0 {
		return fmt.Errorf("%w: target.settings.group_protocol is %s, which needs Kafka %s or later with the feature %s; use such a release, or set group_protocol to classic",
			systems.ErrRefused, protocol, needs.release, needs.feature)
	}
	return nil
}

// highestVersion returns the highest version of a request that a broker supports, or -1.
func highestVersion(answer *kmsg.ApiVersionsResponse, request kmsg.Key) int16 {
	for _, api := range answer.ApiKeys {
		if api.ApiKey == int16(request) {
			return api.MaxVersion
		}
	}
	return -1
}
