package nsqclient

import (
	"pestle/broker/nsq"
	"pestle/workload"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
	never       = int64(1<<63 - 1)

	connectTimeout   = second // limits the dial, and separately the wait for the IDENTIFY response
	subscribeTimeout = 10 * second
	writeTimeout     = second // how long a write may make no progress

	// The broker sends a heartbeat once per interval. After 2.5 intervals of silence the
	// client treats the broker as hung.
	heartbeat   = second
	readTimeout = 5 * heartbeat / 2
	resumeGrace = second / 2 // time allowed to read buffered data after reads resume

	// The reconnect delay starts at minBackoff and doubles after each failed attempt, up to
	// maxBackoff.
	minBackoff = 50 * millisecond
	maxBackoff = 400 * millisecond

	// After a broker rejects IDENTIFY or SUB maxDenials times in a row, the client waits
	// for denialBackoff before it reconnects.
	maxDenials    = 10
	denialBackoff = 5 * second
)

// link holds the client's connection state for one broker, across reconnects.
type link struct {
	*Client
	number int // index of the broker in cfg.Brokers
	state  State
	since  int64 // time of the last state transition

	nsq           *nsq.Client              // protocol state of the current connection; nil until it is established
	delivered     map[uint64]nsq.MessageID // unanswered deliveries on this connection, by the number that the workload knows them by
	lastRead      int64                    // time of the last read from the broker
	unsent        int                      // bytes written but not yet accepted by the network
	lastWrite     int64                    // time at which writing last made progress
	pausedUntil   int64                    // time until which reads are paused; 0 if they are not paused
	resubscribeAt int64                    // time at which to resubscribe after the workload asked to unsubscribe; 0 if it did not
	connected     bool                     // this connection was reported to the workload as established

	listed bool // a directory has listed the broker since the last connection ended

	failures int    // number of consecutive failed connections
	denials  int    // number of consecutive rejections of IDENTIFY or SUB
	retryAt  int64  // time at which the Backoff state ends
	reason   string // reason for the last failure
}

// advance passes an input to the connection's state machine and performs the transition's
// action.
func (l *link) advance(now int64, s signal, fx *Effects) {
	t := machine[l.state][s]
	if t.do == ignore {
		return
	}
	l.state, l.since = t.to, now
	switch t.do {
	case dial:
		fx.add(Effect{Kind: FxDial, Link: l.number})
	case identify:
		l.nsq = nsq.NewClient(l.identity())
		l.delivered = map[uint64]nsq.MessageID{}
		l.lastRead = now
	case begin:
		if l.cfg.Channel != "" {
			l.nsq.Subscribe(l.cfg.Topic, l.cfg.Channel)
			return
		}
		l.reportConnected(fx)
		l.publishWaiting()
	case receive:
		l.nsq.Ready(int64(l.ready))
		l.reportConnected(fx)
	case backOff:
		l.hangUp(fx)
		l.retryAt = now + min(max(l.cfg.Reconnect, minBackoff)<<min(l.failures, 10), max(l.cfg.Reconnect, maxBackoff))
		l.failures++
	case hangUp:
		l.hangUp(fx)
	}
}

// reportConnected reports the connection to the workload and resets the failure counters.
func (l *link) reportConnected(fx *Effects) {
	l.connected, l.failures, l.denials = true, 0, 0
	fx.report(workload.Event{Kind: workload.EvConnected, Target: l.name()})
}

// hangUp closes the connection and resets the link's per-connection state.
func (l *link) hangUp(fx *Effects) {
	l.listed = false
	fx.add(Effect{Kind: FxClose, Link: l.number})
	if l.connected {
		fx.report(workload.Event{Kind: workload.EvDisconnected, Target: l.name(), Text: l.reason})
	}
	l.nsq, l.delivered, l.unsent, l.pausedUntil, l.resubscribeAt, l.connected = nil, nil, 0, 0, 0, false
}

func (l *link) name() string { return l.cfg.Brokers[l.number].Name }

// due returns the connection's next deadline, or the constant never if it has no deadline.
func (l *link) due() int64 {
	switch l.state {
	case Disconnected:
		return never
	case Connecting, Authenticating:
		return l.since + connectTimeout
	case Backoff:
		return l.retryAt
	case Fatal:
		return l.since + denialBackoff
	}
	at := l.lastRead + readTimeout
	switch {
	case l.pausedUntil > 0:
		at = l.pausedUntil
	case l.cfg.Mute:
		at = never
	}
	if l.unsent > 0 {
		at = min(at, l.lastWrite+writeTimeout)
	}
	if l.resubscribeAt > 0 {
		at = min(at, l.resubscribeAt)
	} else if l.state == Ready && l.cfg.Channel != "" {
		at = min(at, l.since+subscribeTimeout)
	}
	return at
}

// flush asks the caller to write the connection's buffered output, if there is any.
func (l *link) flush(now int64, fx *Effects) {
	if l.nsq == nil {
		return
	}
	if out := l.nsq.TakeOutput(); len(out) > 0 {
		if l.unsent == 0 {
			l.lastWrite = now
		}
		l.unsent += len(out)
		fx.add(Effect{Kind: FxWrite, Link: l.number, Data: out})
	}
}

// identity returns the settings that the client sends in IDENTIFY.
func (c *Client) identity() nsq.ClientConfig {
	beat := heartbeat / millisecond
	if c.cfg.Mute {
		beat = -1
	}
	return nsq.ClientConfig{
		ClientID: c.cfg.Name, Hostname: c.cfg.Name, UserAgent: "pestle-workload",
		HeartbeatMS: beat, MsgTimeoutMS: c.cfg.MsgTimeout / millisecond,
	}
}
