package client

import (
	"pestle/broker/delivery"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// outputWindow is how many bytes may be on their way to a connection before
// no more messages are: enough to keep a fast link busy, little enough that a
// stuck client holds few.
const outputWindow = 64 << 10

// maxUnread is how many bytes may wait for a client to read them before
// nothing more that it says is listened to: answers must not pile up for one
// that only talks.
const maxUnread = 1 << 20

// Conn is one client connection.
type Conn struct {
	core    *Clients
	id      step.ConnID
	remote  string
	session *nsq.Session
	touched bool
	dead    bool // FxClose was issued; nothing counts any more but its end

	delivery.Consumer
	Unsent int64 // bytes of FxSend that the network has not taken

	heard    int64 // monotonic time of the last input
	progress int64 // monotonic time of the last output taken, or since when output waits
	beat     int64 // monotonic time of the next heartbeat
	timer    step.Deadline

	connected int64 // wall time
	published int64
}

// Opened takes a new connection.
func (c *Clients) Opened(now step.Time, ev step.Event) {
	cn := &Conn{
		core: c, id: ev.Conn, remote: ev.Text, session: nsq.NewSession(c.Config.Limits, ev.Text),
		heard: now.Mono, connected: now.Wall,
	}
	cn.Client = cn
	c.Conns[ev.Conn] = cn
	c.startHeartbeat(now, cn)
}

// Received takes what a client has sent.
func (c *Clients) Received(now step.Time, ev step.Event, fx *step.Effects) {
	cn := c.Conns[ev.Conn]
	if cn == nil || cn.dead {
		return
	}
	cn.session.Feed(ev.Data)
	if cn.session.Blocked() { // its answers to heartbeats wait behind the SUB, and are no commands yet
		cn.heard = now.Mono
	}
	if c.Recovered {
		c.serve(now, cn, fx)
	}
}

// RefuseInput ends a connection behind the answers that are owed to it.
func (c *Clients) RefuseInput(ev step.Event) {
	if cn := c.Conns[ev.Conn]; cn != nil && !cn.dead {
		cn.session.Refuse(ev.Text)
		c.touch(cn)
	}
}

// Unparsed returns how many bytes of a connection's input wait for the rest of
// their command, or for their turn, and how many that command has announced.
func (c *Clients) Unparsed(id step.ConnID) (held, announced int64) {
	if cn := c.Conns[id]; cn != nil {
		return int64(cn.session.Buffered()), int64(cn.session.Announced())
	}
	return 0, 0
}

// serve acts on the commands that have arrived on a connection.
func (c *Clients) serve(now step.Time, cn *Conn, fx *step.Effects) {
	c.touch(cn)
	for !cn.dead && cn.Unsent < maxUnread {
		command, ok := cn.session.Next()
		if !ok {
			break
		}
		cn.heard = now.Mono
		c.command(now, cn, command, fx)
	}
	if !cn.dead && cn.session.Full() {
		fx.Log(step.Warn, "connection %d (%s) is closed: it sends on and on while its SUB waits or answers are not read", cn.id, cn.remote)
		c.hangUp(cn, fx)
	}
}

func (c *Clients) command(now step.Time, cn *Conn, command nsq.Command, fx *step.Effects) {
	switch command.Kind {
	case nsq.CmdIdentify:
		c.startHeartbeat(now, cn)
	case nsq.CmdSub:
		c.subscribe(now, cn, command, fx)
	case nsq.CmdPub:
		c.publish(now, cn, command, fx)
	case nsq.CmdRdy:
		c.delivery.SetReady(&cn.Consumer, command.Count)
	case nsq.CmdFin:
		if !c.delivery.Finish(now, &cn.Consumer, command.ID) {
			cn.notInFlight(nsq.CodeFinFailed, "FIN", command.ID)
		}
	case nsq.CmdReq:
		if !c.delivery.Requeue(now, &cn.Consumer, command.ID, command.DelayMS) {
			cn.notInFlight(nsq.CodeReqFailed, "REQ", command.ID)
		}
	case nsq.CmdTouch:
		if !c.delivery.Extend(now, &cn.Consumer, command.ID) {
			cn.notInFlight(nsq.CodeTouchFailed, "TOUCH", command.ID)
		}
	case nsq.CmdCls:
		c.delivery.TakeBackUnsent(&cn.Consumer, 0)
		cn.session.Reply(command.Slot, nsq.CloseWait)
	case nsq.CmdNop:
	}
}

// notInFlight has the text that NSQ has and go-nsq's own tests compare.
func (cn *Conn) notInFlight(code nsq.Code, verb string, id nsq.MessageID) {
	cn.session.Fail(0, code, verb+" "+id.String()+" failed ID not in flight")
}

// Takes reports whether one more message may go to the connection.
func (cn *Conn) Takes(owed int64) bool {
	return !cn.dead && cn.session.State() == nsq.StateSubscribed && !cn.session.Done() && owed+cn.Unsent < outputWindow
}

// Message hands one to the session.
func (cn *Conn) Message(log int64, attempts uint16, id nsq.MessageID, body []byte) {
	cn.session.Message(log, attempts, id, body)
	cn.core.touch(cn)
}

// Timeout is what the client has asked for.
func (cn *Conn) Timeout() int64 { return cn.session.Identity().MsgTimeoutMS * step.Millisecond }

// HangUp closes the connection from this side.
func (cn *Conn) HangUp(fx *step.Effects) { cn.core.hangUp(cn, fx) }

// touch notes that a connection may have something to send.
func (c *Clients) touch(cn *Conn) {
	if !cn.touched {
		cn.touched = true
		c.touched = append(c.touched, cn)
	}
}

// FlushAll sends what the connections have to say. Delivery does not go on
// here, so output that was made beyond the window waits for EvSent.
func (c *Clients) FlushAll(now step.Time, fx *step.Effects) {
	for _, cn := range c.touched {
		cn.touched = false
		c.flush(now, cn, fx)
	}
	clear(c.touched)
	c.touched = c.touched[:0]
}

// HangUpRefused ends the connections of consumers that a fatal error was sent to, and reports
// that there were some: what they held is for others, in this step still.
func (c *Clients) HangUpRefused(now step.Time, fx *step.Effects) (some bool) {
	for _, cn := range c.touched {
		if cn.Channel != nil && cn.session.Done() {
			c.flush(now, cn, fx)
			some = true
		}
	}
	return some
}

func (c *Clients) flush(now step.Time, cn *Conn, fx *step.Effects) {
	if cn.dead {
		return
	}
	if out := cn.session.TakeOutput(); len(out) > 0 {
		if cn.Unsent == 0 {
			cn.progress = now.Mono
		}
		cn.Framed = 0
		cn.Unsent += int64(len(out))
		fx.Add(step.Effect{Kind: step.FxSend, Conn: cn.id, Data: out})
	}
	if cn.session.Done() {
		c.hangUp(cn, fx)
	}
}

// hangUp closes a connection from this side. Its messages return at once.
func (c *Clients) hangUp(cn *Conn, fx *step.Effects) {
	if cn.dead {
		return
	}
	cn.dead = true
	fx.Add(step.Effect{Kind: step.FxClose, Conn: cn.id})
	c.Deadlines.Cancel(&cn.timer)
	c.delivery.Leave(&cn.Consumer, fx)
}

// Sent notes that the network has taken output.
func (c *Clients) Sent(now step.Time, ev step.Event) {
	cn := c.Conns[ev.Conn]
	if cn == nil {
		return
	}
	cn.Unsent -= int64(ev.N)
	if cn.Unsent < 0 {
		panic("client: the network took more than it was given")
	}
	cn.progress = now.Mono
	c.delivery.Wake(cn.Channel)
	c.resumed = append(c.resumed, cn)
}

// Closed forgets a connection that is gone.
func (c *Clients) Closed(ev step.Event, fx *step.Effects) {
	cn := c.Conns[ev.Conn]
	if cn == nil {
		return
	}
	if !cn.dead {
		cn.dead = true
		ch := cn.Channel
		c.Deadlines.Cancel(&cn.timer)
		if c.delivery.Leave(&cn.Consumer, fx); ch != nil {
			c.delivery.LeaveEmpty(ch) // it has left by itself
		}
	}
	delete(c.Conns, ev.Conn)
}

// startHeartbeat begins to count the interval that was agreed.
func (c *Clients) startHeartbeat(now step.Time, cn *Conn) {
	cn.beat = now.Mono + c.interval(cn)
	c.setConnTimer(cn)
}

// interval is the heartbeat interval of a connection in ns. One that has none
// still has to take what it is sent in that time.
func (c *Clients) interval(cn *Conn) int64 {
	ms := cn.session.Identity().HeartbeatMS
	if ms <= 0 {
		ms = c.Config.Limits.HeartbeatMS
	}
	return ms * step.Millisecond
}

// Expire is called at each heartbeat at the latest; only then it is looked
// whether the client still lives, so that commands cost no timer.
func (cn *Conn) Expire(now step.Time, fx *step.Effects) {
	c := cn.core
	every := c.interval(cn)
	beats := cn.session.Identity().HeartbeatMS > 0
	switch {
	case beats && now.Mono >= cn.heard+2*every:
		fx.Log(step.Warn, "connection %d (%s) is closed: no command for two heartbeat intervals", cn.id, cn.remote)
		c.hangUp(cn, fx)
		return
	case cn.Unsent > 0 && now.Mono >= cn.progress+every:
		fx.Log(step.Warn, "connection %d (%s) is closed: it took no output for a heartbeat interval", cn.id, cn.remote)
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

// setConnTimer makes the connection's timer due at the first of what it
// watches. Output that begins to wait later is late at the next heartbeat at
// the earliest, and so is seen in time.
func (c *Clients) setConnTimer(cn *Conn) {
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

// Stats describes the connection.
func (cn *Conn) Stats() step.ClientStats {
	id := cn.session.Identity()
	s := step.ClientStats{
		ClientID: id.ClientID, Hostname: id.Hostname, UserAgent: id.UserAgent, RemoteAddress: cn.remote,
		State: int(cn.session.State()),
		Ready: cn.Ready, InFlight: cn.InFlight,
		MessageCount: cn.Delivered, FinishCount: cn.Finished, RequeueCount: cn.Requeued,
		ConnectedWall: cn.connected,
	}
	if cn.Channel == nil {
		s.State = int(nsq.StateInit)
		s.MessageCount = cn.published
	}
	return s
}

// ServeResumed acts on the commands that waited.
func (c *Clients) ServeResumed(now step.Time, fx *step.Effects) {
	for i := 0; i < len(c.resumed); i++ { // it may grow meanwhile
		c.serve(now, c.resumed[i], fx)
	}
	clear(c.resumed)
	c.resumed = c.resumed[:0]
}
