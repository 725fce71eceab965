package hazards

import "pestle/faults"

func largeBacklog() Hazard {
	return Hazard{
		Name:    "large-backlog",
		Means:   "a broker restarts over at least 1,000 waiting messages, and was offered one of at least 256 KiB",
		Finds:   "a limit that drops messages in silence",
		Example: "episodes: [{queue: large, blow: kill}]",

		Needs: Needs{
			Restarts: oneOf(faults.Kill, faults.Stop),
			Switch: func(s Setup, restart faults.Kind) string {
				if !s.Existing {
					return ""
				}
				// Only the owner may flood a cluster.
				return "--set 'faults=[]' --set 'episodes=[{queue: large, blow: " + string(restart) + "}]'"
			},
		},
		Episodes: func(Space) []Episode {
			return []Episode{{Rank: 9, Queues: oneOf(faults.Large), MainFaults: oneOf(faults.Kill, faults.Stop), Victims: allBrokers(), Restart: inStop}}
		},
		Blame:   Blame{Suspect: func(s Suspect) bool { return s.Hits == faults.Broker && s.Queue == faults.Large }},
		Observe: observeLargeBacklogs,
	}
}

// observeLargeBacklogs counts a restart if many messages wait, and a large one was sent since the oldest of them.
func observeLargeBacklogs(run Run) Observer {
	const largeMessage = 256 << 10 // bytes
	var largeSentAt int64
	o := observeEach(run, anyAge, func(f *Fault) bool {
		messages, firstSent := run.Backlog()
		return f.Spec.Ends && messages >= faults.LargeBacklog && largeSentAt >= firstSent
	})
	o.Sent = func(_ string, size int) {
		if size >= largeMessage {
			largeSentAt = run.Now()
		}
	}
	return o
}
