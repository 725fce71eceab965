package systems

import "context"

// Inventory is a System that can say that a topic or a channel does not exist. After the
// drain, the harness uses it to report what has vanished.
//
// A system that silently creates whatever a client names can implement it only if it can tell
// the object that Create made from a new one of the same name.
type Inventory interface {
	// Missing asks one node about a topic or, if channel is not "", a channel of it. It
	// returns "" if the object that Create made exists, and otherwise a clause for people
	// that says how the node shows its absence.
	//
	// If the node cannot know, for example because it is unreachable, still loading or
	// without a leader, the result is an error. It is errors.ErrUnsupported if the system
	// can never know.
	Missing(ctx context.Context, n Node, topic, channel string) (evidence string, err error)

	// LossKeywords returns lower-case phrases. The lines of a node's log that contain one may
	// explain a vanished topic or channel, and are quoted in the report.
	LossKeywords() []string
}
