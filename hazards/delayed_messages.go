package hazards

import (
	"slices"

	"pestle/faults"
)

func delayedMessages() Hazard {
	return Hazard{
		Name:    "delayed-messages",
		Means:   "a broker crashes while a message is deferred, or requeued with a delay",
		Finds:   "a delay that is kept only in memory",
		Example: "{kind: kill, target: broker, for: 500ms, when: last}, on a channel with requeue: 20% and requeue_delay: 3s",

		Needs: Needs{
			Applies:  func(s Setup) bool { return s.Delays },
			Limit:    disclaimedAs(FragileKill, FragileDelay),
			Restarts: oneOf(faults.Kill),
			Switch: func(s Setup, _ faults.Kind) string {
				if !s.AimsAtHazards || s.DrainForDelays == "" {
					return ""
				}
				return "--set phases.drain=" + s.DrainForDelays
			},
		},
		Disclaimer: FragileDelay,
		Episodes:   episodesOfDelayedMessages,
		Blame: Blame{Suspect: func(s Suspect) bool {
			return s.Hits == faults.Broker && s.Queue == faults.Delayed && s.Spec.Crashes()
		}},
		Observe: func(run Run) Observer {
			c := &delayedCrashes{independent: run.Promises().Independent}
			return Observer{FaultBegan: c.faultBegan, Released: c.released, Evidence: c.evidence}
		},
	}
}

func episodesOfDelayedMessages(s Space) []Episode {
	delayed, kill := oneOf(faults.Delayed), oneOf(faults.Kill)
	list := []Episode{{Rank: 5, Queues: delayed, MainFaults: kill, Victims: allBrokers(), Restart: inKill}}
	if s.Brokers <= 1 { // delays and leases end while it is down
		list = append(list, Episode{Rank: 21, Seeds: EverySeed, Queues: delayed, MainFaults: kill, Recipe: Recipe{Outlasts: true}})
	}
	return list
}

// delayedCrashes holds the crashes of a run. A delivery costs a step for each crash since its delay began.
type delayedCrashes struct {
	independent bool
	list        []delayedCrash // Oldest first.
}

type delayedCrash struct {
	*Fault
	proven bool // A message that was delayed at the time has been delivered since.
}

func (c *delayedCrashes) faultBegan(f *Fault) {
	if f.Spec.Crashes() {
		c.list = append(c.list, delayedCrash{Fault: f})
	}
}

// released marks the crashes that began in a delay.
func (c *delayedCrashes) released(delay Delay) {
	for i, crash := range slices.Backward(c.list) {
		if crash.Began <= delay.From {
			return
		}
		mayBeSameBroker := crash.Broker == delay.Broker || crash.Broker == AnyBroker || delay.Broker == AnyBroker
		if crash.Began < delay.To && (mayBeSameBroker || !c.independent) {
			c.list[i].proven = true
		}
	}
}

func (c *delayedCrashes) evidence(end End) Evidence {
	withMissing := delayedCrashes{list: slices.Clone(c.list)}
	for _, delay := range end.Delays {
		withMissing.released(delay)
	}
	return countIf(withMissing.list, func(crash delayedCrash) bool { return crash.proven && !crash.IsVoid() })
}
