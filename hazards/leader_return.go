package hazards

import "pestle/faults"

// leaderReturn is tested by the episode of diverged-log, whose stale broker leads again.
func leaderReturn() Hazard {
	return Hazard{
		Name:    "leader-return",
		Means:   "a broker that has missed at least 32 publishes leads again and serves; a client that can send IDs then repeats a send from that time that got no answer",
		Finds:   "a returning leader that acts on what it knew before",
		Example: "episodes: [{impairment: stale-leader, error: cut-off, blow: none, again: leads}], with one producer for each broker",

		Needs: needsOfRepair(faults.Partition),
		Blame: Blame{
			Suspect:   func(s Suspect) bool { return s.Hits == faults.Broker && s.LeadsAgain },
			Uncertain: true, // the repair itself may be the cause
		},
		Observe: func(run Run) Observer {
			return observeAbsences(run, func(a *absence) bool { return a.served && (a.resent || !run.Promises().Retries) })
		},
	}
}
