package faults

import "pestle/internal/worlds"

// reassign describes the operation that moves replicas off Fault.Target. It counts as having
// taken effect when the cluster accepts the request, so a fault that it triggers hits the
// cluster during the move.
func reassign() Spec {
	return Spec{
		Kind:     Reassign,
		Noun:     "reassignment of replicas",
		Class:    OfOperation,
		Does:     "the topic's replicas are moved off the broker or, if every broker needs a replica, its leadership is",
		Imitates: "an operator or a balancer moving partitions",
		Survives: "no acknowledged message or committed offset is lost, the move completes, and every replica catches up",
		ForIs:    "not used, because the operation lasts until the change is complete",
		Worlds:   worlds.With(worlds.AdminCalls),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "topic", Unit: NoNumber, Is: "workload (the default) moves the workload's topic, and internal moves the system's own topics, such as Kafka's offsets topic", Optional: true},
		},
	}
}
