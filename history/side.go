package history

import "strings"

// Values of Event.What in the notes about side topics. A side topic has its own producer, consumers
// and operator, and uses broker features that the main workload does not, such as keys, retry
// policies and replay. The records of package history/queue say what happened on it.
const (
	NoteLeaderChanged = "leader-changed" // some broker gained or lost the leadership of a group
	NoteSideSlow      = "side-slow"      // a broker or the harness is running too slowly for the checks that depend on time
)

// IsSideNote reports whether the What of a note is about side topics. That includes the records of
// package history/queue.
func IsSideNote(what string) bool {
	return strings.HasPrefix(what, "side-") || strings.HasPrefix(what, "queue-") || what == NoteLeaderChanged
}
