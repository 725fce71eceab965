package client

import (
	"cmp"

	"pestle/broker/internal/delivery"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/relay"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// outputWindow is the number of unsent bytes at which a connection stops receiving more
// messages, so that a stuck client holds few of them. A fast client's window grows; see window.go.
const outputWindow = 64 << 10

// maxUnread is the number of unsent bytes at which the broker stops processing a client's
// commands. It keeps responses from piling up for a client that writes but never reads.
const maxUnread = 1 << 20

// Conn is one client connection.
type Conn struct {
	core    *connections
	id      step.ConnID
	remote  string
	session *nsq.Session
	access  *connAccess // nil without access control
	touched bool
	dead    bool // the broker is closing the connection, and ignores further input

	delivery.Consumer
	sub    relay.Subscription
	Unsent int64 // bytes of output that the network has not accepted yet
	window window

	flushed int64       // bytes of output that were passed to the driver in total
	toShare []sharedUse // the shared bodies in the output that was not flushed yet
	sharing []sharedUse // those that were flushed, and that the network has not accepted yet

	opened   int64 // monotonic time
	heard    int64 // monotonic time of the last input
	progress int64 // monotonic time when output was last sent or started waiting
	beat     int64 // monotonic time of the next heartbeat
	timer    step.Deadline

	connected int64 // wall time when the connection was opened
	published int64
	pubCounts step.PubCounts
	skipped   []skippedMessage // messages outside the client's sample that are not finished yet

	pipeline pipeline // empty if the client has receipts
}

// Opened registers a new connection and starts its heartbeat timer.
func (c *connections) Opened(now step.Time, ev step.Event) {
	cn := &Conn{
		core: c, id: ev.Conn, remote: ev.Text, session: nsq.NewSession(c.Config.Limits, ev.Text),
		opened: now.Mono, heard: now.Mono, connected: now.Wall,
	}
	cn.Client = cn
	cn.session.ShareBuffers(&c.Spares.Pool)
	cn.session.Offer(nsq.AllCapabilities)
	cn.session.OfferWatch(c.clusterTag())
	c.Conns[ev.Conn] = cn
	c.startHeartbeat(now, cn)
}

// Received buffers input from a client and, once the node has recovered, executes the
// complete commands.
func (c *connections) Received(now step.Time, ev step.Event, fx *step.Effects) {
	cn := c.Conns[ev.Conn]
	if cn == nil || cn.dead {
		return
	}
	cn.session.Feed(ev.Data)
	// Heartbeat responses wait behind a pending SUB, and behind a large publish on a slow link. As in
	// nsqd, the latter does not excuse a stock client.
	if cn.session.Blocked() || cn.can(nsq.CapReceipts) && cn.session.Announced() > 0 {
		cn.heard = now.Mono
	}
	if c.Recovered {
		c.serve(now, cn, fx)
	}
}

// RefuseInput rejects further input from a connection, which is closed after its pending
// responses are sent.
func (c *connections) RefuseInput(ev step.Event) {
	if cn := c.Conns[ev.Conn]; cn != nil && !cn.dead {
		cn.session.Refuse(ev.Text)
		c.touch(cn)
	}
}

// Unparsed returns the number of a connection's input bytes that are buffered but not
// parsed yet, and the size that the incomplete command has announced.
func (c *connections) Unparsed(id step.ConnID) (held, announced int64) {
	if cn := c.Conns[id]; cn != nil {
		return int64(cn.session.Buffered()), int64(cn.session.Announced())
	}
	return 0, 0
}

// serve executes the commands that have arrived on a connection.
func (c *connections) serve(now step.Time, cn *Conn, fx *step.Effects) {
	c.touch(cn)
	for !cn.dead && !c.Config.Guards.AddIf(guard.MaxUnread, cn.Unsent-cn.window.booked >= int64(cmp.Or(c.Config.Thresholds.MaxUnread, maxUnread))) {
		command, ok := cn.session.Next()
		if !ok {
			break
		}
		c.Work++
		cn.heard = now.Mono
		if cn.access == nil || cn.permits(command, fx) {
			c.command(now, cn, command, fx)
		}
	}
	if !cn.dead && cn.session.Full() {
		cn.logClosing("the client keeps sending while its SUB is pending or its responses are unread", fx)
		c.hangUp(cn, fx)
	}
}

func (c *connections) command(now step.Time, cn *Conn, command nsq.Command, fx *step.Effects) {
	if cn.session.Identity().Watch && c.handleWatcher(cn, command) {
		return
	}
	switch command.Kind {
	case nsq.CmdIdentify:
		c.warnIfTLSDeclined(now, cn, fx)
		c.startHeartbeat(now, cn)
	case nsq.CmdAuth:
		cn.authenticate(command, fx)
	case nsq.CmdSub:
		c.subscribe(now, cn, command, fx)
	case nsq.CmdPub:
		c.publish(now, cn, command, fx)
	case nsq.CmdRdy:
		c.relay.SetReady(&cn.sub, command.Count)
	case nsq.CmdFin:
		if !c.relay.Finish(now, &cn.sub, command.ID) {
			cn.notInFlight(nsq.CodeFinFailed, "FIN", command.ID)
		}
	case nsq.CmdReq:
		if c.relay.Answer(now, &cn.sub, command.ID, step.Answer{Action: step.Retry, DelayMS: command.DelayMS}) != "" {
			cn.notInFlight(nsq.CodeReqFailed, "REQ", command.ID)
		}
	case nsq.CmdTouch:
		if !c.relay.Extend(now, &cn.sub, command.ID) {
			cn.notInFlight(nsq.CodeTouchFailed, "TOUCH", command.ID)
		}
	case nsq.CmdCls:
		c.relay.StartClose(&cn.sub)
		cn.session.Reply(command.Slot, nsq.CloseWait)
	case nsq.CmdReject:
		c.rejectOrPostpone(now, cn, command, step.Reject, nsq.CodeRejectFailed)
	case nsq.CmdPostpone:
		c.rejectOrPostpone(now, cn, command, step.Postpone, nsq.CodePostponeFailed)
	case nsq.CmdPull:
		c.pull(now, cn, command)
	case nsq.CmdNop, nsq.CmdPing:
	}
}

// notInFlight sends the error for a FIN, REQ or TOUCH of a message that is not in flight.
// The text must match NSQ's, because go-nsq's tests compare it.
func (cn *Conn) notInFlight(code nsq.Code, verb string, id nsq.MessageID) {
	cn.session.Fail(0, code, verb+" "+id.String()+" failed ID not in flight")
}

// Takes reports whether the connection can accept another message, given the number of
// bytes that are already queued for it.
func (cn *Conn) Takes(queued int64) bool {
	return cn.Open() && !cn.core.Config.Guards.AddIf(guard.OutputWindow, queued >= cn.room())
}

// Message adds a message to the connection's output, unless it is outside the client's sample.
func (cn *Conn) Message(log int64, attempts uint16, id nsq.MessageID, stored []byte, sum uint32) {
	if cn.skips(id, len(stored)) {
		return
	}
	if !cn.sendShared(log, attempts, id, stored, sum) {
		cn.session.Message(log, attempts, id, cn.payload(id, stored, sum))
	}
	cn.core.touch(cn)
}

// can reports whether the client has negotiated the capabilities.
func (cn *Conn) can(c nsq.Capabilities) bool { return cn.session.Identity().Capabilities.Has(c) }

// Timeout returns the message timeout that the client negotiated, in ns.
func (cn *Conn) Timeout() int64 { return step.Nanos(cn.session.Identity().MsgTimeoutMS) }

// HangUp closes the connection from the broker's side.
func (cn *Conn) HangUp(fx *step.Effects) { cn.core.hangUp(cn, fx) }

// logClosing logs why the broker is about to close the connection.
func (cn *Conn) logClosing(reason string, fx *step.Effects) {
	fx.Warn("closing a client connection", step.Int("conn", cn.id), step.String("remote", cn.remote), step.String("reason", reason))
}

// touch marks a connection so that the next FlushAll sends its output.
func (c *connections) touch(cn *Conn) {
	if !cn.touched {
		cn.touched = true
		c.touched = append(c.touched, cn)
	}
}

// FlushAll sends the pending output of all connections. It does not resume delivery: a
// connection with too much unsent output waits until the network has accepted some.
func (c *connections) FlushAll(now step.Time, fx *step.Effects) {
	for _, cn := range c.touched {
		cn.touched = false
		c.flush(now, cn, fx)
	}
	clear(c.touched)
	c.touched = c.touched[:0]
	c.web.flushPulls(fx)
}

// HangUpRefused flushes and closes the consumer connections that were sent a fatal error.
// It reports whether there were any. Their messages are redelivered in the same step.
func (c *connections) HangUpRefused(now step.Time, fx *step.Effects) (some bool) {
	for _, cn := range c.touched {
		if cn.Channel != nil && cn.session.Done() {
			c.Progressed()
			c.flush(now, cn, fx)
			some = true
		}
	}
	return some
}

func (c *connections) flush(now step.Time, cn *Conn, fx *step.Effects) {
	if cn.dead {
		return
	}
	cn.flushShared(now, fx)
	if out := cn.session.TakeOutput(); len(out) > 0 {
		cn.noteOutput(now, len(out))
		if upgrade, ok := cn.session.TakeUpgrade(); ok {
			fx.Add(step.Effect{Kind: step.FxUpgrade, Conn: cn.id, Data: out, Upgrade: upgrade})
		} else {
			fx.Add(step.Effect{Kind: step.FxSend, Conn: cn.id, Data: out})
		}
	}
	if cn.session.Done() {
		c.hangUp(cn, fx)
	}
}

// noteOutput counts bytes that are passed to the driver.
func (cn *Conn) noteOutput(now step.Time, n int) {
	if cn.Unsent == 0 {
		cn.progress = now.Mono
	}
	cn.Framed = 0
	cn.Unsent += int64(n)
	cn.flushed += int64(n)
}

// hangUp closes a connection from the broker's side and immediately requeues its in-flight
// messages.
func (c *connections) hangUp(cn *Conn, fx *step.Effects) {
	if cn.dead {
		return
	}
	cn.dead = true
	fx.Add(step.Effect{Kind: step.FxClose, Conn: cn.id})
	c.Deadlines.Cancel(&cn.timer)
	c.relay.Leave(&cn.sub, fx)
}

// Sent records that the network has accepted output from a connection, which may unblock
// its deliveries and commands.
func (c *connections) Sent(now step.Time, ev step.Event) {
	cn := c.Conns[ev.Conn]
	if cn == nil {
		return
	}
	cn.Unsent -= int64(ev.N)
	if cn.Unsent < 0 {
		panic("client: the driver reported more bytes sent than were queued")
	}
	cn.progress = now.Mono
	cn.releaseSent()
	c.adjustWindow(now, cn, int64(ev.N))
	c.relay.Resume(&cn.sub)
	c.resumed = append(c.resumed, cn)
}

// Closed removes a closed connection and requeues its in-flight messages.
func (c *connections) Closed(ev step.Event, fx *step.Effects) {
	cn := c.Conns[ev.Conn]
	if cn == nil {
		return
	}
	if !cn.dead {
		cn.dead = true
		ch := cn.Channel
		c.Deadlines.Cancel(&cn.timer)
		if c.relay.Leave(&cn.sub, fx); ch != nil {
			c.delivery.LeaveEmpty(ch) // the client disconnected by itself, so do not wait for it to return
		}
	}
	cn.releaseAll()
	c.releaseWindow(cn)
	if delete(c.Conns, ev.Conn); len(c.Conns) == 0 {
		c.ops.spare.release(c.Loop)
	}
}

// startHeartbeat schedules the connection's next heartbeat one interval from now.
func (c *connections) startHeartbeat(now step.Time, cn *Conn) {
	cn.beat = now.Mono + c.interval(cn)
	c.setConnTimer(cn)
}

// interval returns the connection's heartbeat interval in ns. If the client disabled
// heartbeats it returns the default, which still serves as the timeout for sending output.
func (c *connections) interval(cn *Conn) int64 {
	ms := cn.session.Identity().HeartbeatMS
	if ms <= 0 {
		ms = c.Config.Limits.HeartbeatMS
	}
	return step.Nanos(ms)
}

// Expire sends a heartbeat when one is due, and closes the connection if the client is
// silent or has stopped reading. It runs at least once per heartbeat interval. Liveness is
// checked only here, so that commands need not reset a timer.
func (cn *Conn) Expire(now step.Time, fx *step.Effects) {
	c := cn.core
	every := c.interval(cn)
	beats := cn.session.Identity().HeartbeatMS > 0
	switch {
	case beats && now.Mono >= cn.heard+2*every:
		cn.logClosing("no command for two heartbeat intervals", fx)
		c.hangUp(cn, fx)
		return
	case cn.Unsent > 0 && now.Mono >= cn.progress+every:
		cn.logClosing("the client read no output for a heartbeat interval", fx)
		c.hangUp(cn, fx)
		return
	case now.Mono >= cn.beat:
		if beats {
			cn.session.Heartbeat()
			c.touch(cn)
		}
		cn.beat = now.Mono + every
	}
	c.setConnTimer(cn)
}

// setConnTimer sets the connection's timer to the earliest of the next heartbeat, the input
// timeout and the output timeout. Output that starts waiting later cannot time out before
// the next heartbeat, so the timer need not be reset for it.
func (c *connections) setConnTimer(cn *Conn) {
	every := c.interval(cn)
	at := cn.beat
	if cn.session.Identity().HeartbeatMS > 0 {
		at = min(at, cn.heard+2*every)
	}
	if cn.Unsent > 0 {
		at = min(at, cn.progress+every)
	}
	c.Deadlines.Set(&cn.timer, at, cn)
}

// Stats returns the connection's statistics.
func (cn *Conn) Stats() step.ClientStats {
	id := cn.session.Identity()
	s := step.ClientStats{
		ClientID: id.ClientID, Hostname: id.Hostname, UserAgent: id.UserAgent, RemoteAddress: cn.remote,
		State: int(cn.session.State()),
		Ready: cn.sub.Ready(), InFlight: cn.held(), Relayed: cn.sub.Relayed(),
		MessageCount: cn.Delivered, FinishCount: cn.Finished, RequeueCount: cn.Requeued,
		ConnectedWall: cn.connected, Conn: cn.id, Published: cn.publishedByTopic(),
		SampleRate: id.SampleRate, TopologyZone: id.TopologyZone, TopologyRegion: id.TopologyRegion,
	}
	if a := cn.access; a != nil {
		s.Authed, s.AuthIdentity, s.AuthIdentityURL = a.Identified, a.Identity, a.IdentityURL
	}
	t := cn.session.Transport()
	s.TLS, s.TLSVersion, s.TLSCipherSuite, s.Snappy, s.Deflate = t.TLS, t.TLSVersion, t.CipherSuite, t.Snappy, t.Deflate
	if cn.Channel == nil {
		s.State = int(nsq.StateInit)
		s.MessageCount = cn.published
	}
	return s
}

// ServeResumed executes the buffered commands of connections that were unblocked.
func (c *connections) ServeResumed(now step.Time, fx *step.Effects) {
	step.Drain(c.Loop, &c.resumed, func(cn *Conn) { c.serve(now, cn, fx) })
}

// Writing reports whether the connection has output that the network has not accepted yet.
func (cn *Conn) Writing() bool { return cn.Unsent > 0 }
