package run

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history/random"
	"pestle/internal/gap"
	"pestle/scenarios"
)

// skippedFault is a planned fault that cannot be injected in this world, with the reason.
type skippedFault struct {
	ref int
	why string
}

// adaptFaults adapts the plan's faults to the world. It skips unsupported faults. Some
// faults wait for the broker to reach a point in its code; if that cannot be observed, they
// get a fixed start time.
func (m *Machine) adaptFaults(c Config) {
	m.planned = slices.Clone(c.Plan.Faults)
	for i := range m.planned {
		f := &m.planned[i]
		if c.Cannot != nil {
			if why := c.Cannot(*f); why != "" {
				m.skipped = append(m.skipped, skippedFault{f.Ref, why})
				m.gaps = gap.Add(m.gaps, gap.NotInjected(string(f.Kind), why))
			}
		}
		if after := f.Anchor.After; c.Blind && after != nil && after.Point != "" && !f.AtFilePoint() {
			f.Anchor = faults.Anchor{At: fallbackTime(c.Plan, *f)}
		}
	}
}

// fallbackTime returns a start time for a fault whose trigger cannot be observed in this
// world. It picks a random time, from the plan's seed, at which the fault ends before the
// next fault-free window. If there is none it returns 0, and the scheduler drops the fault.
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
	panic("run: the randomly chosen fault time is outside every period in which faults may start")
}
