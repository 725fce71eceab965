package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/faults"
)

// passed notes which points of its code a broker's core has passed, and lets
// the faults that wait for them begin.
func (w *world) passed(now int64, p *process, points []step.Point) {
	for _, point := range points {
		w.points[point]++
		w.tenants.passed(now, point)
		if w.waited[point] {
			w.lead.Point(now, p.name, point.String())
		}
	}
}

// waitedPoints marks the points that some fault of the plan waits for. The
// others need not be told, and several are passed at every step.
func waitedPoints(list []faults.Fault) (waited [step.PointCount]bool) {
	for point := range waited {
		name := step.Point(point).String()
		waited[point] = slices.ContainsFunc(list, func(f faults.Fault) bool {
			return f.Anchor.After != nil && f.Anchor.After.Point == name
		})
	}
	return waited
}

// pointCounts lists the points that were passed, in the order of core's table.
func (w *world) pointCounts() (list []Count) {
	for point, times := range w.points {
		if times > 0 {
			list = append(list, Count{step.Point(point).String(), times})
		}
	}
	return list
}
