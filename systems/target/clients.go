//det:ring0

package target

import (
	"cmp"
	"strconv"
)

// This file says what Pestle's own clients do to keep a message safe, in the words of each vendor. A result
// holds only for clients that do the same.

// Assumes returns a phrase for the clients to which a result applies. It is "" for a system whose protocol
// leaves a client no such choice.
func (t Target) Assumes() string {
	k, _ := Find(t.Kind) // an unknown kind has no clients of Pestle's
	if k.assumes == nil {
		return ""
	}
	return k.assumes(t.Complete())
}

// KafkaAcks returns the value of the property acks of Pestle's Kafka producers.
func (t Target) KafkaAcks() string {
	return cmp.Or(map[string]string{"leader": "1", "none": "0"}[t.Settings["acks"]], "all")
}

func kafkaClients(t Target) string {
	producers := "producers with acks=" + t.KafkaAcks()
	consumers := "consumers that commit an offset after the work"
	switch {
	case t.Settings["group_protocol"] == "share":
		consumers = "consumers that acknowledge a record after the work"
	case t.Settings["positions"] == "reader":
		consumers = "consumers that store their own offsets"
	case t.Settings["positions"] == "early":
		consumers = "consumers that commit an offset before the work"
	}
	if t.Settings["transactions"] != "no" {
		producers += " and transactions"
		consumers += ", with isolation.level=read_committed"
	}
	return producers + ", and " + consumers
}

func redisClients(t Target) string {
	replicas := 0
	if t.Settings["acks"] == "all" {
		replicas = t.Size() - 1
	}
	producers := "producers that wait for the reply to XADD"
	switch {
	case t.Settings["appendfsync"] == "waitaof" && t.Settings["appendonly"] == "yes":
		producers = "producers that call WAITAOF 1 " + strconv.Itoa(replicas) + " after each XADD"
	case replicas > 0:
		producers = "producers that call WAIT " + strconv.Itoa(replicas) + " after each XADD"
	}
	return producers + ", and consumers that call XACK after the work and claim idle entries"
}

func rabbitMQClients(t Target) string {
	return t.Settings["messages"] + " messages with publisher confirms, and manual acknowledgements after the work"
}

func rabbitMQStreamClients(Target) string {
	return "publisher confirms, and a single active consumer that stores its offset after the work"
}

func natsClients(Target) string {
	return "producers that wait for JetStream's PubAck, and durable consumers with explicit acks after the work"
}

func artemisClients(t Target) string {
	return t.Settings["messages"] + " messages that are sent unsettled, and consumers that accept them after the work"
}
