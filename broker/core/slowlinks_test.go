package core

import (
	"pestle/broker/step"
)

// linkStep is the interval at which slowLinks delivers frames.
const linkStep = 5 * step.Millisecond

// slowLinks gives each link into a node a limited rate. A frame arrives once it is complete.
type slowLinks struct {
	*rigs
	rate     map[uint64]int64 // In bytes a second, by receiver. A link without one takes no time.
	shared   bool             // All links into a node share its rate.
	delay    int64            // Time that a frame takes after it has left.
	received map[uint64]int   // Bytes that were sent to each node.
	freeAt   map[[2]uint64]int64
	frames   []frameInTransit
}

type frameInTransit struct {
	step.Effect
	arrival int64
}

func newSlowLinks(c *rigs, rate map[uint64]int64) *slowLinks {
	l := &slowLinks{rigs: c, rate: rate, received: map[uint64]int{}, freeAt: map[[2]uint64]int64{}}
	c.carry = l.send
	return l
}

func (l *slowLinks) send(from uint64, told []step.Effect) (atOnce []step.Effect) {
	for _, e := range told {
		l.received[e.Node] += len(e.Data)
		if l.rate[e.Node] == 0 {
			atOnce = append(atOnce, e)
			continue
		}
		link := [2]uint64{from, e.Node}
		if l.shared {
			link[0] = 0
		}
		l.freeAt[link] = max(l.freeAt[link], l.now.Mono) + int64(len(e.Data))*second/l.rate[e.Node]
		l.frames = append(l.frames, frameInTransit{e, l.freeAt[link] + l.delay})
	}
	return atOnce
}

// run lets a time pass, and calls each before every linkStep.
func (l *slowLinks) run(length int64, each func()) {
	for range length / linkStep {
		each()
		l.pass(linkStep)
		frames := l.frames
		l.frames = nil
		for _, f := range frames {
			if f.arrival > l.now.Mono {
				l.frames = append(l.frames, f)
			} else if to := l.nodes[f.Node]; to != nil {
				to.step(step.Event{Kind: step.EvTold, Data: f.Data})
			}
		}
	}
}

// terms returns the sum of the terms of all groups at a node.
func (c *rigs) terms(at uint64) (sum uint64) {
	n := c.nodes[at].core
	for g := range n.GroupCount() {
		sum += n.View(uint32(g)).Term
	}
	return sum
}
