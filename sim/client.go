package sim

import (
	"fmt"
	"slices"

	"pestle/broker/journal"
	"pestle/history"
	"pestle/sim/network"
	nsq "pestle/systems/nsq/client"
	"pestle/workload"
)

const (
	// A system call of a client takes so long; between two of them it may be
	// killed.
	minCall = 2 * microsecond
	maxCall = 20 * microsecond

	// forgotten is how long after a deed of an operator nobody wonders where messages are:
	// they may have been thrown away in the moment in which they were stored.
	forgotten = 5 * second
)

// client is a producer or consumer process: the workload's machine and the
// client that speaks to the brokers for it, with what package run/client
// and real sockets are to them elsewhere.
type client struct {
	*process
	config workload.Config
	state  []byte // the file, which outlives every incarnation

	machine workload.Machine // nil: not running
	mailbox []workload.Event
	first   int // of mailbox
	fx      workload.Effects
	next    int  // effect of fx that comes next
	busy    bool // effects are being carried out
	done    bool

	nsq    *nsq.Client
	asked  nsq.Effects // by nsq
	acting bool        // they are being carried out
	links  []uplink    // by number
}

// uplink is a client's connection to one broker.
type uplink struct {
	broker *broker
	conn   network.ConnID   // 0: none
	held   bool             // the client reads nothing
	unread []network.Notice // while it does not
}

// boot reads the state file back and goes on where it ends.
func (c *client) boot(now int64) {
	m, lacking, err := c.config.Resume(c.state, c.record.streams[c.stream].events())
	if err != nil {
		c.fail(fmt.Errorf("files of %s: %w", c.name, err))
		return
	}
	for _, e := range lacking { // a kill left them out
		c.hashHistory(&e)
		c.traceMoment(now, c.name, historyMoment(&e), "", 0)
		c.write(now, e)
	}
	c.mailbox, c.first, c.busy, c.done = nil, 0, false, false
	var brokers []workload.Broker
	c.links = nil
	for _, b := range c.shuffledBrokers() {
		c.links = append(c.links, uplink{broker: b})
		brokers = append(brokers, workload.Broker{Name: b.name})
	}
	c.machine, c.nsq = m, nsq.New(c.config.ClientConfig(brokers))
	c.tell(now, nsq.Event{Kind: nsq.EvStart})
	c.report(now, workload.Event{Kind: workload.EvStart})
}

func (c *client) write(now int64, e history.Event) {
	if e.Ev == history.Ack && !c.watch.over() && !c.watch.promised && (c.operated == 0 || now > c.operated+forgotten) {
		c.breached(now, c.name, c.watch.Acked(e.ID))
	}
	c.observe(now, c.record.append(now, c.stream, e))
}

func (c *client) due() (int64, bool) {
	if c.machine == nil {
		return 0, false
	}
	at := c.nsq.NextDeadline()
	if deadline, ok := c.machine.NextDeadline(); ok && !c.busy {
		at = min(at, deadline)
	}
	return at, at != never
}

func (c *client) handle(now int64, in *input) {
	if c.machine == nil {
		return
	}
	switch in.event.Kind {
	case evNotice:
		c.noticed(now, &in.notice)
	case evTimer:
		if c.nsq.NextDeadline() <= now {
			c.tell(now, nsq.Event{Kind: nsq.EvTimer})
		}
		if c.machine == nil {
			return
		}
		if deadline, ok := c.machine.NextDeadline(); ok && deadline <= now && !c.busy {
			c.report(now, workload.Event{Kind: workload.EvTimer})
		}
	case evEffect:
		c.effect(now)
		c.stepNext(now)
	case evHush:
		c.report(now, workload.Event{Kind: workload.EvSilence, Until: int64(in.event.A)})
	case evDrain:
		c.report(now, workload.Event{Kind: workload.EvDrain})
	}
}

// report puts an event into the mailbox; the loop takes one at a time.
func (c *client) report(now int64, e workload.Event) {
	c.mailbox = append(c.mailbox, e)
	c.stepNext(now)
}

// stepNext steps the machine with the next event, and begins with its effects.
func (c *client) stepNext(now int64) {
	for !c.busy && c.first < len(c.mailbox) && !c.done && c.running {
		e := c.mailbox[c.first]
		c.mailbox[c.first] = workload.Event{}
		if c.first++; c.first == len(c.mailbox) {
			c.mailbox, c.first = c.mailbox[:0], 0
		}
		c.traceClientEvent(now, c.process, &e)
		c.fx.Reset()
		c.machine.Step(now, e, &c.fx)
		c.next, c.busy = 0, true
		c.effect(now)
	}
}

// effect carries the next effect out. The one after it is an event of its own,
// so that a kill can come between.
func (c *client) effect(now int64) {
	if c.next < len(c.fx.List) {
		e := &c.fx.List[c.next]
		c.next++
		c.traceClientEffect(now, c.process, e)
		switch e.Kind {
		case workload.FxState:
			c.state = append(c.state, e.Line...)
		case workload.FxHistory:
			c.write(now, e.History)
		case workload.FxDone:
			c.done = true
			c.end(now, false)
			return
		default:
			for _, s := range e.Sends {
				c.watch.Sends(s.ID.String(), journal.Sum(s.Body))
			}
			c.nsq.Carry(now, e, &c.asked)
			c.act(now)
		}
	}
	if c.next < len(c.fx.List) {
		c.post(now+c.noise.Between(minCall, maxCall), evEffect, 0)
		return
	}
	c.busy = false
}

// tell steps the client's side of the protocol.
func (c *client) tell(now int64, e nsq.Event) {
	c.nsq.Step(now, e, &c.asked)
	c.act(now)
}

// act does what the client's side of the protocol asks for. What it reports may
// lead to more.
func (c *client) act(now int64) {
	if c.acting {
		return
	}
	c.acting = true
	for i := 0; i < len(c.asked.List) && c.machine != nil; i++ {
		e := c.asked.List[i]
		l := &c.links[e.Link]
		switch e.Kind {
		case nsq.FxDial:
			*l = uplink{broker: l.broker, conn: c.net.Dial(now, c.host, l.broker.host)}
		case nsq.FxWrite:
			c.nsq.Sent(now, e.Link, c.net.Send(now, l.conn, network.Dialer, e.Data))
		case nsq.FxClose:
			c.net.Close(now, l.conn, network.Dialer)
			*l = uplink{broker: l.broker}
		case nsq.FxHold:
			l.held = true
		case nsq.FxRead:
			unread := l.unread
			l.held, l.unread = false, nil
			for i := range unread {
				c.noticed(now, &unread[i])
			}
		case nsq.FxReport:
			c.report(now, e.Event)
		}
	}
	c.asked.List, c.acting = c.asked.List[:0], false
}

// noticed passes on what the network tells of a connection that is in use.
func (c *client) noticed(now int64, n *network.Notice) {
	number := slices.IndexFunc(c.links, func(l uplink) bool { return l.conn == n.Conn })
	if number < 0 {
		return
	}
	l := &c.links[number]
	switch e := (nsq.Event{Link: number, Data: n.Data, Text: n.Text}); {
	case n.Kind == network.Sent:
		c.nsq.Sent(now, number, n.N)
	case l.held:
		l.unread = append(l.unread, *n)
	case n.Kind == network.Data:
		c.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
		e.Kind = nsq.EvData
		c.tell(now, e)
	case n.Kind == network.Connected:
		e.Kind = nsq.EvConnected
		c.tell(now, e)
	case n.Kind == network.Refused:
		e.Kind, e.Text = nsq.EvClosed, "connection refused"
		c.tell(now, e)
	case n.Kind == network.Closed:
		e.Kind = nsq.EvClosed
		c.tell(now, e)
	}
}

func (c *client) terminate(now int64) {
	if c.machine == nil {
		c.end(now, false)
		return
	}
	c.tell(now, nsq.Event{Kind: nsq.EvStop})
}

// shuffledBrokers lists the brokers in an order of this incarnation.
func (c *client) shuffledBrokers() []*broker {
	list := slices.Clone(c.brokers)
	for i := len(list) - 1; i > 0; i-- {
		j := c.noise.Below(int64(i) + 1)
		list[i], list[j] = list[j], list[i]
	}
	return list
}

func (c *client) gone(int64, bool) { c.machine, c.nsq = nil, nil }
