//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/hazards"
	"pestle/systems/target"
)

// This file writes the episodes that strike a consumer.

// fallsSilentWithin is the time in which a consumer that holds its messages completes its earlier answers.
const fallsSilentWithin = 300 * millisecond

// writeHandover adds the episode in which a consumer dies while it holds messages. If another consumer of its
// channel must take over, it never returns.
func (w *stepWriter) writeHandover(channel string, required bool) {
	w.begin(drawnEpisode{handoverOn(channel), recipe{needed: required}}, nil)
	noticed := longestSession
	if w.space.has(target.Lease) {
		noticed = min(w.plan.Workload.MsgTimeout, longestIsolation)
	}
	consumers := w.plan.Workload.consumersOf(channel)
	f := faults.Fault{Kind: faults.Kill, For: noticed + 2*second, ForGood: len(consumers) > 1 && !w.space.isFragile(hazards.FragileHandover)}
	if f.ForGood {
		f.Until = []faults.Condition{when(faults.TakenOver, 0, f.For)}
	}
	w.await(when(faults.Held, w.mostHeld(), w.stateWithin()))
	w.add(f, consumers[0])
}

func handoverOn(channel string) Episode {
	return Episode{Queue: faults.Held, Blow: faults.Kill, Victim: faults.VictimConsumer, Channel: channel}
}

func freezeOn(channel string) Episode {
	return Episode{Queue: faults.Held, Blow: faults.Pause, Victim: faults.VictimConsumer, Channel: channel}
}

// drawsFreeze reports whether the seed has the episode of writeFreeze. Without leases, it would take
// as long as the broker's timeout for dead peers.
func (w *stepWriter) drawsFreeze(channel string) bool {
	x := w.space
	canTakeOver := len(w.plan.Workload.consumersOf(channel)) > 1 && !x.isFragile(hazards.FragileHandover)
	return x.needs(freezeOn(channel), w.plan.Seed) && canTakeOver && x.has(target.Lease) && !freezeOn(channel).hasAnyOf(x.leftOut)
}

// writeFreeze adds the episode in which a consumer holds messages and falls silent, while its connection
// stays open. It goes on once another consumer has got those messages.
func (w *stepWriter) writeFreeze(channel string) {
	e := freezeOn(channel)
	w.begin(drawnEpisode{e, recipe{}}, nil)
	within := w.plan.ReturnWithin(e) + 2*w.plan.Phases.Recovery + stepWithin/2 // a busy machine extends the deadline
	until := []faults.Condition{when(faults.TakenOver, 0, within)}
	w.await(when(faults.Held, w.mostHeld(), w.stateWithin()), when(faults.Elapsed, 0, fallsSilentWithin))
	w.add(faults.Fault{Kind: faults.Pause, For: within, Until: until}, w.plan.Workload.consumersOf(channel)[0])
}
