package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/faults"
)

// recordPoints counts the named points in its code (such as "journal-sync") that a broker
// has just passed, and triggers the faults that wait for them.
func (w *world) recordPoints(now int64, p *process, points []step.Point) {
	for _, point := range points {
		w.points[point]++
		if point == step.PointLeadGained || point == step.PointDelivery { // a topic's first leader is elected before the topic exists
			w.brokerOf(p).noteLeadership()
		}
		w.tenants.reactToPoint(p.name, point)
		w.side.reactToPoint(p.name, point)
		if w.waited[point] {
			w.runMachine.Point(now, p.name, point.String())
		}
	}
	w.side.reactToGuards(p.name)
}

// waitedPoints returns the named points in the broker's code that trigger one of the given
// faults. Only these are reported, because a broker passes several points for every event.
func waitedPoints(list []faults.Fault) (waited [step.PointCount]bool) {
	for point := range waited {
		name := step.Point(point).String()
		waited[point] = slices.ContainsFunc(list, func(f faults.Fault) bool {
			return f.Anchor.After != nil && f.Anchor.After.Point == name
		})
	}
	return waited
}

// pointCounts returns how often each named point in the broker's code was reached, in the
// order of step.Point. It omits the points that were never reached.
func (w *world) pointCounts() (list []Count) {
	for point, times := range w.points {
		if times > 0 {
			list = append(list, Count{step.Point(point).String(), times})
		}
	}
	return list
}
