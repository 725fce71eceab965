package hazards

import (
	"slices"

	"pestle/faults"
)

// Hazard is a situation that a queue must survive.
type Hazard struct {
	Name    string
	Means   string // a clause that says what the history must show
	Finds   string // a noun phrase for the defect that it exposes
	Example string // lines of a scenario that test it, and what they need
	Hint    string // sentences for a real run that passed, and only did not ask for this hazard; usually ""

	Needs Needs
	// Disclaimer is what a system file disclaims by listing this hazard under promises.not; 0 if it cannot.
	Disclaimer Fragility
	// Episodes returns the episodes that test the hazard. It is nil if those of others do, or none is needed.
	Episodes func(Space) []Episode
	Blame    Blame
	// Observe returns a new observer of a run.
	Observe func(Run) Observer
}

// Uses reports whether a test of the hazard needs a kind of fault that has a trait.
func (h Hazard) Uses(trait func(faults.Spec) bool) bool {
	return slices.ContainsFunc(h.Needs.Faults, func(kind faults.Kind) bool { return trait(kind.Spec()) })
}

// The lines of an Example that build a backlog, and that let a fault meet it.
const (
	BacklogLine  = "{name: away, kind: kill, target: consumer, for: 4s}"
	AfterBacklog = "after: {fault: away, delay: 1s}"
)

// overBacklog returns the lines of an Example in which a fault with the given keys meets a backlog.
func overBacklog(keys string) string { return BacklogLine + ", {" + keys + ", " + AfterBacklog + "}" }

// followedBy returns a further line for overBacklog, whose fault ends the first broker during that backlog.
func followedBy(kind faults.Kind) string {
	return ", {kind: " + string(kind) + ", target: broker-1, for: 500ms, overlap: on, after: {fault: away, delay: 3s}}"
}
