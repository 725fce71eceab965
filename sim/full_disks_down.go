package sim

import "slices"

// This file has the part of a fillRun in which one broker is down.

const (
	// noticeDownWithin is the time in which the leaders find out that a broker has stopped.
	noticeDownWithin = 2 * second
	// noticeFullWithin is the time in which a broker that has just started finds out that its disk is full.
	noticeFullWithin = second
)

// stopOne stops a broker, which stays down until startDown.
func (r *fillRun) stopOne() {
	r.down, r.hasLostOne = r.anyMember(), true
	r.up = slices.DeleteFunc(slices.Clone(r.members), func(b *broker) bool { return b == r.down })
	r.announce("%s goes down", r.down.name)
	r.stopMember(r.down)
}

func (r *fillRun) startDown() {
	r.announce("%s comes back", r.down.name)
	r.down.start(r.now())
	if !r.await(epiloguePatience, func() bool { return r.down.ready }) {
		r.violate(r.down.name, "%s did not start within %d s after the disks had filled up", r.down.name, epiloguePatience/second)
	}
	r.sleep(noticeFullWithin)
	r.up, r.down = r.members, nil
}

// isOverdue reports whether a deadline has passed. The manual has one exception: the cluster needs the broker
// that is down, if one that runs lacks entries and has used up its disk. In that case isOverdue starts the
// broker and renews the deadline.
func (r *fillRun) isOverdue(deadline *int64) bool {
	if r.now() < *deadline {
		return false
	}
	if r.down == nil || !slices.ContainsFunc(r.up, r.cannotCatchUp) {
		return true
	}
	r.announce("the brokers that run cannot store each other's entries")
	r.startDown()
	*deadline = r.now() + freeWithin
	return false
}

// cannotCatchUp reports whether a broker's log of some group is shorter than another's, while the rest of its disk
// is too small for one more append.
func (r *fillRun) cannotCatchUp(b *broker) bool {
	largestAppend := r.plan.Target.Knobs.FileSize / 4
	if b.disk.Free() >= largestAppend {
		return false
	}
	for group := range r.groups() {
		last := b.core.View(group).Last
		if slices.ContainsFunc(r.up, func(other *broker) bool { return other.core.View(group).Last > last }) {
			return true
		}
	}
	return false
}
