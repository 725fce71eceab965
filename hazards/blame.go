package hazards

import (
	"pestle/faults"
)

// Blame says when a violation has occurred under a hazard. Each function may be nil.
type Blame struct {
	// Fault reports whether a fault on a broker, or on its links, brings the hazard about.
	Fault func(Struck) bool
	// Suspect reports whether a suspect of the violation does, whatever its faults on the brokers are.
	Suspect func(Suspect) bool
	// Violation reports whether the violation concerns the hazard, even without a suspect.
	Violation func(Violation) bool
	// Uncertain says that a history cannot tell the hazard from another, so it is at most suspected.
	Uncertain bool
}

// Struck is a fault that has hit a broker, or its links.
type Struck struct {
	Spec              faults.Spec
	Brokers           int  // The size of the cluster.
	Hit               int  // The number of brokers that had this kind of fault meanwhile, including its own.
	HitsClient        bool // One end of its link is no broker.
	OutlastsRecovery  bool // It lasted beyond the recovery bound.
	UndoesDirectories bool // It is a power loss that can undo changes of directories.
}

func (f Struck) hitsAll() bool { return f.Hit >= f.Brokers }

func (f Struck) hitsWholeCluster() bool { return f.Brokers > 1 && f.hitsAll() }

// Suspect is a fault, or the episode around it, that may have caused a violation.
type Suspect struct {
	Spec faults.Spec // of its main fault
	Hits faults.Role // the role of that fault's target; Broker also for a link to one

	// The parts of its episode, if it has one.
	Queue     faults.Evidence
	MainFault faults.Kind
	Victim    string

	// These describe the episode's repair, if it has one.
	Impairment, Absence string
	LeadsAgain          bool
}

// Violation is the first violation of a property.
type Violation struct {
	Property, Cause string // their stable codes
	Suspects        int
	Tested          bool // The run has evidence of the hazard that is asked.
}

// BlamedFor returns the names of the hazards that a fault brings about.
func BlamedFor(f Struck) []string {
	return namesOf(func(h Hazard) bool { return h.Blame.Fault != nil && h.Blame.Fault(f) })
}

// BlamedForSuspect returns the names of the hazards that a suspect brings about, besides those of its faults.
func BlamedForSuspect(s Suspect) []string {
	return namesOf(func(h Hazard) bool { return h.Blame.Suspect != nil && h.Blame.Suspect(s) })
}

func namesOf(matches func(Hazard) bool) (names []string) {
	for _, h := range all {
		if matches(h) {
			names = append(names, h.Name)
		}
	}
	return names
}
