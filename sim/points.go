package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/faults"
)

// recordPoints counts the named code points that a broker's core has reached and triggers
// the faults that wait for them.
func (w *world) recordPoints(now int64, p *process, points []step.Point) {
	for _, point := range points {
		w.points[point]++
		w.tenants.reactToPoint(now, point)
		if w.waited[point] {
			w.runMachine.Point(now, p.name, point.String())
		}
	}
}

// waitedPoints marks the code points that trigger a fault in list. Only these are reported
// to the run's state machine, because every step reaches several points.
func waitedPoints(list []faults.Fault) (waited [step.PointCount]bool) {
	for point := range waited {
		name := step.Point(point).String()
		waited[point] = slices.ContainsFunc(list, func(f faults.Fault) bool {
			return f.Anchor.After != nil && f.Anchor.After.Point == name
		})
	}
	return waited
}

// pointCounts returns the counts of the code points that were reached, in the order of
// step.Point.
func (w *world) pointCounts() (list []Count) {
	for point, times := range w.points {
		if times > 0 {
			list = append(list, Count{step.Point(point).String(), times})
		}
	}
	return list
}
