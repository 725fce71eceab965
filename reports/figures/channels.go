package figures

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file measures how long a channel delivers nothing, although it has messages and a healthy consumer
// asks for them. Only the first delivery of a message proves that the channel had it, so a lost message
// causes no wait.

// Consumer is what a Meter needs of a consumer's plan.
type Consumer struct {
	Name, Channel string
	InFlight      int // most unanswered deliveries
}

type consumer struct {
	Consumer
	of *channel

	limit, unanswered int
	isRunning         bool
	isServable        bool // no fault is on it or its links, and a majority of the brokers is up
	isHolding         bool // it answers nothing on purpose
}

type channel struct {
	name      string
	index     int
	bit       uint64
	consumers []*consumer
	isPaused  bool

	isAsked      bool
	since        int64   // the time until which idle is complete
	idle         periods // when nobody asked
	lastDelivery int64
	gap          period // the longest counted time between two deliveries, since the latest first delivery

	promptTime int64 // the time for which it was asked, and had no backlog
	partitions lastServed[int64]
}

// undelivered is a message that some channel has yet to deliver.
type undelivered struct {
	deferral int64
	readyAt  int64  // from when a channel can deliver it; never before its acknowledgement
	lacking  uint64 // the bits of those channels

	promptTimes []int64 // those of the channels at its acknowledgement, if that names a partition
}

type channels struct {
	list      []*channel
	consumers map[string]*consumer
	messages  map[string]*undelivered
	lease     int64
	isPaused  bool // the whole topic is
}

func newChannels(config Config) channels {
	c := channels{consumers: map[string]*consumer{}, messages: map[string]*undelivered{}, lease: config.MsgTimeout}
	for _, planned := range config.Consumers {
		of := c.named(planned.Channel)
		if of == nil {
			of = &channel{name: planned.Channel, index: len(c.list), bit: 1 << len(c.list), partitions: lastServed[int64]{}}
			c.list = append(c.list, of)
		}
		by := &consumer{Consumer: planned, of: of, isServable: true}
		of.consumers = append(of.consumers, by)
		c.consumers[planned.Name] = by
	}
	return c
}

func (c *channels) named(name string) *channel {
	if i := slices.IndexFunc(c.list, func(ch *channel) bool { return ch.name == name }); i >= 0 {
		return c.list[i]
	}
	return nil
}

// sent handles the first try of a message. It keeps id.
func (c *channels) sent(id string, e *history.Event) {
	if len(c.list) > 0 {
		c.messages[id] = &undelivered{deferral: e.Defer, readyAt: never, lacking: 1<<len(c.list) - 1}
	}
}

func (c *channels) acked(e *history.Event) {
	m := c.messages[e.ID]
	if m == nil || m.readyAt != never {
		return
	}
	m.readyAt = e.T + m.deferral
	if partitionOf(e) != "" {
		m.promptTimes = c.promptTimes()
	}
}

// update must follow each change of a channel or its consumers.
func (c *channels) update(ch *channel, now int64) {
	if !ch.isAsked {
		ch.idle.add(period{ch.since, now})
	}
	asks, rests := false, ch.isPaused || c.isPaused
	for _, by := range ch.consumers {
		if by.isRunning && by.isServable {
			asks = asks || by.unanswered < by.limit
			rests = rests || by.isHolding || by.limit == 0 // the messages may be waiting for this one
		}
	}
	ch.isAsked, ch.since = asks && !rests, now
}

func (c *channels) updateServices(serviceOf func(client string) service, now int64) {
	for _, ch := range c.list {
		for _, by := range ch.consumers {
			by.isServable = serviceOf(by.Name) != impossible
		}
		c.update(ch, now)
	}
}

// fault handles a fault that has taken effect.
func (c *channels) fault(e *history.Event) {
	kind := faults.Kind(e.What)
	if by := c.consumers[e.Target]; by != nil && (kind == faults.Kill || kind == faults.Stop) {
		by.isRunning = false
	}
}

// delivered handles a delivery. For a first one, it returns the channel and the time for which that has waited.
func (c *channels) delivered(e *history.Event) (ch *channel, wait period, counted int64) {
	by := c.consumers[e.Src]
	if by == nil {
		return nil, period{}, 0
	}
	ch = by.of
	by.unanswered++
	c.update(ch, e.T)
	latest := period{ch.lastDelivery, e.T}
	ch.lastDelivery = e.T
	m := c.messages[e.ID]
	if m == nil || m.lacking&ch.bit == 0 {
		ch.gap = ch.longerOf(ch.gap, latest)
		return nil, period{}, 0
	}
	m.lacking &^= ch.bit
	if m.lacking == 0 {
		delete(c.messages, e.ID)
	}
	wait = ch.longerOf(period{max(ch.gap.from, m.readyAt), ch.gap.to}, period{max(latest.from, m.readyAt), latest.to})
	counted = ch.idle.outside(wait)
	if ofPartition := ch.partitionWait(m, e, ch.idle.outside(latest)); ofPartition > counted {
		wait, counted = period{e.T - ofPartition, e.T}, ofPartition
	}
	ch.gap = period{}
	ch.idle.dropBefore(e.T)
	return ch, wait, counted
}

func (ch *channel) longerOf(a, b period) period {
	if a.length() > 0 && ch.idle.outside(a) > ch.idle.outside(b) {
		return a
	}
	return b
}

// answered handles a finish or a requeue.
func (c *channels) answered(e *history.Event) {
	by := c.consumers[e.Src]
	if by == nil {
		return
	}
	by.unanswered = max(0, by.unanswered-1)
	c.update(by.of, e.T)
	if e.Ev == history.Requeue { // a channel that keeps its order holds back the later messages too
		by.of.idle.add(period{e.T, e.T + e.Defer})
	}
}

func (c *channels) note(e *history.Event) {
	if by := c.consumers[e.Src]; by != nil {
		c.consumerNote(by, e)
		return
	}
	ch := c.named(e.Channel)
	isPause := e.What == history.NotePaused || e.What == history.NoteResumed
	switch {
	case isPause && e.Channel == "":
		c.isPaused = e.What == history.NotePaused
	case isPause && ch != nil:
		ch.isPaused = e.What == history.NotePaused
	case e.What == history.NoteUnread && ch != nil:
		for _, by := range ch.consumers {
			by.isRunning = false
		}
	default:
		return
	}
	for _, each := range c.list {
		c.update(each, e.T)
	}
}

func (c *channels) consumerNote(by *consumer, e *history.Event) {
	var restsFor int64
	switch e.What {
	case history.NoteStarted:
		by.isRunning, by.isHolding, by.limit, by.unanswered = true, false, by.InFlight, 0
	case history.NoteStopped:
		by.isRunning = false
	case history.NoteDisconnected:
		by.unanswered = 0
	case history.NoteHolding, history.NoteAnswering:
		by.isHolding = e.What == history.NoteHolding
	case history.NoteHungUp:
		by.isRunning = false
	case history.NoteConnected:
		by.isRunning = true
	case history.NoteCredit:
		by.limit = runnote.Read[runnote.Credit](e).Ready
	case history.NoteDeaf:
		restsFor = runnote.Read[runnote.Deaf](e).For
	case history.NoteForgot:
		if by.unanswered >= by.limit { // the message takes up the last room until it times out
			restsFor = c.lease
		}
		by.unanswered = max(0, by.unanswered-1)
	default:
		return
	}
	c.update(by.of, e.T)
	if restsFor > 0 {
		by.of.idle.add(period{e.T, e.T + restsFor})
	}
}

// consume records the wait that a delivery ends.
func (m *Meter) consume(e *history.Event) {
	ch, wait, counted := m.channels.delivered(e)
	if ch == nil || len(m.faults) == 0 {
		return
	}
	after := m.faultBefore(wait.to - counted + overdueAfter)
	if after.began > wait.to {
		return
	}
	o := after.outage()
	o.Channel, o.Wait, o.Counted = ch.name, wait.length(), counted
	m.recordWait(after, o, period{wait.to - counted, wait.to})
}

// faultBefore returns the latest fault that had begun at time t, or else the first one.
func (m *Meter) faultBefore(t int64) *Fault {
	for _, f := range slices.Backward(m.faults) {
		if f.began <= t {
			return f
		}
	}
	return m.faults[0]
}
