package relay

import (
	"container/list"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A leader accepts a late finish from a message's last holder, but it sees a pool as one consumer.
// The home therefore remembers which of the pool's deliveries was the last.

// maxLapsed is the number of timed-out deliveries that a pool remembers.
const maxLapsed = 1 << 15

// lapse is a pool's latest delivery of a message, which has timed out.
type lapse struct {
	position, serial uint64
	epoch            uint32
	batch            *batch
	until            int64          // monotonic time from which it may be forgotten
	done             func(nsq.Code) // set while the leader is asked to finish the message
}

// lapses holds the deliveries that a pool's workers may still finish.
type lapses struct {
	order     list.List                // *lapse, oldest first
	places    map[uint64]*list.Element // by position
	finishing map[uint64]bool          // the positions in tap.finishing
}

func (ls *lapses) forget(position uint64) {
	if e := ls.places[position]; e != nil {
		ls.order.Remove(e)
		delete(ls.places, position)
	}
}

// noteLapse remembers a pool's lease that has run out.
func (r *Relay) noteLapse(now step.Time, l *lease) {
	ls, position := &l.tap.sub.lapsed, positionOf(l.tap.ch, l.Offset)
	if r.ExpectsLateFinish(now, l.tap.sub); ls.places == nil {
		ls.places, ls.finishing = map[uint64]*list.Element{}, map[uint64]bool{}
	}
	ls.places[position] = ls.order.PushBack(&lapse{
		position: position, serial: l.serial, epoch: l.Epoch, batch: l.batch, until: now.Mono + step.Nanos(r.Config.Limits.MaxMsgTimeoutMS),
	})
}

// ExpectsLateFinish forgets some of a pool's oldest timed-out deliveries if they are of no more use,
// and reports whether any are left.
func (r *Relay) ExpectsLateFinish(now step.Time, s *Subscription) bool {
	ls := &s.lapsed
	for range min(ls.order.Len(), step.MaxItems) {
		x := ls.order.Front().Value.(*lapse)
		ch, offset := s.tapOf(x.position).ch, x.position&offsetMask
		gone := ch.State.Epoch > x.epoch || ch.State.Epoch == x.epoch && offset < ch.Partition().End() && !ch.State.Unfinished(offset)
		if r.Work++; !gone && now.Mono < x.until && ls.order.Len() < maxLapsed {
			break
		}
		ls.forget(x.position)
	}
	return ls.order.Len() > 0
}

// FinishLapsed asks the leader to finish a message whose delivery with the given serial number has
// timed out. It calls done once, now or later, with an error code or "". done must not call the Relay.
func (r *Relay) FinishLapsed(s *Subscription, position, serial uint64, done func(nsq.Code)) {
	var x *lapse
	if e := s.lapsed.places[position]; e != nil {
		x = e.Value.(*lapse)
	}
	t := s.tapOf(position)
	if x == nil || x.serial != serial || x.epoch < t.ch.State.Epoch || !r.finishLate(s, nsq.ID(position)) {
		done(nsq.CodeLeaseLost)
		return
	}
	s.lapsed.forget(position)
	x.done, t.finishing, s.lapsed.finishing[position] = done, append(t.finishing, x), true
}

// finishedLate handles the leader's response to a late finish.
func (t *tap) finishedLate(offset uint64, accepted bool) {
	switch {
	case len(t.finishing) > 0 && accepted:
		t.finishing[0].batch.countAnswer(step.Finish)
		t.endLateFinishes(1, "")
	case len(t.finishing) > 0:
		t.endLateFinishes(1, nsq.CodeLeaseLost)
	case accepted:
		t.sub.own.Finished++
	default:
		t.sub.client.FinishFailed(t.ch.ID(offset))
	}
}

// endLateFinishes gives the n oldest calls of FinishLapsed their result.
func (t *tap) endLateFinishes(n int, code nsq.Code) {
	for _, x := range t.finishing[:n] {
		delete(t.sub.lapsed.finishing, x.position)
		x.done(code)
	}
	clear(t.finishing[:n])
	t.finishing = t.finishing[n:]
}
