//det:ring0

package scenarios

import (
	"fmt"
	"slices"

	"pestle/faults"
)

// This file handles the avoided bugs that are only stalls. The episodes keep their triggers.

const (
	// longestKnownStall bounds faults.Stall.Lasts.
	longestKnownStall = 10 * minute
	// beyondLease is how long a consumer stays paused after its lease, if a stall keeps others from taking over.
	beyondLease = 2 * second
)

// addKnownStalls gives the plan each avoided stall that one of its faults triggers, with an omission that
// names the extended deadlines.
func (s Scenario) addKnownStalls(p *Plan) {
	for _, trigger := range s.avoided.stalls {
		stall := *trigger.Stall
		stall.Bug = trigger.Bug
		if !slices.ContainsFunc(p.Faults, stall.IsTriggeredBy) {
			continue
		}
		p.Stalls = append(p.Stalls, stall)
		p.Omissions = withAvoided(p.Omissions, trigger.Bug, trigger.Reason)
		p.skipTakeOvers(stall)
	}
}

// skipTakeOvers keeps the stall's triggers from waiting for deliveries that it holds up.
func (p *Plan) skipTakeOvers(stall faults.Stall) {
	awaitsTakeOver := func(c faults.Condition) bool { return c.For == faults.TakenOver }
	for i, f := range p.Faults {
		if stall.IsTriggeredBy(f) && slices.ContainsFunc(f.Until, awaitsTakeOver) {
			p.Faults[i].For = min(f.For, p.Workload.MsgTimeout+beyondLease)
		}
	}
}

func (p Plan) validateStalls() error {
	for _, stall := range p.Stalls {
		unknown := without(stall.Delays, faults.DelaysAcks, faults.DelaysDeliveries, faults.DelaysStarts)
		if len(unknown) > 0 || stall.Lasts < 0 || stall.Lasts > longestKnownStall {
			return fmt.Errorf("stall %.64q must last 0..%d ns, and can delay only %s, %s and %s",
				stall.Bug, longestKnownStall, faults.DelaysAcks, faults.DelaysDeliveries, faults.DelaysStarts)
		}
	}
	return nil
}
