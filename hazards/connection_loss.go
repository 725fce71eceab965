package hazards

import (
	"slices"

	"pestle/faults"
)

func connectionLoss() Hazard {
	// Only these faults are certain to break a connection, so only they are evidence.
	breaking := oneOf(faults.Reset, faults.HalfOpen, faults.Refuse)
	// Under these, a client or a broker may give its connection up.
	stalling := oneOf(faults.CutConnection, faults.Jam)
	return Hazard{
		Name:    "connection-loss",
		Means:   "the connections of a producer and of a consumer break while they carry messages, and both ends live on",
		Finds:   "a message that is lost with its connection",
		Example: "{kind: reset, target: producer, times: 3}, {kind: reset, target: consumer, times: 3}",

		Needs: Needs{Faults: oneOf(faults.Reset)},
		Episodes: func(Space) []Episode {
			publishing, none := oneOf(faults.Publishing), oneOf(faults.None)
			return []Episode{
				{Rank: 8, Queues: publishing, Impairment: faults.ResetConnections, MainFaults: none},
				{Rank: 13, Seeds: EverySeed, Queues: oneOf(faults.Held), Impairment: faults.HalfOpenConnections, MainFaults: none},
				{Rank: 14, Seeds: EverySeed, Impairment: faults.StalledConnections, MainFaults: none},
				{Rank: 15, Seeds: EverySeed, Queues: publishing, Impairment: faults.CutFrames, MainFaults: none},
			}
		},
		Blame: Blame{Fault: func(f Struck) bool {
			return f.HitsClient && slices.Contains(slices.Concat(breaking, stalling), f.Spec.Kind)
		}},
		Observe: func(run Run) Observer { return observeConnectionLosses(run, breaking) },
	}
}

// observeConnectionLosses counts how often both directions have been broken while they carried messages.
func observeConnectionLosses(run Run, breaking []faults.Kind) Observer {
	var ofProducers, ofConsumers int64
	hit := func(f *Fault) {
		if !slices.Contains(breaking, f.Spec.Kind) {
			return
		}
		for _, process := range []string{f.Target, f.Peer} {
			sending, receiving := run.IsBusy(process)
			if sending {
				ofProducers++
			}
			if receiving {
				ofConsumers++
			}
		}
	}
	evidence := func(End) Evidence { return Evidence{Count: min(ofProducers, ofConsumers)} }
	return Observer{HitClient: hit, Evidence: evidence}
}
