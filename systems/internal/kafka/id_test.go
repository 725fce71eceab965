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

func TestAMessageWithAKeyComesBackWhole(t *testing.T) {
	id := workload.ID{Producer: 1, Counter: 7}
	whole, _ := workload.Message{ID: id, Topic: "t", Payload: []byte("x")}.Encode()
	send := workload.Send{ID: id, Body: whole, Key: "key-3"}
	value, err := valueOf("t", send)
	stored := kafka.Message{Topic: "t", Key: recordKey(send), Value: value, Headers: []kafka.Header{{Key: checksum, Value: []byte(sumOf(value))}}}
	body, damage := bodyOf(stored)
	if err != nil || string(stored.Key) != "key-3" || string(body) != string(whole) || damage != "" || idOf(stored) != id.String() {
		t.Errorf("the record with the key %s has the body %q and the damage %q; error %v", stored.Key, body, damage, err)
	}
}
