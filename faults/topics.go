package faults

import "pestle/internal/worlds"

// topics describes the operation that creates, deletes or re-creates side topics. All such
// faults of a run share one set of topics. Fault.Target is ignored. The operation counts as
// having taken effect when the cluster accepts its first call.
func topics() Spec {
	return Spec{
		Kind:     Topics,
		Noun:     "change of other topics",
		Class:    OfOperation,
		Does:     "topics beside the workload's are created, deleted or re-created, and each new topic gets a few messages",
		Imitates: "other teams using the same cluster, and deployments that re-create their topics",
		Survives: "a new topic has its own messages and no others, a deleted topic stays deleted, and a broker that was down meanwhile comes back and catches up",
		ForIs:    "the time between deleting the topics and creating them again",
		MaxFor:   10 * minute,
		Worlds:   worlds.With(worlds.AdminCalls),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "action", Unit: NoNumber, Is: "create, delete or recreate (the default); delete and recreate first create the topics that do not exist", Optional: true},
			{Name: "names", Unit: NoNumber, Is: "reused (the default) gives a new topic the old one's name, and colliding gives it a name that the system may confuse with the old one, such as a_b after a.b", Optional: true},
			{Name: "count", Is: "the number of topics; the default is 1", Min: 1, Max: maxSideTopics, Optional: true},
		},
	}
}
