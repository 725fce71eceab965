package nats

import (
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems/target"
)

func TestAChannelHasAsFewReplicasAsTheOwnersDurableConsumers(t *testing.T) {
	for _, c := range []struct {
		consumer jetstream.ConsumerConfig
		want     int
	}{
		{jetstream.ConsumerConfig{Durable: "billing", Replicas: 1}, 1},
		{jetstream.ConsumerConfig{Durable: "billing", Replicas: 3}, 0},
		{jetstream.ConsumerConfig{Durable: "billing"}, 0},
		{jetstream.ConsumerConfig{Name: "ephemeral", Replicas: 1}, 0},
	} {
		kind := target.TopicKind{Topics: []string{"orders"}, Properties: propertiesOf(jetstream.StreamConfig{Name: "orders", Replicas: 3})}
		examineConsumers(&kind, []jetstream.ConsumerInfo{{Config: c.consumer}})
		var s System
		s.Target = target.Target{Kind: "nats", Nodes: 3, Twin: &target.Twin{TopicKind: kind}}
		if got := s.channelConfig("single", 0).Replicas; got != c.want {
			t.Errorf("beside %+v, a channel asks for %d replicas, want %d", c.consumer, got, c.want)
		}
		if promised := s.Promises().ReplicatesCounts; promised != (c.want == 0) {
			t.Errorf("beside %+v, the counts are replicated: %t", c.consumer, promised)
		}
	}
}
