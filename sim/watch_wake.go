package sim

import (
	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// wakeEvery is the usual time between two needless wake-ups of a broker. A lost wake-up shows only until
// the next real one, which may come soon. Each change of the metadata is followed by one too, because
// the waits for a new topic or channel are shorter.
const wakeEvery = 30 * millisecond

// checkNeedlessWake wakes a broker that has just finished a step, and checks that nothing happens. It
// reports whether the broker has survived that without a panic.
func (b *broker) checkNeedlessWake(now int64) (alive bool) {
	if !b.ready || b.watch.over() {
		return true
	}
	applied := b.core.Position(0).Index
	isDue := now >= b.nextWake || applied != b.wokenAfter
	if !isDue || applied < b.watch.Applied(0) {
		return true
	}
	defer b.recoverPanic(now)
	b.nextWake, b.wokenAfter = now+wakeEvery, applied
	b.raftRand.stream = b.raftStream
	effects := len(b.fx.List)
	change := b.core.WakeNeedlessly(&b.fx)
	if change == "" && len(b.fx.List) > effects {
		change = "had the effect " + describeWithItems(&b.fx.List[effects])
	}
	if change != "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.NoIdling, Detail: b.name + " has missed a wake-up, because a needless one " + change})
	}
	return true
}

// describeWithItems describes an effect, and what it tells another node.
func describeWithItems(e *step.Effect) string {
	text := describeCoreEffect(e)
	if e.Kind == step.FxTell {
		for _, item := range core.DescribeFrame(nil, e.Data) {
			text += ", " + item.Name
		}
	}
	return text
}
