//det:ring0

package target

// The administrative actions that have a fault kind of their own. The name in parentheses is
// the Capability that the system needs.
const (
	ActionReassign    = "reassign"     // Move a topic's replicas or leaders to other nodes (Reassign, ReassignInternal).
	ActionSetReplicas = "set-replicas" // Change the number of replicas of the workload's topic (SetReplicas).
)

// Action describes an administrative action that is specific to one system, such as a
// preferred leader election. A scenario asks for it with {kind: admin, action: NAME}.
type Action struct {
	Name, About string

	// Value describes the fault's key "value", such as "the name of the feature flag". It
	// is "" if the action takes no value. The key is optional unless NeedsValue is set.
	Value      string
	NeedsValue bool

	// Cluster reports whether the action needs more than one broker.
	Cluster bool

	// RecreatesChannel reports whether the action deletes one channel of the workload and
	// creates it again. The key "value" names the channel, and defaults to the first. The
	// new channel must start at the end of the topic. It need not deliver earlier messages.
	RecreatesChannel bool
}

// Action returns the system's administrative action with the given name.
func (k Kind) Action(name string) (Action, bool) {
	for _, a := range k.Actions {
		if a.Name == name {
			return a, true
		}
	}
	return Action{}, false
}
