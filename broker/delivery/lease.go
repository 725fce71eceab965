package delivery

import (
	"fmt"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// readRetry is the wait before a body that could not be read is tried again.
// Nothing else of the channel is delivered meanwhile: it would overtake.
const readRetry = 1000 * step.Millisecond

// readTries is how many reads in a row fail until a body is taken for damaged: a disk that
// fails for a quarter of an hour does so at this place for ever, and all that follows
// would wait.
const readTries = 900

// itemState says where an item is.
type itemState uint8

const (
	itemReady itemState = iota
	itemInFlight
)

// item is a message that has left the order of its channel's log: it is in
// flight, or came back from it, or was due at a time of its own. A message that
// just waits, for its turn or for its time, has none.
type item struct {
	ch       *Channel
	offset   uint64
	eligible int64  // log time: which of several ready ones goes first
	Attempts uint16 // deliveries so far; stays at MaxAttempts
	state    itemState
	index    int // in the heap it is in

	// What the index said of the message last: its page may leave memory at any time.
	where     journal.Position
	logTime   int64
	size, sum uint32

	// A delivery. It begins when the connection is chosen; the lease, when the
	// message is handed to its session.
	holder     *Consumer // has it in flight, or had it last when its lease ran out
	next, prev *item     // in flight to the same connection
	framed     bool      // handed to the session
	owed       int64     // bytes that it counts for in the connection's owed until then
	reading    uint64
	from       journal.Position // that it is read from
	failed     uint16           // so many reads in a row
	body       []byte           // read from the journal; nil: in memory, or not there yet
	started    int64            // monotonic time the lease began
	lease      step.Deadline
}

func (it *item) Before(o *item) bool {
	return it.eligible < o.eligible || it.eligible == o.eligible && it.offset < o.offset
}

func (it *item) Place() *int { return &it.index }

func (it *item) message() index.Message {
	m, stored := it.ch.part.Messages.At(it.offset)
	if !stored {
		panic(fmt.Sprintf("delivery: message %d of partition %d is forgotten and channel %q has not finished it", it.offset, it.ch.part.ID, it.ch.State.Name))
	}
	if m.Unread == nil {
		it.where, it.logTime, it.size, it.sum = m.Where, m.LogTime, m.Size, m.Sum
	} else if m.Where.File == it.where.File {
		m.Where, m.LogTime, m.Size, m.Sum, m.Unread = it.where, it.logTime, it.size, it.sum, nil
	}
	return m
}

// deliver puts an item in flight to a connection.
func (c *Delivery) deliver(now step.Time, it *item, cn *Consumer, fx *step.Effects) {
	ch, m := it.ch, it.message()
	if it.Attempts < state.MaxAttempts {
		it.Attempts++
	}
	it.state, it.holder, it.framed = itemInFlight, cn, false
	ch.inFlight++
	cn.InFlight++
	if cn.InFlight > cn.Ready {
		panic(fmt.Sprintf("delivery: %d messages in flight to a client whose RDY is %d", cn.InFlight, cn.Ready))
	}
	cn.hold(it)
	cn.outbox = append(cn.outbox, it)
	it.owed = int64(m.Size) + int64(nsq.MessageFrame)
	cn.owed += it.owed
	c.noteDelivery(now, it, m.Due)
	it.body = m.Body
	if it.body == nil {
		c.readBody(it, fx)
	}
	c.frame(now, cn, fx)
}

// readBody asks for the body of a delivery.
func (c *Delivery) readBody(it *item, fx *step.Effects) {
	m := it.message()
	it.reading, it.from = c.Token(), m.Where
	c.reads[it.reading] = it
	fx.Add(step.Effect{Kind: step.FxRead, File: m.Where.File, Offset: m.Where.Offset, N: int64(m.Size), Token: it.reading})
}

// frame hands the first messages of the outbox to the session, as far as
// their bodies are there: one that is being read holds up those behind it, or
// they would overtake it.
func (c *Delivery) frame(now step.Time, cn *Consumer, fx *step.Effects) {
	n := 0
	for _, it := range cn.outbox {
		if it.body == nil {
			break
		}
		if it.Attempts == 1 {
			fx.Point(step.PointDelivery)
		} else {
			fx.Point(step.PointRedelivery)
		}
		cn.Client.Message(it.logTime, it.Attempts, it.id(), it.body)
		cn.owed -= it.owed
		cn.Framed += it.owed
		cn.Delivered++
		it.framed, it.body, it.started = true, nil, now.Mono
		c.Deadlines.After(&it.lease, now, cn.Client.Timeout(), it)
		n++
	}
	rest := copy(cn.outbox, cn.outbox[n:])
	clear(cn.outbox[rest:])
	cn.outbox = cn.outbox[:rest]
}

func (it *item) id() nsq.MessageID {
	return nsq.ID(uint64(it.ch.part.ID)<<44 | it.offset)
}

// BodyRead goes on with a delivery whose body was read from the journal.
func (c *Delivery) BodyRead(now step.Time, ev step.Event, fx *step.Effects) {
	it := c.reads[ev.Token]
	if it == nil {
		return // it is not for a delivery, or that was given up meanwhile
	}
	delete(c.reads, ev.Token)
	it.reading = 0
	cn, m := it.holder, it.message()
	switch {
	case m.Body != nil: // another node has sent it meanwhile
		it.body, it.failed = m.Body, 0
	case m.Unread != nil: // it was moved meanwhile, and that long ago
		c.TakeBackUnsent(cn, 0)
	case (ev.Failed || !m.Matches(ev.Data)) && m.Where != it.from:
		c.readBody(it, fx) // it was moved meanwhile, and the file may be another one
	case (ev.Failed || !m.Matches(ev.Data)) && c.consensus.StartRepair(it.ch.group, it.ch.part.ID, m, it.failed >= readTries, fx):
		it.failed = min(it.failed+1, readTries)
		fx.Log(step.Error, "message %s cannot be read at offset %d of journal file %d (%d bytes): it is fetched from another node", it.id(), m.Where.Offset, m.Where.File, m.Size)
		c.TakeBackUnsent(cn, 0)
		c.Deadlines.Set(&it.ch.retry, now.Mono+readRetry, retryTimer{c, it.ch})
	case ev.Failed && it.failed < readTries:
		it.failed++
		fx.Log(step.Error, "read %d bytes at offset %d of journal file %d, message %s: %s; trying again in %d s", m.Size, m.Where.Offset, m.Where.File, it.id(), ev.Text, readRetry/(1000*step.Millisecond))
		c.TakeBackUnsent(cn, 0)
		c.Deadlines.Set(&it.ch.retry, now.Mono+readRetry, retryTimer{c, it.ch})
	case ev.Failed || !m.Matches(ev.Data):
		fx.Log(step.Error, "message %s is damaged at offset %d of journal file %d (%d bytes) and is not delivered; it stays counted: restore the data directory from a copy, or finish without it", it.id(), m.Where.Offset, m.Where.File, m.Size)
		m.Corrupt = true
		c.writer.Replace(&it.ch.part.Messages, m)
		c.undeliver(it)
		delete(it.ch.Items, it.offset)
	default:
		fx.Point(step.PointReadBack)
		it.body, it.failed = append([]byte(nil), ev.Data...), 0
	}
	c.frame(now, cn, fx)
	c.Wake(it.ch)
}

// retryTimer is due when a channel may try again what it could not read.
type retryTimer struct {
	c  *Delivery
	ch *Channel
}

func (t retryTimer) Expire(_ step.Time, _ *step.Effects) { t.c.Wake(t.ch) }

// endFlight takes an item out of flight.
func (c *Delivery) endFlight(it *item) {
	it.holder.release(it)
	it.holder.InFlight--
	it.ch.inFlight--
	c.Deadlines.Cancel(&it.lease)
	c.Wake(it.ch)
}

// undeliver takes back a delivery that the session has not got: it does not
// count.
func (c *Delivery) undeliver(it *item) {
	cn := it.holder
	if it.framed {
		panic("delivery: a delivery on its way cannot be taken back")
	}
	if it.reading != 0 {
		delete(c.reads, it.reading)
		it.reading = 0
	}
	it.body = nil
	for i, other := range cn.outbox {
		if other == it {
			cn.outbox = append(cn.outbox[:i], cn.outbox[i+1:]...)
			break
		}
	}
	cn.owed -= it.owed
	c.endFlight(it)
	it.holder = nil
	if it.Attempts < state.MaxAttempts {
		it.Attempts--
	}
	it.ch.pending.noteAttempts(it)
	if it.Attempts == 0 {
		delete(it.ch.pending.due, it.offset)
	}
}

// TakeBackUnsent returns what a connection was to get and its session has not
// got, the newest first, as far as it leaves more in flight than allowed.
func (c *Delivery) TakeBackUnsent(cn *Consumer, allowed int64) {
	for len(cn.outbox) > 0 && cn.InFlight > allowed {
		it := cn.outbox[len(cn.outbox)-1]
		c.undeliver(it)
		c.makeReady(it)
	}
}

// giveBack returns a message whose connection is gone. It keeps its place: it
// goes before what became eligible later.
func (c *Delivery) giveBack(it *item) {
	c.endFlight(it)
	it.holder = nil
	c.makeReady(it)
}

func (c *Delivery) makeReady(it *item) {
	it.state = itemReady
	it.ch.ready.Push(it)
	c.Wake(it.ch)
}

// Expire is called when the lease runs out. The holder may still finish the
// message as long as nobody else gets it.
func (it *item) Expire(now step.Time, fx *step.Effects) {
	c := it.ch.core
	fx.Point(step.PointLeaseExpired)
	c.endFlight(it)
	it.ch.timeouts++
	it.eligible = c.clock(it.ch).At(now)
	c.makeReady(it)
}

// heldBy returns the item that an id names, if the connection was the last to
// get it.
func (c *Delivery) heldBy(cn *Consumer, id nsq.MessageID) *item {
	position, ok := id.Position()
	if !ok || cn.Channel == nil || position>>44 != uint64(cn.Channel.part.ID) {
		return nil
	}
	it := cn.Channel.Items[position&(state.MaxOffset-1)]
	if it == nil || it.holder != cn || !it.framed {
		return nil
	}
	return it
}

// Finish notes that a message is done on its channel. A lease that has run
// out does not matter unless the message went to someone since.
func (c *Delivery) Finish(now step.Time, cn *Consumer, id nsq.MessageID) bool {
	it := c.heldBy(cn, id)
	if it == nil {
		return false
	}
	if it.state == itemInFlight {
		c.endFlight(it)
	} else {
		it.ch.ready.Remove(it)
	}
	delete(it.ch.Items, it.offset)
	it.ch.done++
	cn.Finished++
	c.noteFinished(now, it)
	return true
}

// Requeue gives a message back, to be delivered delayMS from now.
func (c *Delivery) Requeue(now step.Time, cn *Consumer, id nsq.MessageID, delayMS int64) bool {
	it := c.heldBy(cn, id)
	if it == nil || it.state != itemInFlight {
		return false
	}
	c.endFlight(it)
	it.holder = nil
	delete(it.ch.Items, it.offset)
	it.eligible = c.clock(it.ch).At(now) + delayMS*step.Millisecond
	it.ch.requeues++
	cn.Requeued++
	c.enqueue(now, it.ch, it.offset, it.eligible, it.Attempts)
	c.noteRequeued(now, it)
	return true
}

// Extend gives the holder more time: its timeout from now, but no more in all
// than the longest lease.
func (c *Delivery) Extend(now step.Time, cn *Consumer, id nsq.MessageID) bool {
	it := c.heldBy(cn, id)
	if it == nil || it.state != itemInFlight {
		return false
	}
	until := now.Mono + cn.Client.Timeout()
	longest := it.started + c.Config.Limits.MaxMsgTimeoutMS*step.Millisecond
	c.Deadlines.Set(&it.lease, min(until, longest), it)
	return true
}
