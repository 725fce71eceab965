// Package nsqclient implements the workload's NSQ client as a state machine. It keeps a
// connection to each broker that it needs, publishes, subscribes, responds to deliveries,
// and reports every outcome.
//
// The client handles connecting, reconnecting and send deadlines, and classifies each send
// as acknowledged, failed or unknown. It never retries a send and never finishes a delivery
// by itself. It uses no sockets and no clock: a host performs its I/O, either the simulator
// or, on a real machine, Sockets.
//
//	c := nsqclient.New(workload.ClientConfig{Name: "producer-1", Brokers: brokers})
//	var fx nsqclient.Effects
//	c.Step(now, client.Event{Kind: nsqclient.EvStart}, &fx)
//	c.Carry(now, &send, &fx) // an effect from the workload
//	for _, e := range fx.List {
//		// FxDial, FxWrite, FxClose …; FxReport carries an event for the workload
//	}
//
// A consumer subscribes at every broker. With ClientConfig.OneBroker it subscribes at only
// one, and moves to the next when that connection fails. With ClientConfig.Discovery, it
// connects to a broker only after a directory has listed it, and again after each failure.
// A producer publishes over one connection at a time. If that connection fails or a send
// times out, the producer moves to the next broker. After a timeout it keeps the old
// connection open for late responses.
//
// A send has definitely failed if the broker rejected it before storing anything, or if it
// was never written to a connection. Any other unacknowledged send has an unknown outcome.
package nsqclient

import "pestle/workload"

// EventKind says which fields of an Event are set.
type EventKind uint8

// The events that a host (the simulator or Sockets) passes to a Client. Once the client has
// asked to close a connection, the host passes no more events for it.
const (
	EvStart     EventKind = iota + 1 // the process has started
	EvTimer                          // the time returned by NextDeadline has passed
	EvConnected                      // the connection for Link is established
	EvData                           // Data was read from Link; the client does not retain the slice
	EvClosed                         // Link failed to connect or was closed; Text gives the reason
	EvStop                           // stop gracefully, and report the stop to the workload once no deliveries are outstanding
	EvListed                         // a directory has listed the broker of Link
)

// Event is an input to a Client, such as received data or an expired timer.
type Event struct {
	Kind EventKind
	Link int // identifies the connection by its broker's index in ClientConfig.Brokers
	Data []byte
	Text string
}

// EffectKind is the type of I/O that an Effect asks for. It decides which fields are set.
type EffectKind uint8

// The I/O actions that a Client asks its caller to perform.
const (
	FxDial   EffectKind = iota + 1 // open the connection for Link
	FxWrite                        // write Data to Link, and call Sent when the network accepts the bytes
	FxClose                        // flush and close Link's connection, if it has one
	FxHold                         // pause reading from Link
	FxRead                         // resume reading from Link
	FxReport                       // pass Event to the workload
)

// Effect is an I/O action that a Client asks its caller to perform.
type Effect struct {
	Kind  EffectKind
	Link  int
	Data  []byte // bytes to write; the caller takes ownership
	Event workload.Event
}

// Effects collects, in order, the I/O actions that one or more Client calls ask for. It can
// be reused between calls.
type Effects struct{ List []Effect }

func (fx *Effects) add(e Effect) { fx.List = append(fx.List, e) }

func (fx *Effects) report(e workload.Event) { fx.add(Effect{Kind: FxReport, Event: e}) }

// Client is the NSQ protocol state machine of one producer or consumer process.
type Client struct {
	cfg   workload.ClientConfig
	links []*link // one per broker, in the order of cfg.Brokers
	ready int     // RDY count to request from each broker
	token uint64  // sequence number given to the latest delivery

	current *link   // link that a producer currently publishes over; nil for a consumer
	only    *link   // the one link that a consumer subscribes over; nil if it uses all
	sends   []*send // sends that await the broker's response, oldest first

	stopping bool
	stopAt   int64 // deadline of the graceful stop in progress; the constant never if the client is not stopping
}

// stopped is the disconnect reason reported during a graceful stop.
const stopped = "the client stops"

// stopTimeout limits how long a graceful stop waits for outstanding deliveries and
// responses.
const stopTimeout = 2 * second

// New returns a client. The first event passed to Step must be EvStart.
func New(cfg workload.ClientConfig) *Client {
	c := &Client{cfg: cfg, ready: cfg.InFlight, stopAt: never}
	for number := range cfg.Brokers {
		c.links = append(c.links, &link{Client: c, number: number, state: Disconnected})
	}
	if cfg.Channel == "" {
		c.current = c.links[0]
	} else if cfg.OneBroker {
		c.only = c.links[0]
	}
	return c
}

// Step handles one event at time now and appends the resulting I/O actions to fx.
func (c *Client) Step(now int64, e Event, fx *Effects) {
	l := c.links[e.Link]
	switch e.Kind {
	case EvTimer:
		c.expire(now, fx)
	case EvConnected:
		l.advance(now, reached, fx)
		l.flush(now, fx)
	case EvData:
		l.read(now, e.Data, fx)
	case EvClosed:
		l.lose(now, e.Text, fx)
	case EvStop:
		c.stop(now, fx)
	case EvListed:
		l.listed = true
	}
	c.connect(now, fx)
	c.endWhenAnswered(now, fx)
}

// Carry executes a request from the workload, such as a send or a finish, and appends the
// resulting I/O actions to fx.
func (c *Client) Carry(now int64, e *workload.Effect, fx *Effects) {
	switch e.Kind {
	case workload.FxSend:
		c.send(now, e, fx)
	case workload.FxMistake, workload.FxAside:
		c.sendUntracked(now, e, fx)
	case workload.FxReady:
		c.ready = e.Count
		for _, l := range c.links {
			if l.state == Streaming {
				l.nsq.Ready(int64(c.ready))
				l.flush(now, fx)
			}
		}
	case workload.FxLeave:
		c.ready = 0
		for _, l := range c.links {
			if l.state == Streaming {
				l.resubscribeAt = e.Deadline
				l.leave(now, fx)
			}
		}
	case workload.FxHangUp:
		for _, l := range c.links {
			if _, here := l.delivered[e.Token]; here {
				l.lose(now, "the client hangs up", fx)
			}
		}
	case workload.FxPause:
		for _, l := range c.links {
			if l.connected {
				l.pausedUntil = e.Deadline
				fx.add(Effect{Kind: FxHold, Link: l.number})
			}
		}
	default:
		c.answer(now, e, fx)
		c.endWhenAnswered(now, fx)
	}
}

// answer sends the workload's response to a delivery (FIN, REQ or TOUCH). It does nothing
// if the delivery's connection has closed.
func (c *Client) answer(now int64, e *workload.Effect, fx *Effects) {
	for _, l := range c.links {
		id, ok := l.delivered[e.Token]
		if !ok {
			continue
		}
		if e.Kind != workload.FxTouch {
			delete(l.delivered, e.Token)
		}
		switch e.Kind {
		case workload.FxFinish:
			l.nsq.Finish(id)
		case workload.FxRequeue:
			l.nsq.Requeue(id, e.Delay/millisecond)
		case workload.FxTouch:
			l.nsq.Touch(id)
		}
		l.flush(now, fx)
		return
	}
}

// Sent records that the network accepted n of the bytes written to a link.
func (c *Client) Sent(now int64, link, n int) {
	l := c.links[link]
	l.unsent = max(0, l.unsent-n)
	l.lastWrite = now
}

// NextDeadline returns when the next EvTimer is due.
func (c *Client) NextDeadline() int64 {
	at := c.stopAt
	for _, l := range c.links {
		at = min(at, l.due())
	}
	for _, s := range c.sends {
		if !s.late {
			at = min(at, s.Deadline)
		}
	}
	return at
}

func (c *Client) expire(now int64, fx *Effects) {
	for _, l := range c.links {
		l.expire(now, fx)
	}
	c.expireSends(now, fx)
	if now >= c.stopAt {
		c.end(now, fx)
	}
}

// connect dials each link that is needed and not yet connected. During a graceful stop it
// instead closes the links that are not needed.
func (c *Client) connect(now int64, fx *Effects) {
	for _, l := range c.links {
		switch {
		case !c.stopping:
			if l.wanted() {
				l.advance(now, opened, fx)
			}
		case c.current != nil && !c.hasPendingSends(), l.state == Backoff, l.state == Fatal:
			l.close(now, stopped, fx)
		}
	}
}

// stop starts a graceful stop. A consumer unsubscribes. A producer reports itself stopped
// at once, because the workload itself waits for pending sends.
func (c *Client) stop(now int64, fx *Effects) {
	if c.stopping {
		return
	}
	c.stopping = true
	if c.current != nil {
		fx.report(workload.Event{Kind: workload.EvStop})
		return
	}
	c.stopAt = now + stopTimeout
	for _, l := range c.links {
		if l.state != Streaming {
			l.close(now, stopped, fx)
			continue
		}
		l.leave(now, fx)
	}
}

// leave unsubscribes by sending CLS. It then sends a RDY, which the broker must ignore, to
// mimic libraries that redistribute their RDY count among brokers.
func (l *link) leave(now int64, fx *Effects) {
	l.nsq.StartClose()
	l.nsq.Ready(int64(l.cfg.InFlight))
	l.flush(now, fx)
}

// endWhenAnswered completes a graceful stop once every link is unsubscribed and has no
// outstanding deliveries.
func (c *Client) endWhenAnswered(now int64, fx *Effects) {
	if c.stopAt == never {
		return
	}
	for _, l := range c.links {
		if l.state != Disconnected && (l.state != Ready || len(l.delivered) > 0) {
			return
		}
	}
	c.end(now, fx)
}

func (c *Client) end(now int64, fx *Effects) {
	for _, l := range c.links {
		l.close(now, stopped, fx)
	}
	c.stopAt = never
	fx.report(workload.Event{Kind: workload.EvStop})
}
