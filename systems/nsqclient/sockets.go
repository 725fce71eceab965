package nsqclient

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"pestle/history/stream"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	maxRead  = 64 << 10 // size of the read buffer, in bytes
	maxWrite = 64 << 10 // bytes per write; small enough to see progress on a slow network

	// lingerTimeout limits how long a closing connection may take to flush its output and
	// be closed by the broker.
	lingerTimeout = time.Second
)

// Sockets runs a Client over real TCP connections and timers. It implements
// workload.Client.
type Sockets struct {
	cfg    workload.ClientConfig
	auth   *target.Auth
	report func(workload.Event)

	mu       sync.Mutex
	client   *Client
	fx       Effects
	conns    []*conn // indexed by link; nil if the link has no connection
	timer    *time.Timer
	timerFor int64           // deadline for which timer is set; the constant never if it is not set
	ending   int             // number of connections that are still closing
	last     *workload.Event // the "client stopped" event, held back until all connections have closed
}

// conn is a TCP connection, served by one goroutine that dials and reads and one that
// writes. Sockets.mu guards its fields.
type conn struct {
	link    int
	dial    context.Context
	cancel  context.CancelFunc // cancels the dial
	sock    halfCloser         // nil while dialing
	changed *sync.Cond         // signals changes to the fields below
	out     []byte             // output that waits for the writer goroutine
	held    bool               // the client has paused reading
	closed  bool               // the client has asked to close the connection
}

// halfCloser is a TCP connection, with or without TLS.
type halfCloser interface {
	net.Conn
	CloseWrite() error
}

// Open starts a client that passes its events to the report callback, which must not block.
func Open(cfg workload.ClientConfig, report func(workload.Event)) *Sockets {
	return OpenAs(nil, cfg, report)
}

// OpenAs is Open with a login, which may be nil.
func OpenAs(auth *target.Auth, cfg workload.ClientConfig, report func(workload.Event)) *Sockets {
	s := &Sockets{cfg: cfg, auth: secure.AuthOf(auth, cfg.Certificates), report: report, client: New(cfg), conns: make([]*conn, len(cfg.Brokers)), timerFor: never}
	s.timer = time.AfterFunc(time.Hour, func() { s.step(Event{Kind: EvTimer}) })
	s.step(Event{Kind: EvStart})
	return s
}

// Carry implements workload.Client.
func (s *Sockets) Carry(e workload.Effect) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.client.Carry(stream.Now(), &e, &s.fx)
	s.applyEffects()
}

// Stop implements workload.Client. It starts a graceful stop.
func (s *Sockets) Stop() { s.step(Event{Kind: EvStop}) }

// Listed passes on the broker addresses that a directory has listed. Unknown ones are ignored.
func (s *Sockets) Listed(addresses []string) {
	for link, b := range s.cfg.Brokers {
		if slices.Contains(addresses, b.Address) {
			s.step(Event{Kind: EvListed, Link: link})
		}
	}
}

func (s *Sockets) step(e Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stepLocked(e)
}

func (s *Sockets) stepLocked(e Event) {
	if e.Kind == EvTimer {
		s.timerFor = never
	}
	s.client.Step(stream.Now(), e, &s.fx)
	s.applyEffects()
}

// applyEffects performs the I/O that the client has asked for and sets the timer for the
// client's next deadline.
func (s *Sockets) applyEffects() {
	for _, e := range s.fx.List {
		if e.Kind == FxReport {
			s.reportEvent(e.Event)
			continue
		}
		c := s.conns[e.Link]
		switch e.Kind {
		case FxDial:
			c = &conn{link: e.Link, changed: sync.NewCond(&s.mu)}
			c.dial, c.cancel = context.WithCancel(context.Background())
			s.conns[e.Link] = c
			go s.read(c)
		case FxWrite:
			c.out = append(c.out, e.Data...)
		case FxHold, FxRead:
			c.held = e.Kind == FxHold
		case FxClose:
			s.conns[e.Link] = nil
			s.ending++
			c.closed = true
			c.cancel()
			if c.sock != nil {
				_ = c.sock.SetDeadline(time.Now().Add(lingerTimeout)) // fails only on a broken socket, which needs no deadline
			}
		}
		c.changed.Broadcast()
	}
	s.fx.List = s.fx.List[:0]
	if at := s.client.NextDeadline(); at < s.timerFor {
		s.timerFor = at
		s.timer.Reset(time.Duration(at - stream.Now()))
	}
}

// reportEvent passes an event to the workload. It holds EvStop back until all connections
// have flushed and closed.
func (s *Sockets) reportEvent(e workload.Event) {
	if e.Kind == workload.EvStop && s.ending > 0 {
		s.last = &e
		return
	}
	s.report(e)
}

// read dials the broker, then reads until the connection closes.
func (s *Sockets) read(c *conn) {
	defer s.ended(c)
	made, err := new(net.Dialer).DialContext(c.dial, "tcp", s.cfg.Brokers[c.link].Address)
	if err != nil {
		s.dispatch(c, Event{Kind: EvClosed, Text: reason(err)})
		return
	}
	defer made.Close()
	sock, err := secure.Broker(s.cfg.Brokers[c.link], s.auth).IdentifyNSQ(c.dial, made, s.client.identity())
	if err != nil {
		s.dispatch(c, Event{Kind: EvClosed, Text: reason(err)})
		return
	}
	if !s.connected(c, sock.(halfCloser)) {
		return
	}
	go s.write(c)
	block := make([]byte, maxRead)
	for err == nil {
		var n int
		if n, err = sock.Read(block); n > 0 {
			s.dispatch(c, Event{Kind: EvData, Data: block[:n]})
		}
	}
	s.dispatch(c, Event{Kind: EvClosed, Text: reason(err)})
}

func (s *Sockets) connected(c *conn, sock halfCloser) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !c.closed {
		c.sock = sock
		s.stepLocked(Event{Kind: EvConnected, Link: c.link})
	}
	return !c.closed
}

// dispatch passes a connection's event to the client, unless the client has closed that
// connection. Data events block while reads are paused.
func (s *Sockets) dispatch(c *conn, e Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c.held && !c.closed && e.Kind == EvData {
		c.changed.Wait()
	}
	if !c.closed {
		e.Link = c.link
		s.stepLocked(e)
	}
}

// ended records that a connection has fully closed. If the client is stopping and this was
// its last connection, it reports the stop to the workload.
func (s *Sockets) ended(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ending--; s.ending == 0 && s.last != nil {
		s.report(*s.last)
	}
}

// write sends the connection's output. At the end it half-closes the socket and leaves the
// full close to the reader, because closing with unread input would reset the connection
// and discard data that the broker has not read yet.
func (s *Sockets) write(c *conn) {
	for {
		piece := s.next(c)
		if len(piece) == 0 {
			_ = c.sock.CloseWrite() // if the connection is broken, the reader notices
			return
		}
		n, err := c.sock.Write(piece)
		if err != nil {
			s.dispatch(c, Event{Kind: EvClosed, Text: reason(err)})
			_ = c.sock.Close() // the connection is already broken
			return
		}
		s.sent(c, n)
	}
}

// next blocks until there is output and returns up to maxWrite bytes of it. An empty result
// means that the connection is closed and flushed.
func (s *Sockets) next(c *conn) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(c.out) == 0 && !c.closed {
		c.changed.Wait()
	}
	piece := c.out[:min(len(c.out), maxWrite)]
	c.out = c.out[len(piece):]
	return piece
}

func (s *Sockets) sent(c *conn, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !c.closed {
		s.client.Sent(stream.Now(), c.link, n)
	}
}

// reason returns an error's text without the addresses, which differ for every connection.
func reason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return err.Error()
}
