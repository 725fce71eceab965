package hazards

import "pestle/faults"

// leaderChange is tested by the episodes of partition and long-outage.
func leaderChange() Hazard {
	return Hazard{
		Name:    "leader-change",
		Means:   "another broker becomes the leader while at least half of the brokers keep running, and publishes are acknowledged before and after that",
		Finds:   "a broken or missing failover",
		Example: "{kind: kill, target: leader, for: 15s, when: last}",

		Needs: Needs{
			Replicas: true,
			Limit:    func(s Setup) string { return because("Pestle cannot see the leader", s.NoLeader) },
			Restarts: oneOf(faults.Kill, faults.Stop),
		},
		Blame: Blame{Suspect: func(s Suspect) bool {
			return s.Hits == faults.Broker && s.Victim == faults.VictimLeader && s.MainFault != faults.None
		}},
		Observe: observeLeaderChanges,
	}
}

func observeLeaderChanges(run Run) Observer {
	var hasServed bool
	var changes, served int64 // served counts those that an ack has followed
	replaced := func(change Replacement) {
		// Otherwise a new leader may come from the brokers' start, which even a cluster without failover has.
		keptRunning := 2*change.Restarts <= run.Brokers()
		if hasServed && keptRunning && !change.Requested {
			changes++
		}
	}
	acked := func(string, int) { hasServed, served = true, changes }
	evidence := func(End) Evidence { return Evidence{Count: served} }
	return Observer{Replaced: replaced, Acked: acked, Evidence: evidence}
}
