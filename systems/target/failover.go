//det:ring0

package target

import (
	"strconv"
)

// This file says whether a cluster must serve without one broker, how soon, and which properties prevent that.

// WhyNoFailover returns a sentence if the cluster need not serve while one broker is down, or "".
func (t Target) WhyNoFailover() string {
	switch {
	case t.Size() == 1:
	case t.Size() == 2:
		return "Two brokers have no majority without one, so they need not serve while it is down."
	case t.Description != nil && !t.Description.Promises.Available:
		return "The system file does not set promises.available, so the cluster need not serve while one broker is down."
	case t.Kind == "redis" && t.Settings["acks"] != "primary":
		return "Pestle's producers wait for every replica with WAIT, so they get no acknowledgement while one is down. To test a failover without that, use --set target.settings.acks=primary."
	}
	return ""
}

// ChoosesOneCopy reports whether the scenario's settings keep the topic on one broker of a cluster.
func (t Target) ChoosesOneCopy() bool {
	return t.Settings["replicas"] == "one" || t.Settings["queues"] == "classic"
}

// NoticesDeathWithin returns the longest time, in ns, for which the system's default timeouts let it wait for a
// dead broker.
func (t Target) NoticesDeathWithin() int64 {
	const second = 1_000_000_000
	k, _ := Find(t.Kind) // a described system has only the recovery bound
	return k.pace.notice * second
}

// StallsIn returns the settings of a setup that can keep clients waiting while one broker is down. They point
// into it.
func (t Target) StallsIn(s *Setup) []Endangered {
	k, _ := Find(t.Kind) // an unknown kind has no properties
	if k.stalls == nil || t.Size() < 3 {
		return nil
	}
	return s.endangered(k.stalls)
}

const (
	needsItsBroker = "keeps the messages on one broker, so nobody can send or receive them while it is down"
	needsBoth      = "has no majority without either replica, so nobody is served while one is down"
	setToThree     = "Set it to 3."
)

// lacksSpareReplica returns the danger of a property that counts the replicas of a quorum.
func lacksSpareReplica(p Properties, name string) []Danger {
	var list dangers
	list.addIf(p.Value(name) == "1", Danger{name, BrokerEnded, needsItsBroker, setToThree})
	list.addIf(p.Value(name) == "2", Danger{name, BrokerEnded, needsBoth, setToThree})
	return list
}

func kafkaStalls(p Properties) []Danger {
	number := func(name string) int {
		n, _ := strconv.Atoi(p.Value(name)) // 0 if it is unknown
		return n
	}
	replicas, offsets, inSync := number("replication.factor"), number(OffsetCopies), number("min.insync.replicas")
	const needsEveryReplica = "leaves no replica beyond min.insync.replicas, so "
	var list dangers
	list.addIf(replicas == 1, Danger{"replication.factor", BrokerEnded, needsItsBroker, "Set it to 3, and min.insync.replicas to 2."})
	list.addIf(replicas == 2 && inSync >= 2, Danger{"replication.factor", BrokerEnded, needsEveryReplica + "a partition takes no message while one is down", setToThree})
	list.addIf(replicas > 2 && inSync >= replicas, Danger{
		"min.insync.replicas", BrokerEnded, "needs every replica, so a partition takes no message while one is down", "Set it to " + strconv.Itoa(replicas-1) + ".",
	})
	const raiseOffsets = "Set it to 3, and reassign the partitions of an existing __consumer_offsets."
	list.addIf(offsets == 1, Danger{OffsetCopies, BrokerEnded, "keeps a group's offsets on one broker, so the group gets nothing while that one is down", raiseOffsets})
	list.addIf(offsets == 2 && inSync >= 2, Danger{OffsetCopies, BrokerEnded, needsEveryReplica + "a group cannot commit or rebalance while one is down", raiseOffsets})
	return list
}

// ConsumerCopies is the property of a NATS stream that holds the fewest replicas that one of its consumers asks for.
const ConsumerCopies = "consumer.num_replicas"

func natsStalls(p Properties) []Danger {
	return append(lacksSpareReplica(p, "num_replicas"), lacksSpareReplica(p, ConsumerCopies)...)
}

func rabbitMQStalls(p Properties) []Danger {
	if p.Value("x-queue-type") == "classic" && p.Value("ha-mode") == "" {
		return []Danger{{"x-queue-type", BrokerEnded, needsItsBroker, useQuorum}}
	}
	return lacksSpareReplica(p, "x-quorum-initial-group-size")
}

func rabbitMQStreamStalls(p Properties) []Danger { return lacksSpareReplica(p, "initial-cluster-size") }
