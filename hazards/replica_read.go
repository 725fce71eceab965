package hazards

import (
	"slices"

	"pestle/faults"
)

// replicaRead needs no episode. The run reads the replicas after its faults.
func replicaRead() Hazard {
	const asks = "--set phases.read_replicas=on"
	return Hazard{
		Name:    "replica-read",
		Means:   "every replica is read, with the messages from the time of the faults if the run can keep those",
		Finds:   "a follower that drops messages",
		Example: "the key phases.read_replicas: on",
		Hint:    "The run has not tested whether every replica stores the backlog. Use " + asks + ".",

		Needs: Needs{
			Replicas: true,
			Limit:    func(s Setup) string { return because("The backlog cannot be read on each replica", s.NoReplicaRead) },
			Switch: func(s Setup, _ faults.Kind) string {
				if !s.AimsAtHazards || s.ReadsReplicas {
					return ""
				}
				return asks
			},
		},
		Blame:   Blame{Violation: func(v Violation) bool { return v.Cause == "missing-on-replica" }},
		Observe: func(Run) Observer { return Observer{Evidence: evidenceOfReplicas} },
	}
}

// evidenceOfReplicas counts the replicas, if each broker had messages to show.
func evidenceOfReplicas(end End) Evidence {
	read := end.Replicas
	idle := slices.IndexFunc(read.Brokers, func(name string) bool { return !slices.Contains(read.Owing, name) })
	switch {
	case !read.Begun:
		return Evidence{}
	case read.Failure != "":
		return Evidence{Why: read.Failure}
	case !read.Complete:
		return Evidence{Why: "the run ended during the read"}
	case read.Replicas == 0:
		return Evidence{Why: "the system listed no replica"}
	case len(read.Brokers) == 1:
		return Evidence{Why: "the topic had a replica only on " + read.Brokers[0]}
	case read.MissesFaults:
		return Evidence{Why: "no replica had a message from the time of the faults"}
	case idle >= 0:
		return Evidence{Why: "the replicas on " + read.Brokers[idle] + " had to store no unfinished message"}
	}
	return Evidence{Count: read.Replicas}
}
