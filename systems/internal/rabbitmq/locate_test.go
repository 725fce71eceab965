package rabbitmq

import (
	"testing"

	"github.com/rabbitmq/amqp091-go"
)

func TestOnlyAMessageThatWasGivenUpIsADeadLetter(t *testing.T) {
	died := func(reason, queue string) amqp091.Table {
		return amqp091.Table{"x-death": []any{amqp091.Table{"reason": reason, "queue": queue}}}
	}
	for name, c := range map[string]struct {
		queue   string
		headers amqp091.Table
		dead    bool
	}{
		"rejected by a worker":         {"kept", died("rejected", "orders"), true},
		"delivered too often":          {"kept", died("delivery_limit", "orders"), true},
		"published to a queue of them": {"orders.dlq", nil, true},
		"waiting for a worker":         {"orders", nil, false},
		"back from a retry":            {"orders", died("expired", "orders.retry"), false},
		"rejected into its own queue":  {"orders", died("rejected", "orders"), false},
		"in a queue with a like name":  {"deadlines", nil, false},
		"with a damaged header":        {"kept", amqp091.Table{"x-death": []any{"rejected"}}, false},
	} {
		messages := []amqp091.Delivery{{Headers: c.headers, Body: []byte("producer-1-7")}}
		found := deadLettersIn(c.queue, messages, func(body []byte) []string { return []string{string(body)} })
		if (len(found) == 1) != c.dead {
			t.Errorf("%s: found %v; want a dead letter: %t", name, found, c.dead)
		}
	}
}

func TestOnlyAQueueThatKeepsMessagesIsSearched(t *testing.T) {
	for name, q := range map[string]listedQueue{
		"by argument": {Arguments: map[string]any{"x-dead-letter-exchange": ""}},
		"by policy":   {Policy: map[string]any{"dead-letter-exchange": "work"}},
		"exclusive":   {Exclusive: true},
		"a stream":    {Type: "stream"},
	} {
		if q.keepsMessages() {
			t.Errorf("%s: the queue would be searched", name)
		}
	}
}
