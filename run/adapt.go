package run

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history/random"
	"pestle/scenarios"
)

// skippedFault is a planned fault that this world cannot inject, with the reason.
type skippedFault struct {
	ref int
	why string
}

// adaptFaults adapts the plan's faults to this world. It skips unsupported faults. If the
// world cannot observe points in the broker's code, faults anchored to such a point get a
// fixed time instead.
func (m *Machine) adaptFaults(c Config) {
	m.planned = slices.Clone(c.Plan.Faults)
	for i := range m.planned {
		f := &m.planned[i]
		if c.Cannot != nil {
			if why := c.Cannot(*f); why != "" {
				m.skipped = append(m.skipped, skippedFault{f.Ref, why})
				if clause := fmt.Sprintf("%s faults were not injected: %s", f.Kind, why); !slices.Contains(m.leftOut, clause) {
					m.leftOut = append(m.leftOut, clause)
				}
			}
		}
		if after := f.Anchor.After; c.Blind && after != nil && after.Point != "" {
			f.Anchor = faults.Anchor{At: fallbackTime(c.Plan, *f)}
		}
	}
}

// fallbackTime returns the start time for a fault anchored to a code point that this world
// cannot observe. The time is drawn from the plan's seed and the fault's Ref, uniformly
// over the parts of the chaos phase in which the fault can finish before a quiet window. If
// there is no such part, it returns 0 and the scheduler finds no room for the fault.
func fallbackTime(plan scenarios.Plan, f faults.Fault) int64 {
	quiet := append(slices.Clone(plan.Phases.Quiet), faults.Window{From: plan.Phases.Chaos})
	var open []faults.Window
	room, from := int64(0), int64(0)
	for _, q := range quiet {
		if to := q.From - f.For - faults.Settle; to > from {
			open = append(open, faults.Window{From: from, To: to})
			room += to - from
		}
		from = q.To + faults.Clearance
	}
	if room == 0 {
		return 0
	}
	at := random.New(plan.Seed, "point", fmt.Sprint(f.Ref)).Below(room)
	for _, w := range open {
		if at < w.To-w.From {
			return w.From + at
		}
		at -= w.To - w.From
	}
	panic("run: the drawn fault time lies outside every open window")
}
