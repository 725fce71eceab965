package hazards

import "pestle/faults"

// leaseExpiry is mostly tested by the consumers of "faults: hazards", which ignore some messages.
func leaseExpiry() Hazard {
	return Hazard{
		Name:    "lease-expiry",
		Means:   "an unanswered message is delivered again after its lease, with no fault in between",
		Finds:   "a lease that never expires",
		Example: "a channel with in_flight: 10 and forget: 5%",

		Needs: Needs{
			Applies: func(s Setup) bool { return s.Leases },
			Limit:   func(s Setup) string { return because("No consumer can let a lease expire", s.NoForgetting) },
		},
		// A consumer falls silent while its connection stays open. That takes a whole lease.
		Episodes: func(Space) []Episode {
			return []Episode{{Seeds: EvenSeeds, Queues: oneOf(faults.Held), MainFaults: oneOf(faults.Pause), Victims: oneOf(faults.VictimConsumer)}}
		},
		Blame: Blame{
			Suspect: func(s Suspect) bool {
				return s.Hits != faults.Broker && s.Victim == faults.VictimConsumer && s.MainFault == faults.Pause
			},
			// A message is stranded, and no fault came after its delivery.
			Violation: func(v Violation) bool { return v.Tested && v.Property == "drain" && v.Suspects == 0 },
		},
		Observe: observeLeases,
	}
}

func observeLeases(Run) Observer {
	var expired int64
	redelivered := func(hold Hold) {
		if outlivedLease(hold) {
			expired++
		}
	}
	evidence := func(end End) Evidence { return Evidence{Count: expired + countIf(end.Holds, outlivedLease).Count} }
	return Observer{Redelivered: redelivered, Evidence: evidence}
}

// outlivedLease reports whether nothing but the end of its lease can bring a message back.
func outlivedLease(hold Hold) bool {
	return hold.LeaseIsOver && !hold.Died && !hold.BrokerChange && !hold.Disturbed
}
