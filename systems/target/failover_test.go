package target

import (
	"strings"
	"testing"
)

func TestTheSettingsThatNeedEveryBrokerAreNamed(t *testing.T) {
	const kafka = "replication.factor=3 min.insync.replicas=2 offsets.topic.replication.factor=3"
	for _, c := range []struct{ kind, settings, want string }{
		{"kafka", kafka, ""},
		{"kafka", strings.Replace(kafka, "topic.replication.factor=3", "topic.replication.factor=1", 1), OffsetCopies},
		{"kafka", strings.Replace(kafka, "topic.replication.factor=3", "topic.replication.factor=2", 1), OffsetCopies},
		{"kafka", strings.Replace(kafka, "replicas=2", "replicas=3", 1), "min.insync.replicas"},
		{"kafka", strings.Replace(kafka, "factor=3", "factor=2", 1), "replication.factor"},
		{"kafka", "replication.factor=2 min.insync.replicas=1 offsets.topic.replication.factor=2", ""},
		{"kafka", "replication.factor=1 min.insync.replicas=1 offsets.topic.replication.factor=", "replication.factor"},
		{"nats", "num_replicas=3", ""},
		{"nats", "num_replicas=2", "num_replicas"},
		{"nats", "num_replicas=3 " + ConsumerCopies + "=1", ConsumerCopies},
		{"rabbitmq", "x-queue-type=classic", "x-queue-type"},
		{"rabbitmq", "x-queue-type=classic ha-mode=all", ""},
		{"rabbitmq", "x-queue-type=quorum x-quorum-initial-group-size=1", "x-quorum-initial-group-size"},
		{"rabbitmq-stream", "initial-cluster-size=1", "initial-cluster-size"},
	} {
		var setup Setup
		for setting := range strings.FieldsSeq(c.settings) {
			name, value, _ := strings.Cut(setting, "=")
			setup.Settings = append(setup.Settings, InForce{Property: Property{Name: name, Value: value}})
		}
		var names []string
		for _, found := range (Target{Kind: c.kind, Nodes: 3}).StallsIn(&setup) {
			names = append(names, found.Name)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s with %s: got %q, want %q", c.kind, c.settings, got, c.want)
		}
		if alone := (Target{Kind: c.kind, Nodes: 1}).StallsIn(&setup); alone != nil {
			t.Errorf("one broker of %s has %v", c.kind, alone)
		}
	}
}
