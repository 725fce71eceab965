package delivery

import (
	"bytes"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// When many channels deliver the same large message and it is not cached, one read serves all
// that ask for it before the read completes, and they share the result.

// sharedRead is an outstanding read of a large body.
type sharedRead struct {
	of     index.Message
	tokens []uint64 // keys in Delivery.reads of the items that wait for it; the read has the first
}

// sharedReads holds the outstanding reads of large bodies.
type sharedReads struct {
	byPosition map[journal.Position]*sharedRead
	byToken    map[uint64]*sharedRead
}

// startRead reads a message's body for the item that has the given key in Delivery.reads.
func (c *Delivery) startRead(m index.Message, token uint64, fx *step.Effects) {
	if all := &c.sharedReads; int(m.Size) >= c.Config.Thresholds.Shared() {
		if x := all.byPosition[m.Where]; x != nil && x.of.Size == m.Size && x.of.Sum == m.Sum {
			x.tokens = append(x.tokens, token)
			return
		}
		if all.byToken == nil {
			*all = sharedReads{map[journal.Position]*sharedRead{}, map[uint64]*sharedRead{}}
		}
		x := &sharedRead{of: m, tokens: []uint64{token}}
		all.byPosition[m.Where], all.byToken[token] = x, x
	}
	fx.Add(step.Effect{Kind: step.FxRead, File: m.Where.File, Offset: m.Where.Offset, N: int64(m.Size), Token: token})
}

// BodyRead continues the deliveries that wait for a read from the journal, which has completed or
// failed. It ignores other reads, and deliveries that were canceled.
func (c *Delivery) BodyRead(now step.Time, ev step.Event, fx *step.Effects) {
	x := c.sharedReads.byToken[ev.Token]
	if x == nil {
		if it := c.reads[ev.Token]; it != nil {
			c.bodyRead(now, it, intactCopy(it.message(), ev), ev, fx)
		}
		return
	}
	if delete(c.sharedReads.byToken, ev.Token); c.sharedReads.byPosition[x.of.Where] == x {
		delete(c.sharedReads.byPosition, x.of.Where)
	}
	body := intactCopy(x.of, ev)
	for _, token := range x.tokens {
		if c.Work++; c.reads[token] != nil {
			c.bodyRead(now, c.reads[token], body, ev, fx)
		}
	}
}

// intactCopy returns a copy of the data of a read, or nil unless it is the body of m.
func intactCopy(m index.Message, ev step.Event) []byte {
	if ev.Failed || !m.Matches(ev.Data) {
		return nil
	}
	return bytes.Clone(ev.Data)
}
