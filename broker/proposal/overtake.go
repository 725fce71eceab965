package proposal

import (
	"slices"

	"pestle/broker/state"
)

// Append queues a proposal.
func (o *List) Append(p *Proposal) {
	if len(o.All) == 0 {
		o.reordered = false
	}
	o.All = append(o.All, p)
	o.mayOvertake = o.mayOvertake || p.Kind != state.KindPublish
}

// Overtake moves the queued publishes behind the other queued proposals, and reports whether there
// are any others. Both keep their order among themselves. No client has had a response for a queued
// publish, so nothing can depend on its being earlier in the log.
func (o *List) Overtake() bool {
	if !o.mayOvertake {
		return false
	}
	o.mayOvertake = false
	queued := o.All[o.Handed:]
	var others []*Proposal
	end := len(queued)
	for _, p := range slices.Backward(queued) {
		if p.Kind != state.KindPublish {
			others = append(others, p)
			continue
		}
		end--
		queued[end] = p
	}
	slices.Reverse(others)
	copy(queued, others)
	o.reordered = o.reordered || len(others) > 0
	return len(others) > 0
}
