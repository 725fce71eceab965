package scenarios

import (
	"slices"
	"testing"

	"pestle/faults"
	"pestle/systems/target"
)

func planOnOwnersNATS(t *testing.T, more string) Plan {
	t.Helper()
	s, err := Parse("own.yaml", []byte("name: own\ntarget: {kind: nats, running: [{address: \"127.0.0.1:4222\"}]"+more+"}\nfaults: []\n"), nil)
	if err != nil {
		t.Fatal(err)
	}
	return expand(t, s, 1)
}

func streams(storages ...string) (seen target.Observed) {
	for i := 0; i < len(storages); i += 2 {
		storage := target.Property{Name: "storage", Value: storages[i+1], Origin: target.FromTopic}
		seen.Topics = append(seen.Topics, target.TopicKind{Topics: []string{storages[i]}, Properties: target.Properties{storage}})
	}
	return seen
}

func TestATwinIsStoredWithThePlanAndKeepsItsHash(t *testing.T) {
	p := planOnOwnersNATS(t, "")
	hash, needed := p.Hash(), p.NeedsTwin()
	twin := p.ChooseTwin(streams("a", "memory"), nil)
	p.Target.Twin = &twin
	stored, err := ParsePlan(p.Canonical())
	if err != nil || !needed || stored.NeedsTwin() || stored.Hash() != hash || stored.Target.Setting("storage") != "memory" {
		t.Errorf("got %+v, %v", stored.Target, err)
	}
}

func TestATwinIsNotOfAnEarlierRunsTopicAndIsOfANamedOne(t *testing.T) {
	for more, seen := range map[string]target.Observed{
		"":                    streams("orders-pestle-x1", "memory", "b", "file"),
		", existing_topic: b": streams("a", "memory", "b", "file"),
	} {
		if twin := planOnOwnersNATS(t, more).ChooseTwin(seen, nil); twin.Topics[0] != "b" || len(twin.Untested) > 0 {
			t.Errorf("with %q: %+v", more, twin)
		}
	}
}

func TestAPartitionOfAnOwnersRabbitMQOutlastsItsTickTimeUnlessItsQueuesAreQuorum(t *testing.T) {
	const text = `name: own
target: {kind: rabbitmq, running: [{service: a, address: "a:1", http: "a:2"}, {service: b, address: "b:1", http: "b:2"}, {service: c, address: "c:1", http: "c:2"}]}
compose: {files: [compose.yaml]}
faults: hazards
`
	for outlasts, settings := range map[bool][]string{true: nil, false: {"target.settings.queues=quorum"}} {
		s, err := Parse("own.yaml", []byte(text), settings)
		if err != nil {
			t.Fatal(err)
		}
		p := expand(t, s, 1)
		isLong := func(f faults.Fault) bool { return f.Kind == faults.Partition && f.For > 75*second }
		if slices.ContainsFunc(p.Faults, isLong) != outlasts || p.Workload.Topic != "pestle-test" {
			t.Errorf("with %v: a long partition should be %t, and the topic is %s", settings, outlasts, p.Workload.Topic)
		}
	}
}
