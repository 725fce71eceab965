package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// This file reports the properties of the owner's topics, and gives them to the workload's.

var _ systems.Imitator = (*System)(nil)

// Properties of a topic. The first two are no entries of its configuration.
const (
	partitionCount  = "partitions"
	replicaCount    = "replication.factor"
	minInSync       = "min.insync.replicas"
	uncleanElection = "unclean.leader.election.enable"
	flushMessages   = "flush.messages"
	retentionTime   = "retention.ms"
	retentionBytes  = "retention.bytes"
	cleanupPolicy   = "cleanup.policy"
)

const offsetCopies = target.OffsetCopies

// defaulted is a property of a topic, and the key of a broker that gives it its default.
type defaulted struct{ name, key string }

var (
	copied = []defaulted{
		{partitionCount, "num.partitions"},
		{replicaCount, "default.replication.factor"},
		{minInSync, minInSync},
		{uncleanElection, uncleanElection},
		{flushMessages, "log.flush.interval.messages"},
		{"flush.ms", "log.flush.interval.ms"},
	}
	limits = []defaulted{{retentionTime, "log.retention.ms"}, {retentionBytes, "log.retention.bytes"}, {cleanupPolicy, "log.cleanup.policy"}}
)

func among(list []defaulted) func(target.Property) bool {
	return func(p target.Property) bool {
		return slices.ContainsFunc(list, func(d defaulted) bool { return d.name == p.Name })
	}
}

// Wanted implements systems.SettingsReader.
func (s *System) Wanted() target.Properties {
	var list target.Properties
	if s.ExistingTopic == "" || s.Settings["partitions"] == "" {
		list = append(list, s.BySetting("partitions", partitionCount, s.Setting("partitions")))
	}
	if s.Settings["acks"] == "synced" {
		list = append(list, s.BySetting("acks", flushMessages, "1"))
	}
	for _, d := range append(slices.Clip(copied), defaulted{offsetCopies, offsetCopies}) {
		if value, given := s.override(d.key); given {
			list = append(list, target.Flagged(d.name, d.key, value))
		}
	}
	list = append(list, target.Chosen(replicaCount, strconv.Itoa(s.Copies())))
	replicas, _ := strconv.Atoi(s.ByPrecedence(list).Value(replicaCount)) // Kafka refuses what is no number
	list = append(list, target.Chosen(minInSync, strconv.Itoa(majority(replicas))), s.acks())
	if !s.ConfiguredByOwner() {
		list = append(list, target.Chosen(offsetCopies, ""), target.Chosen(uncleanElection, ""))
	}
	return s.ByPrecedence(list)
}

// acks returns the setting of Pestle's producers.
func (s *System) acks() target.Property {
	return s.BySetting("acks", "acks", s.KafkaAcks())
}

// wantedNumber returns a count that the workload's topic is to have. The scenario's number of partitions
// may be only a part of an existing topic's.
func (s *System) wantedNumber(name string) int {
	n, _ := strconv.Atoi(cmp.Or(s.Wanted().Value(name), s.Settings[name])) // Kafka refuses 0
	return n
}

// wantedConfig returns the entries that give a topic its wanted properties. It leaves the owner's defaults
// to the brokers, because a hosted cluster may not let a topic set them.
func (s *System) wantedConfig(defaults target.Properties) (list []kafka.ConfigEntry) {
	for _, d := range copied[2:] {
		p, wanted := s.Wanted().Find(d.name)
		isInherited := p.Origin == target.FromBroker && (defaults == nil || defaults.Value(d.name) == p.Value)
		if wanted && p.Value != "" && !isInherited {
			list = append(list, kafka.ConfigEntry{ConfigName: d.name, ConfigValue: p.Value})
		}
	}
	return list
}

// liftedLimits returns the entries that keep a topic from inheriting a limit that could drop its messages,
// unless the scenario asks for it.
func (s *System) liftedLimits(defaults target.Properties) (list []kafka.ConfigEntry) {
	const day = int64(24 * time.Hour / time.Millisecond)
	lift := func(applies bool, name, value string) {
		if applies {
			list = append(list, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
		}
	}
	age, err := strconv.ParseInt(defaults.Value(retentionTime), 10, 64)
	lift(err == nil && age >= 0 && age < day && s.retention().Age == 0, retentionTime, strconv.FormatInt(day, 10))
	lift(cmp.Or(defaults.Value(retentionBytes), "-1") != "-1" && s.retention().Bytes == 0, retentionBytes, "-1")
	_, flagged := s.override("log.cleanup.policy")
	lift(strings.Contains(defaults.Value(cleanupPolicy), "compact") && !flagged && !s.Compacts(), cleanupPolicy, "delete")
	return list
}

// ObserveTopics implements systems.Imitator. Names with a leading underscore are internal by convention.
func (s *System) ObserveTopics(ctx context.Context, n systems.Node, topic string) (seen target.Observed, err error) {
	chosen, err := s.askController(ctx, n, topic+"-probe")
	if err != nil {
		return seen, err
	}
	own, err := s.readBroker(ctx, n)
	defaults := own.defaultsWith(chosen)
	if isWithheld(err) {
		seen.Unseen = "the account may not read the brokers' defaults"
	} else if err != nil {
		return seen, err
	} else {
		seen.Default = defaults.Only(among(copied))
		seen.New = []target.TopicKind{kindWith(defaults)}
	}
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return seen, err
	}
	names := slices.DeleteFunc(m.names(false), func(name string) bool { return strings.HasPrefix(name, "_") && name != s.ExistingTopic })
	configs, err := s.describeConfigs(ctx, n, kmsg.ConfigResourceTypeTopic, names...)
	if err != nil && !isWithheld(err) {
		return seen, err
	} else if err != nil {
		seen.Unseen = "the account may not read the configuration of every topic"
	}
	for _, name := range names {
		if t, _ := m.topic(name); len(t.Partitions) > 0 {
			kind := kindWith(withElection(propertiesOfTopic(t, configs[name]), chosen))
			kind.Topics = []string{name}
			seen.Topics = append(seen.Topics, kind)
		}
	}
	return seen, nil
}

// kindWith sorts properties into those that a twin copies, and the limits that apply.
func kindWith(all target.Properties) target.TopicKind {
	applies := func(p target.Property) bool { return p.Value != "-1" && p.Value != "delete" }
	return target.TopicKind{Properties: all.Only(among(copied)), Uncopied: all.Only(among(limits)).Only(applies)}
}

// propertiesOfTopic returns the properties of a topic that has partitions. Its configuration may be nil.
func propertiesOfTopic(t kmsg.MetadataResponseTopic, c config) target.Properties {
	own := func(name, value string) target.Property {
		return target.Property{Name: name, Value: value, Origin: target.FromTopic, Source: *t.Topic}
	}
	fewest := slices.MinFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return len(a.Replicas) - len(b.Replicas) })
	list := target.Properties{own(partitionCount, strconv.Itoa(len(t.Partitions))), own(replicaCount, strconv.Itoa(len(fewest.Replicas)))}
	for _, d := range slices.Concat(copied[2:], limits) {
		switch entry := c[d.name]; {
		case entry.Value == nil:
		case entry.Source == kmsg.ConfigSourceDynamicTopicConfig:
			list = append(list, own(d.name, *entry.Value))
		default:
			list = append(list, d.reported(*entry.Value))
		}
	}
	return list
}

func (d defaulted) reported(value string) target.Property {
	p := systems.Reported(d.name, value)
	if d.key != d.name {
		p.Key = d.key
	}
	return p
}

// readDefaults returns what a node would give a new topic, and its own properties.
func (s *System) readDefaults(ctx context.Context, n systems.Node) (target.Properties, error) {
	own, err := s.readBroker(ctx, n)
	return own.defaults(), err
}

// readBroker returns the configuration of a node.
func (s *System) readBroker(ctx context.Context, n systems.Node) (config, error) {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return nil, err
	}
	if !m.lists(n) {
		return nil, fmt.Errorf("%s is not in the cluster's list of brokers", n.Name)
	}
	id := strconv.Itoa(int(m.idOf(n)))
	configs, err := s.describeConfigs(ctx, n, kmsg.ConfigResourceTypeBroker, id)
	if err != nil {
		return nil, err
	}
	return configs[id], nil
}

// config holds the entries of a topic's or a broker's configuration, by name.
type config map[string]kmsg.DescribeConfigsResponseResourceConfig

// defaults returns the properties that a broker's configuration gives to topics, and offsetCopies.
func (c config) defaults() (list target.Properties) {
	for _, d := range slices.Concat(copied, limits, []defaulted{{offsetCopies, offsetCopies}}) {
		if entry, known := c[d.key]; entry.Value != nil {
			list = append(list, d.reported(*entry.Value))
		} else if known && d.name == "flush.ms" {
			list = append(list, d.reported(strconv.FormatInt(math.MaxInt64, 10)))
		}
	}
	for _, age := range []struct {
		key  string
		unit time.Duration
	}{{"log.retention.minutes", time.Minute}, {"log.retention.hours", time.Hour}} {
		if value := c[age.key].Value; value != nil {
			ms := cmp.Or(limit(*value, age.unit.Milliseconds()), -1)
			list = list.Over(target.Properties{defaulted{retentionTime, age.key}.reported(strconv.FormatInt(ms, 10))})
		}
	}
	return list
}

// describeConfigs returns the configurations of topics or brokers, by name. With an error, it has those
// that could be read.
func (s *System) describeConfigs(ctx context.Context, n systems.Node, of kmsg.ConfigResourceType, names ...string) (map[string]config, error) {
	const perRequest = 500
	configs := map[string]config{}
	var failure error
	for some := range slices.Chunk(names, perRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range some {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: of, ResourceName: name})
		}
		response, err := ask[*kmsg.DescribeConfigsResponse](ctx, s.direct(), n.TCP, 2, request)
		if err != nil {
			return configs, err
		}
		for _, r := range response.Resources {
			failure = cmp.Or(failure, errorOf(r.ErrorCode, r.ErrorMessage))
			configs[r.ResourceName] = config{}
			for _, entry := range r.Configs {
				configs[r.ResourceName][entry.Name] = entry
			}
		}
	}
	return configs, failure
}

// isWithheld reports whether a broker will never show a configuration to this account.
func isWithheld(err error) bool {
	final := []error{kerr.ClusterAuthorizationFailed, kerr.TopicAuthorizationFailed, kerr.InvalidRequest, systems.ErrUnsupported}
	return slices.ContainsFunc(final, func(known error) bool { return errors.Is(err, known) })
}

// ReadSettings implements systems.SettingsReader.
func (s *System) ReadSettings(ctx context.Context, n systems.Node, topic, _ string) (target.Properties, error) {
	found, topicErr := s.readTopic(ctx, n, topic)
	defaults, brokerErr := s.readDefaults(ctx, n)
	var list target.Properties
	for _, d := range copied {
		list = append(list, orUnknown(found, d.name, topicErr))
	}
	list = append(list, orUnknown(found.Over(defaults), offsetCopies, brokerErr), s.acks())
	return list, errors.Join(slices.DeleteFunc([]error{topicErr, brokerErr}, isWithheld)...)
}

// readTopic returns the properties of a topic, and offsetCopies if the groups have their topic already.
func (s *System) readTopic(ctx context.Context, n systems.Node, topic string) (target.Properties, error) {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return nil, err
	}
	t, _ := m.topic(topic)
	if len(t.Partitions) == 0 {
		return nil, fmt.Errorf("%s does not know the topic", n.Name)
	}
	configs, err := s.describeConfigs(ctx, n, kmsg.ConfigResourceTypeTopic, topic)
	list := propertiesOfTopic(t, configs[topic])
	if offsets, _ := m.topic("__consumer_offsets"); len(offsets.Partitions) > 0 { // the setting applied only when it was created
		list = append(list, systems.Reported(offsetCopies, propertiesOfTopic(offsets, nil).Value(replicaCount)))
	}
	return list, err
}

// orUnknown returns a property of a list, or says why the list lacks it.
func orUnknown(list target.Properties, name string, err error) target.Property {
	p, has := list.Find(name)
	switch {
	case has:
		return p
	case isWithheld(err):
		return target.Property{Name: name, Unknown: "the account may not read it"}
	case err != nil:
		return target.Property{Name: name, Unknown: err.Error()}
	}
	return target.Property{Name: name, Unknown: "the broker does not report it"}
}
