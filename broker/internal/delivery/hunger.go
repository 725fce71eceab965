package delivery

import (
	"cmp"
	"container/list"

	"pestle/broker/internal/guard"
	"pestle/broker/step"
)

// A consumer of a topic with several partitions has one RDY count for all of them, so its
// credit may lie unused at one partition while messages wait at another. The leader of a
// partition therefore asks for credit when messages wait and no consumer can take one. It
// asks only a few consumers at first, so that one message does not move the credit of
// thousands.

const (
	firstAsked = 4                     // consumers that a channel asks for credit at once
	askAgain   = 25 * step.Millisecond // interval at which the number doubles while messages still wait
)

// hunger is a channel's record of the consumers that share their credit with other
// partitions and have none here.
type hunger struct {
	unasked list.List // *Consumer, in the order in which they ran out of credit
	asked   list.List // *Consumer that were told that messages wait
	extra   int       // number of consumers that may be asked in addition to firstAsked
	resting bool      // the channel had credit and could not use it, so it does not ask until the timer fires
	timer   step.Deadline
}

// outOfCredit is called when a consumer leaves the round-robin queue because it cannot take
// a message.
func (ch *Channel) outOfCredit(cn *Consumer) {
	if cn.Relay == nil {
		return
	}
	cn.Relay.Stalled()
	if cn.Shares && cn.hunger == nil {
		cn.hunger = ch.hunger.unasked.PushBack(cn)
	}
}

// sate takes a consumer off the channel's lists, and releases its credit for other
// partitions.
func (ch *Channel) sate(cn *Consumer) {
	switch {
	case cn.hunger == nil:
	case cn.asked:
		ch.hunger.asked.Remove(cn.hunger)
		cn.Relay.Hungry(false)
	default:
		ch.hunger.unasked.Remove(cn.hunger)
	}
	cn.hunger, cn.asked = nil, false
}

// askForCredit runs after a channel has delivered all that it can. It asks consumers for
// credit if messages still wait, and otherwise withdraws its requests.
func (c *Delivery) askForCredit(ch *Channel) {
	h := &ch.hunger
	if h.unasked.Len()+h.asked.Len() == 0 || ch.awake || ch.locating || ch.resume.IsSet() {
		return
	}
	waiting := c.Stopping == step.Serving && ch.leads && !ch.State.Paused && !ch.isHeldUp() && ch.isParked() &&
		(ch.ready.Len() > 0 || ch.cursor < ch.part.End())
	if waiting && ch.turns.first != nil {
		h.resting = true
		c.Deadlines.Set(&h.timer, c.Now.Mono+askAgain, hungerTimer{c, ch})
	}
	if (!waiting || h.resting) && c.readsForAsked(h) {
		return
	}
	if !waiting || h.resting {
		for h.extra = 0; h.asked.Len() > 0; c.Work++ {
			cn := h.asked.Front().Value.(*Consumer)
			ch.sate(cn)
			cn.hunger = h.unasked.PushBack(cn)
		}
		return
	}
	for ; h.unasked.Len() > 0 && !c.Config.Guards.AddIf(guard.FirstAsked, h.asked.Len() >= cmp.Or(c.Config.Thresholds.FirstAsked, firstAsked)+h.extra); c.Work++ {
		cn := h.unasked.Front().Value.(*Consumer)
		ch.sate(cn)
		switch {
		case cn.Ready == 0: // SetReady brings the consumer back
		case !c.admits(ch, cn):
			c.setAside(ch, cn)
		default:
			cn.hunger, cn.asked = h.asked.PushBack(cn), true
			cn.Relay.Hungry(true)
		}
	}
	if h.unasked.Len() > 0 && !h.timer.IsSet() {
		c.Deadlines.Set(&h.timer, c.Now.Mono+askAgain, hungerTimer{c, ch})
	}
}

// readsForAsked reports whether the body of a message is being read for a consumer that was
// asked for credit. The request must stand until the message is sent. Otherwise another
// partition would reclaim the credit, which cancels the read, and two partitions could take
// the credit from each other forever.
func (c *Delivery) readsForAsked(h *hunger) bool {
	for x := h.asked.Front(); x != nil; x = x.Next() {
		if c.Work++; len(x.Value.(*Consumer).outbox) > 0 {
			return true
		}
	}
	return false
}

// hungerTimer fires when a channel may ask more consumers for credit.
type hungerTimer struct {
	c  *Delivery
	ch *Channel
}

func (t hungerTimer) Expire(step.Time, *step.Effects) {
	h := &t.ch.hunger
	h.resting, h.extra = false, 2*h.asked.Len()
	t.c.Wake(t.ch)
}
