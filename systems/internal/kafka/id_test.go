package kafka

import (
	"testing"

	"github.com/segmentio/kafka-go"

	"pestle/workload"
)

func TestReadBackFindsTheIDOfEitherClient(t *testing.T) {
	whole, _ := workload.Message{ID: workload.ID{Producer: 1, Counter: 7}, Topic: "t", Payload: []byte("x")}.Encode()
	for _, m := range []kafka.Message{{Key: []byte("producer-1-7"), Value: []byte("x")}, {Key: []byte("customer-3"), Value: whole}} {
		if id := idOf(m); id != "producer-1-7" {
			t.Errorf("the record with the key %s has the ID %q", m.Key, id)
		}
	}
}
