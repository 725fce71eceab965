package hazards

import "pestle/faults"

func nodeCrash() Hazard {
	return Hazard{
		Name:    "node-crash",
		Means:   "a broker is killed over a backlog",
		Finds:   "an acknowledgement from memory",
		Example: overBacklog("kind: kill, target: broker, for: 500ms"),

		Needs:      Needs{Limit: disclaimedAs(FragileKill), Restarts: oneOf(faults.Kill)},
		Disclaimer: FragileKill,
		Episodes: func(s Space) []Episode {
			kill, waiting := oneOf(faults.Kill), oneOf(faults.Waiting)
			return []Episode{
				{Rank: 3, Queues: oneOf(faults.Held), MainFaults: kill, Victims: allBrokers(), Restart: inKill},
				{Rank: 17, Seeds: EverySeed, Queues: waiting, MainFaults: kill, Moment: faults.InRecovery, Victims: allBrokers(), Recipe: Recipe{AtWriting: true}},
				// An idle broker may put off a write until the next request.
				{Seeds: OddSeeds, Queues: waiting, MainFaults: oneOf(s.Restart), Victims: allBrokers(), Recipe: Recipe{Idles: true}},
			}
		},
		Blame:   Blame{Fault: func(f Struck) bool { return f.Spec.Crashes() && !f.Spec.CutsPower && !f.hitsWholeCluster() }},
		Observe: func(run Run) Observer { return observeEach(run, anyAge, kills) },
	}
}
