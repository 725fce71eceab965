package delivery

import (
	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// readyQueue holds a channel's messages that can be delivered now, in the order of item.Before. It
// keeps redeliveries apart, because a channel at max_retrying delivers only those.
type readyQueue struct{ first, again lane }

// lane is one half of a readyQueue. A million messages can fall due together, so those that are not
// near the front are dormant: they have no item yet. The first message is never dormant.
type lane struct {
	items   step.Heap[*item]
	dormant state.ByOffset[deferred]
	order   deferredHeap // the dormant messages, and those that were woken out of turn
}

func (q *readyQueue) lane(again bool) *lane {
	if again {
		return &q.again
	}
	return &q.first
}

// Len returns the number of items, which is 0 only if no message is dormant either.
func (q *readyQueue) Len() int { return q.first.items.Len() + q.again.items.Len() }

func (q *readyQueue) dormant() int { return q.first.dormant.Len() + q.again.dormant.Len() }

func (q *readyQueue) Push(it *item) {
	it.again = it.Attempts > 0
	q.lane(it.again).items.Push(it)
}

func (q *readyQueue) Remove(it *item) { q.lane(it.again).remove(it) }

// next returns the first item, or the first redelivery. It returns nil if there is none.
func (q *readyQueue) next(onlyAgain bool) *item {
	switch first, again := &q.first.items, &q.again.items; {
	case !onlyAgain && first.Len() > 0 && (again.Len() == 0 || first.Top().Before(again.Top())):
		return first.Top()
	case again.Len() > 0:
		return again.Top()
	}
	return nil
}

// findDormant returns the dormant message at an offset, if there is one.
func (q *readyQueue) findDormant(offset uint64) (x deferred, found bool) {
	if x, found = q.first.dormant.Get(offset); !found {
		x, found = q.again.dormant.Get(offset)
	}
	return x, found
}

// precedes reports whether the lane has an item that comes before x.
func (l *lane) precedes(x deferred) bool {
	return l.items.Len() > 0 && newDeferred(l.items.Top().eligible, l.items.Top().offset, 0).before(x)
}

func (l *lane) remove(it *item) {
	l.items.Remove(it)
	for len(l.order) > 0 && !l.precedes(l.order[0]) {
		x := l.order.pop()
		if current, found := l.dormant.Get(x.offset()); found && current == x {
			l.wake(it.ch, x)
		}
	}
}

// wake gives a dormant message its item.
func (l *lane) wake(ch *Channel, x deferred) {
	it := &item{ch: ch, offset: x.offset(), eligible: x.at, Attempts: x.attempts(), again: x.attempts() > 0}
	ch.Items[it.offset] = it
	l.items.Push(it)
	if l.dormant.Delete(state.Span{Lo: it.offset, Hi: it.offset + 1}); l.dormant.Len() == 0 {
		l.order = nil
	}
}

// addDormant makes a message ready without an item, and reports whether it did. It declines those
// that makeReady would move to the front.
func (ch *Channel) addDormant(x deferred) bool {
	l := ch.ready.lane(x.attempts() > 0)
	_, suspect := ch.pending.suspects[x.offset()]
	if suspect || ch.order.active && x.attempts() > 0 || !ch.core.Config.Guards.AddIf(guard.MinBatch, l.items.Len() >= ch.core.minBatch()) || !l.precedes(x) {
		return false
	}
	l.dormant.Set(x.offset(), x)
	l.order.push(x)
	return true
}

// itemAt returns the item of a message, also of a dormant one, or nil.
func (ch *Channel) itemAt(offset uint64) *item {
	if x, found := ch.ready.findDormant(offset); found {
		ch.ready.lane(x.attempts() > 0).wake(ch, x)
	}
	return ch.Items[offset]
}
