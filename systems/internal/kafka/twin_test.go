package kafka

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems/target"
)

func brokerConfig(words string) config {
	c := config{}
	for _, word := range strings.Fields(words) {
		name, value, _ := strings.Cut(word, "=")
		c[name] = kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value}
	}
	return c
}

func entriesOf(s *System, defaults target.Properties) string {
	var words []string
	for _, e := range s.topicConfig(defaults) {
		words = append(words, e.ConfigName+"="+e.ConfigValue)
	}
	return strings.Join(words, " ")
}

func TestFlagsDecideTheTopicOfBrokersThatPestleConfigures(t *testing.T) {
	for flag, want := range map[string]struct {
		replicas, partitions int
		config               string
	}{
		"x=1":                          {3, 1, "min.insync.replicas=2"},
		"min.insync.replicas=3":        {3, 1, "min.insync.replicas=3"},
		"default.replication.factor=1": {1, 1, "min.insync.replicas=1"},
		"num.partitions=6":             {3, 6, "min.insync.replicas=2"},
	} {
		s := New(target.Target{Kind: "kafka", Nodes: 3, Flags: []string{"--override=" + flag}}.Complete())
		if got := entriesOf(s, nil); got != want.config || s.wantedNumber(replicaCount) != want.replicas || s.partitions() != want.partitions {
			t.Errorf("%s: the topic has %s, and is to have %s", flag, got, s.Wanted())
		}
	}
}

func TestATwinInheritsTheOwnersDefaultsButNotTheirLimits(t *testing.T) {
	const recorded = "num.partitions=6 default.replication.factor=2 min.insync.replicas=1 log.retention.hours=168 log.retention.bytes=-1 log.cleanup.policy=delete"
	owners := target.Target{Kind: "kafka", Nodes: 3, Running: make([]target.Node, 3)}.Complete()
	owners.Twin = &target.Twin{TopicKind: kindWith(brokerConfig(recorded).defaults())}
	s := New(owners)
	if s.partitions() != 6 || s.wantedNumber(replicaCount) != 2 || owners.Twin.Uncopied.String() != "retention.ms=604800000" {
		t.Errorf("the twin has %s, and not %s", s.Wanted(), owners.Twin.Uncopied)
	}
	for now, want := range map[string]string{
		"":                      "",
		"min.insync.replicas=2": "min.insync.replicas=1",
		"log.retention.minutes=1 log.retention.bytes=9 log.cleanup.policy=compact": "retention.ms=86400000 retention.bytes=-1 cleanup.policy=delete",
	} {
		if got := entriesOf(s, brokerConfig(recorded+" "+now).defaults()); got != want {
			t.Errorf("on brokers with %q, the topic sets %q", now, got)
		}
	}
}
