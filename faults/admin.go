package faults

import "pestle/internal/worlds"

// An administrative fault is an operation that consists only of calls to the system's
// administration interface. It stops no broker, so it may overlap any other fault.

// Values of Fault.Action for the kind Topics. The empty string means ActionRecreate.
const (
	ActionCreate   = "create"   // create the side topics and publish to them
	ActionDelete   = "delete"   // delete the side topics
	ActionRecreate = "recreate" // delete the side topics, create them again and publish to them
)

// Values of Fault.Names. The empty string means NamesReused.
const (
	NamesReused    = "reused"    // a re-created topic has the name of the deleted one
	NamesColliding = "colliding" // topics come in pairs whose names the system may confuse
)

// Values of Fault.Topic. The empty string means TopicWorkload.
const (
	TopicWorkload = "workload" // the topic that the workload uses
	TopicInternal = "internal" // the system's internal topics, such as Kafka's offsets topic
)

// MaxWord is the maximum length, in bytes, of Fault.Version, Fault.Action and Fault.Argument.
const MaxWord = 200

// maxSideTopics is the largest Fault.Count that the kind Topics accepts.
const maxSideTopics = 16

// IsAdmin reports whether k is an administrative fault.
func IsAdmin(k Kind) bool { return k == Topics || k == Reassign || k == SetReplicas || k == Admin }

// admin describes the operation that carries out one of the actions that the system declares
// in target.Kind.Actions.
func admin() Spec {
	return Spec{
		Kind:     Admin,
		Noun:     "administrative call",
		Class:    OfOperation,
		Does:     "an administrative action that is specific to the system is carried out, such as a leader step-down",
		Imitates: "routine administration",
		Survives: "no acknowledged message is lost, the action takes effect, and every replica catches up",
		ForIs:    "not used, because the operation lasts until the action is complete",
		Worlds:   worlds.With(worlds.AdminCalls),
		Roles:    brokersOnly(),
		Params: []Param{
			{Name: "action", Unit: NoNumber, Is: "the name of the action; pestle systems capabilities lists each system's actions"},
			{Name: "value", Unit: NoNumber, Is: "the argument of an action that takes one", Optional: true},
		},
	}
}
