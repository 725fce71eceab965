package sim

import (
	"fmt"
	"slices"

	"pestle/broker/journal"
	"pestle/history"
	"pestle/sim/internal/network"
	nsq "pestle/systems/nsqclient"
	"pestle/workload"
)

const (
	// minCall and maxCall bound the duration of a client's system call. The client can be
	// killed between any two calls.
	minCall = 2 * microsecond
	maxCall = 20 * microsecond

	// mostLarge is the number of large messages in a producer's floods: one of each size. The simulated
	// disks, networks and brokers hold many copies of each in memory.
	mostLarge = 8

	// adminGracePeriod is how long after an admin operation the simulator skips its check
	// that acknowledged messages are stored. An operation such as emptying a topic may
	// discard a message as soon as it is stored.
	adminGracePeriod = 5 * second
)

// client is a simulated producer or consumer process. It drives the workload's state
// machine and the NSQ client, as package run/client does with real sockets outside
// simulation.
type client struct {
	*process
	config workload.Config
	state  []byte // content of the state file, which survives restarts

	machine workload.Machine // nil while the process is not running
	mailbox []workload.Event
	first   int // index of the oldest unhandled event in mailbox
	fx      workload.Effects
	next    int  // index of the next effect in fx to execute
	busy    bool // the actions that the workload requested (fx) are being executed
	done    bool

	nsq          *nsq.Client
	nsqEffects   nsq.Effects // network I/O that the NSQ client has requested
	executingNSQ bool        // nsqEffects are being executed
	forgotten    int         // bytes of the state file whose history events have been discarded
	links        []uplink    // indexed by the NSQ client's link number
}

// uplink is a client's connection to one broker.
type uplink struct {
	broker *broker
	conn   network.ConnID   // 0 if not connected
	held   bool             // the client has paused reading
	unread []network.Notice // network events buffered while reading is paused
}

// boot reads the state file and resumes the workload where it stopped before the restart.
func (c *client) boot(now int64) {
	m, lacking, err := c.config.Resume(c.state[c.forgotten:], c.record.streams[c.stream].events())
	if err != nil {
		c.fail(fmt.Errorf("resume %s from its state file and history: %w", c.name, err))
		return
	}
	// The client may have been killed between writing its state file and its history. Add
	// the missing history events.
	for _, e := range lacking {
		c.hashHistory(&e)
		c.traceMoment(now, c.name, historyMoment(&e), "", 0)
		c.write(now, e)
	}
	c.mailbox, c.first, c.busy, c.done = nil, 0, false, false
	var brokers []workload.Broker
	c.links = nil
	for _, b := range c.preferredBrokers() {
		c.links = append(c.links, uplink{broker: b})
		brokers = append(brokers, workload.Broker{Name: b.name})
	}
	config := c.config.ClientConfig(brokers)
	config.OneBroker = c.plan.Simulation.OneBroker && c.plan.Target.Level != 1 // at level 1 only the leader delivers
	c.machine, c.nsq = m, nsq.New(config)
	c.stepNSQ(now, nsq.Event{Kind: nsq.EvStart})
	c.report(now, workload.Event{Kind: workload.EvStart})
}

func (c *client) write(now int64, e history.Event) {
	if e.Ev == history.Ack && !c.watch.over() && !c.watch.earlyAck && (c.lastAdminOp == 0 || now > c.lastAdminOp+adminGracePeriod) {
		c.reportViolation(now, c.name, c.watch.Acked(e.ID))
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
		c.handleNotice(now, &in.notice)
	case evTimer:
		if c.nsq.NextDeadline() <= now {
			c.stepNSQ(now, nsq.Event{Kind: nsq.EvTimer})
		}
		if c.machine == nil {
			return
		}
		if deadline, ok := c.machine.NextDeadline(); ok && deadline <= now && !c.busy {
			c.report(now, workload.Event{Kind: workload.EvTimer})
		}
	case evEffect:
		c.executeNextEffect(now)
		c.stepNext(now)
	case evSilence:
		c.report(now, workload.Event{Kind: workload.EvSilence, Until: int64(in.event.A)})
	case evHold:
		c.report(now, workload.Event{Kind: workload.EvHold})
	case evRelease:
		c.report(now, workload.Event{Kind: workload.EvRelease})
	case evRush:
		c.report(now, workload.Event{Kind: workload.EvRush, Count: int(in.event.A)})
	case evRushLong:
		c.report(now, workload.Event{Kind: workload.EvRushLong, Count: int(in.event.A)})
	case evPace:
		c.report(now, workload.Event{Kind: workload.EventKind(in.event.A)})
	case evFlood:
		c.report(now, workload.Event{Kind: workload.EvFlood, Count: int(in.event.A), MostLarge: mostLarge})
	case evDrain:
		c.report(now, workload.Event{Kind: workload.EvDrain})
	}
}

// report queues an event for the workload's state machine, which handles one event at a
// time.
func (c *client) report(now int64, e workload.Event) {
	c.mailbox = append(c.mailbox, e)
	c.stepNext(now)
}

// stepNext steps the workload's state machine with the next queued event and starts
// executing its effects.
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
		c.executeNextEffect(now)
	}
}

// executeNextEffect performs one action that the workload requested, such as a file write
// or a send. Each action is a separate simulator event, so that a kill can happen between
// two actions.
func (c *client) executeNextEffect(now int64) {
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
			c.nsq.Carry(now, e, &c.nsqEffects)
			c.executeNSQEffects(now)
		}
	}
	if c.next < len(c.fx.List) {
		c.post(now+c.rng.Between(minCall, maxCall), evEffect, 0)
		return
	}
	c.busy = false
}

// stepNSQ steps the NSQ client and executes its effects.
func (c *client) stepNSQ(now int64, e nsq.Event) {
	c.nsq.Step(now, e, &c.nsqEffects)
	c.executeNSQEffects(now)
}

// executeNSQEffects executes the NSQ client's effects, including any that are added while
// it runs.
func (c *client) executeNSQEffects(now int64) {
	if c.executingNSQ {
		return
	}
	c.executingNSQ = true
	for i := 0; i < len(c.nsqEffects.List) && c.machine != nil; i++ {
		e := c.nsqEffects.List[i]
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
				c.handleNotice(now, &unread[i])
			}
		case nsq.FxReport:
			c.report(now, e.Event)
		}
	}
	c.nsqEffects.List, c.executingNSQ = c.nsqEffects.List[:0], false
}

// handleNotice passes a network event, such as arriving data, to the NSQ client. Events for
// connections that are no longer in use are dropped.
func (c *client) handleNotice(now int64, n *network.Notice) {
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
		c.stepNSQ(now, e)
	case n.Kind == network.Connected:
		e.Kind = nsq.EvConnected
		c.stepNSQ(now, e)
	case n.Kind == network.Refused:
		e.Kind, e.Text = nsq.EvClosed, "connection refused"
		c.stepNSQ(now, e)
	case n.Kind == network.Closed:
		e.Kind = nsq.EvClosed
		c.stepNSQ(now, e)
	}
}

func (c *client) terminate(now int64) {
	if c.machine == nil {
		c.end(now, false)
		return
	}
	c.stepNSQ(now, nsq.Event{Kind: nsq.EvStop})
}

// shuffledBrokers returns the brokers in a random order, which changes each time the client
// restarts.
func (c *client) shuffledBrokers() []*broker {
	list := slices.Clone(c.brokers)
	for i := len(list) - 1; i > 0; i-- {
		j := c.rng.Below(int64(i) + 1)
		list[i], list[j] = list[j], list[i]
	}
	return list
}

// preferredBrokers returns the brokers in the order in which the client tries them. An episode needs
// each producer at a broker of its own, as a real process begins.
func (c *client) preferredBrokers() []*broker {
	number, err := workload.ProducerNumber(c.name)
	if err != nil || len(c.plan.Episodes) == 0 {
		return c.shuffledBrokers()
	}
	first := (number - 1) % len(c.brokers)
	return slices.Concat(c.brokers[first:], c.brokers[:first])
}

func (c *client) gone(int64, bool) { c.machine, c.nsq = nil, nil }
