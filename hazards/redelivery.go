package hazards

import "pestle/faults"

func redelivery() Hazard {
	return Hazard{
		Name:    "redelivery",
		Means:   "a consumer dies holding a message, which is delivered again before any broker restarts, and to another consumer in its absence if the channel has one",
		Finds:   "a message that stays with a dead consumer",
		Example: "{kind: kill, target: consumer, for: 8s, when: last}, on a channel with in_flight: 50 and work: 1s",

		Needs:      Needs{Limit: disclaimedAs(FragileHandover)},
		Disclaimer: FragileHandover,
		Episodes: func(Space) []Episode {
			return []Episode{{Queues: oneOf(faults.Held), MainFaults: oneOf(faults.Kill), Victims: oneOf(faults.VictimConsumer)}}
		},
		Blame: Blame{Suspect: func(s Suspect) bool { // the kill of a large backlog only keeps the consumers away
			return s.Hits == faults.Consumer && s.Spec.Kind == faults.Kill && s.Queue != faults.Large
		}},
		Observe: func(Run) Observer {
			a := new(abandoned)
			return Observer{Redelivered: a.add, Evidence: a.evidence}
		},
	}
}

// abandoned counts the deliveries whose consumer died holding them.
type abandoned struct {
	all        int64
	shared     int64 // Those on a channel with several consumers.
	handedOver int64 // Those of shared that did not wait for the dead consumer to return.
}

func (a *abandoned) add(hold Hold) {
	if !hold.Died || hold.BrokerChange {
		return
	}
	a.all++
	if hold.Shared {
		a.shared++
	}
	if hold.Shared && !hold.Returned {
		a.handedOver++
	}
}

// evidence counts the redeliveries. If another consumer could have taken over, one must have, or the broker
// may keep a dead consumer's messages until that consumer returns.
func (a *abandoned) evidence(end End) Evidence {
	withMissing := *a
	for _, hold := range end.Holds {
		withMissing.add(hold)
	}
	if withMissing.shared > 0 {
		return Evidence{Count: withMissing.handedOver}
	}
	return Evidence{Count: withMissing.all}
}
