package hazards

import (
	"slices"

	"pestle/faults"
)

func catchUp() Hazard {
	return Hazard{
		Name:    "catch-up",
		Means:   "a broker misses at least 32 publishes, a fault comes when it has received only a part of them, and then its replica is read or it leads",
		Finds:   "a repair that leaves a gap when it is interrupted",
		Example: "episodes: [{impairment: stale-follower, blow: kill, victim: leader}]",

		Needs: needsOfRepair(faults.Partition, faults.Clog),
		// A paused broker takes in much of what it misses before its links are limited. A restart shows what
		// the stale broker has stored of half a repair; the other repairs of a seed have the other faults.
		Episodes: func(s Space) []Episode {
			return []Episode{{Repair: &Repair{
				Absences: oneOf(faults.Stopped, faults.Killed, faults.CutOff), IsFar: true, Leads: !s.ReadsReplicas,
				Victims:    oneOf(faults.VictimStale, faults.VictimStale, faults.VictimStale, faults.VictimLeader),
				MainFaults: oneOf(faults.Kill, faults.Stop, faults.Stop, faults.PowerLoss),
			}}}
		},
		Blame: Blame{Suspect: func(s Suspect) bool {
			return s.Hits == faults.Broker && slices.Contains(faults.StaleBrokers(), s.Impairment)
		}},
		Observe: func(run Run) Observer {
			return observeAbsences(run, func(a *absence) bool {
				wasInRepair := a.struckAt >= a.bytes/20 && a.struckAt <= a.bytes*9/10
				return a.struckAt > 0 && wasInRepair && a.isExamined()
			})
		},
	}
}
