package hazards

import (
	"slices"

	"pestle/faults"
)

func redeploy() Hazard {
	return Hazard{
		Name:    "redeploy",
		Means:   "all brokers of a Compose project get new containers at once over a backlog",
		Finds:   "data that is on no named volume, or that depends on a host name",
		Example: "episodes: [{blow: redeploy}]",

		Needs: Needs{Project: true, Limit: disclaimedAs(FragileStop)},
		Episodes: func(s Space) []Episode {
			if !slices.Contains(s.MainFaults, faults.Redeploy) {
				return nil
			}
			return []Episode{
				{Rank: 12, MainFaults: oneOf(faults.Redeploy), Victims: allBrokers()},
				{Seeds: EvenSeeds, MainFaults: oneOf(faults.Redeploy), Victims: oneOf(faults.VictimEach)},
			}
		},
		Blame: Blame{Fault: func(f Struck) bool { return f.Spec.NewContainer }},
		// A broker that keeps running would refill the others, and so hide what they lose.
		Observe: func(run Run) Observer {
			return observeAll(run, anyAge, func(f *Fault) bool { return f.Spec.NewContainer })
		},
	}
}
