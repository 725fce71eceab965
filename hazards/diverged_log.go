package hazards

import "pestle/faults"

func divergedLog() Hazard {
	return Hazard{
		Name:    "diverged-log",
		Means:   "a leader gets publishes while it is cut off, the others acknowledge at least 32 more, and after its return its replica is read or it leads again",
		Finds:   "a returning leader that keeps what it could not replicate, or skips what took its place",
		Example: "episodes: [{impairment: stale-leader, error: cut-off, blow: none}], with one producer for each broker",

		Needs: needsOfRepair(faults.Partition),
		Episodes: func(Space) []Episode {
			absences := oneOf(faults.CutOff, faults.CutOffAndKilled, faults.CutOffAndPaused)
			return []Episode{{Repair: &Repair{Stale: oneOf(faults.StaleLeader), Absences: absences, Leads: true}}}
		},
		Blame: Blame{Suspect: func(s Suspect) bool {
			return s.Hits == faults.Broker && s.Impairment == faults.StaleLeader && faults.BeginsWithCut(s.Absence)
		}},
		Observe: func(run Run) Observer {
			return observeAbsences(run, func(a *absence) bool { return a.reached && a.replaced && a.isExamined() })
		},
	}
}
