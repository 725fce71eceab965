package hazards

import "pestle/faults"

// memoryLimit needs no episode of its own. A large backlog grows until it has reached the limit.
func memoryLimit() Hazard {
	return Hazard{
		Name:    "memory-limit",
		Means:   "a backlog that lives in memory reaches the limit that the broker's settings or its container have",
		Finds:   "a broker that evicts messages, or is killed",
		Example: "episodes: [{queue: large, blow: kill}]",

		Needs: Needs{
			Applies: func(s Setup) bool { return s.BacklogInMemory },
			Limit: func(s Setup) string {
				if !s.Existing {
					return ""
				}
				return "Pestle does not fill the memory of an existing cluster."
			},
		},
		Blame: Blame{
			// While the backlog grows, the only fault is the one that keeps the consumers away.
			Suspect: func(s Suspect) bool { return s.Queue == faults.Large && s.Hits == faults.Consumer },
			// An eviction clears every fault of suspicion.
			Violation: func(v Violation) bool { return v.Tested && v.Suspects == 0 && v.Property == "no-data-loss" },
		},
		Observe: func(run Run) Observer {
			o := &memoryUse{run: run}
			return Observer{MemoryLimited: o.limit, MemoryFull: o.fill, Evidence: o.evidence}
		},
	}
}

// memoryUse counts the times at which a broker has reached its limit over a backlog.
type memoryUse struct {
	run     Run
	phrase  string // It describes the limit, and is "" if the setup has none.
	reached int64
}

func (o *memoryUse) limit(phrase string) { o.phrase = phrase }

func (o *memoryUse) fill(int) {
	if messages, _ := o.run.Backlog(); messages > 0 {
		o.reached++
	}
}

func (o *memoryUse) evidence(End) Evidence {
	switch {
	case o.phrase == "":
		return Evidence{Inapplicable: true}
	case o.reached == 0:
		return Evidence{Why: "no backlog reached " + o.phrase}
	}
	return Evidence{Count: o.reached}
}
