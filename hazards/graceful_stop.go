package hazards

import "pestle/faults"

func gracefulStop() Hazard {
	return Hazard{
		Name:    "graceful-stop",
		Means:   "a broker is stopped gracefully over a backlog",
		Finds:   "a shutdown that drops messages",
		Example: overBacklog("kind: stop, target: broker, for: 500ms"),

		Needs:      Needs{Limit: disclaimedAs(FragileStop), Restarts: oneOf(faults.Stop)},
		Disclaimer: FragileStop,
		Episodes: func(Space) []Episode {
			return []Episode{{Rank: 4, Queues: oneOf(faults.Held), MainFaults: oneOf(faults.Stop), Victims: allBrokers(), Restart: inStop}}
		},
		// A new container is the likelier cause of a loss than the stop before it.
		Blame: Blame{Fault: func(f Struck) bool { return f.Spec.Graceful && !f.Spec.NewContainer }},
		Observe: func(run Run) Observer {
			return observeEach(run, anyAge, func(f *Fault) bool { return f.Spec.Graceful })
		},
	}
}
