package network

import (
	"pestle/history/random"
	"pestle/sim/internal/schedule"
)

// NoticeKind is the type of a Notice. It determines which fields are set.
type NoticeKind uint8

// Kinds of notices.
const (
	Connected NoticeKind = iota + 1 // the connection that this host dialled is established
	Refused                         // the dial failed: the peer is not listening or the link refuses connections
	Opened                          // a peer has dialled this host, and the connection is waiting to be accepted
	Data                            // bytes have arrived on the connection; call Consumed after reading them
	Sent                            // the network has accepted N more of the bytes that Send could not take at once
	Closed                          // Conn is closed; Text gives the reason
)

// Values of Notice.Text for Closed. They match the errors on Linux.
const (
	TextEOF   = "EOF"
	TextReset = "connection reset by peer"
)

// Notice is a network event for the process on Host.
type Notice struct {
	Kind NoticeKind
	Host Host
	Conn ConnID
	End  End
	Peer Host
	Data []byte
	N    int
	Text string
}

const (
	defaultWindow = 256 << 10
	maxSegment    = 64 << 10 // largest segment, in bytes

	// Backlog is the length of a listener's accept queue. While the queue is full, further
	// SYNs are dropped.
	Backlog = 128

	synTimeout    = 1 * second // initial SYN retransmission timeout; doubles with each retry
	maxMergeDelay = 300 * microsecond
)

// Network is the network of one run.
type Network struct {
	queue   *schedule.Queue
	actor   schedule.Actor
	seed    uint64
	profile Profile

	// Felt, if not nil, is called the first time that the fault numbered ref affects a
	// packet on a directed link. Set it before the first connection.
	Felt func(ref int, from, to Host)
	// Narrowed, if not nil, is called with the bytes that begin to cross a link whose bandwidth a fault
	// limits. Set it before the first connection.
	Narrowed func(to Host, bytes int)
	// Timed, if not nil, is called with the time in ns that each packet takes on a link without a
	// fault, or with Lost. Set it before the first connection.
	Timed func(from, to Host, took int64)

	links         map[pair]*link
	all           []*link // all links, in order of first use
	hosts         []host
	conns         []*conn // indexed by ID - 1; nil once the connection is gone
	notices       []Notice
	listenerCount uint64 // number of Listen calls so far; the source of listener IDs
}

type pair struct{ from, to Host }

type host struct {
	listener uint64 // ID of the current listener; 0 if the host is not listening
	backlog  int
	vanished bool
}

// Kinds of network events. The event's field A is the connection ID; the meaning of its
// field B depends on the kind.
const (
	evArrive  uint8 = iota + 1 // the next TCP segment arrives; B holds the direction (lowest bit) and a counter that detects stale events
	evRead                     // deliver the data that was held back for coalescing in direction B
	evCredit                   // a TCP window update lets direction B send more
	evSyn                      // a SYN arrives
	evSynLost                  // a SYN has timed out
	evSynAck                   // a SYN-ACK arrives
	evRefused                  // the refusal of a SYN arrives
)

// New returns a network without hosts or connections, whose events in queue
// are addressed to actor.
func New(queue *schedule.Queue, actor schedule.Actor, seed uint64, p Profile) *Network {
	if p.Window == 0 {
		p.Window = defaultWindow
	}
	return &Network{queue: queue, actor: actor, seed: seed, profile: p, links: map[pair]*link{}}
}

func (n *Network) host(h Host) *host {
	for int(h) >= len(n.hosts) {
		n.hosts = append(n.hosts, host{})
	}
	return &n.hosts[h]
}

func (n *Network) link(from, to Host) *link {
	l := n.links[pair{from, to}]
	if l == nil {
		l = newLink(n, from, to)
		n.links[pair{from, to}] = l
		n.all = append(n.all, l)
	}
	return l
}

func (n *Network) conn(id ConnID) *conn {
	if id == 0 || int(id) > len(n.conns) {
		return nil
	}
	return n.conns[id-1]
}

func (n *Network) add(at int64, kind uint8, c *conn, b uint64) {
	n.queue.Add(schedule.Event{At: at, To: n.actor, Kind: kind, Life: c.epoch, A: uint64(c.id), B: b})
}

func (n *Network) addNotice(c *conn, e End, notice Notice) {
	notice.Host, notice.Conn, notice.End, notice.Peer = c.hosts[e], c.id, e, c.hosts[e.other()]
	n.notices = append(n.notices, notice)
}

// Listen makes a host accept connections.
func (n *Network) Listen(h Host) {
	n.listenerCount++
	n.host(h).listener, n.host(h).backlog = n.listenerCount, 0
}

// Unlisten stops a host from accepting connections. New dials and incomplete handshakes are
// refused.
func (n *Network) Unlisten(h Host) { n.host(h).listener = 0 }

// Accepted removes an Opened connection from the accept queue.
func (n *Network) Accepted(id ConnID) {
	if c := n.conn(id); c != nil {
		if h := n.host(c.hosts[Acceptor]); h.listener == c.listener {
			h.backlog--
		}
	}
}

// Dial starts to connect. The dialling host later gets a Connected, Refused or Closed
// notice, or possibly none, so the caller needs a timeout and must Close a connection that
// it abandons.
func (n *Network) Dial(now int64, from, to Host) ConnID {
	c := &conn{id: ConnID(len(n.conns) + 1), hosts: [2]Host{from, to}, dialing: true}
	c.flows[Dialer].link, c.flows[Acceptor].link = n.link(from, to), n.link(to, from)
	n.conns = append(n.conns, c)
	n.syn(now, c)
	return c.id
}

// syn sends a SYN, which is retransmitted until a response arrives.
func (n *Network) syn(now int64, c *conn) {
	l := c.flows[Dialer].link
	if l.state.Cut {
		l.markEffective(cutting)
		n.synLost(now, c)
		return
	}
	n.add(l.arrival(now, 0, &n.profile), evSyn, c, 0)
}

func (n *Network) synLost(now int64, c *conn) {
	n.add(now+synTimeout<<c.tries, evSynLost, c, 0)
	c.tries++
}

// Send writes data to a connection and returns the number of bytes accepted at once. The
// network takes ownership of data. It accepts the rest as the peer reads, and reports that
// with Sent notices. A dead connection accepts and discards everything, as a kernel does
// until it learns that the peer is gone.
func (n *Network) Send(now int64, id ConnID, e End, data []byte) (taken int) {
	c := n.conn(id)
	if c == nil || c.ends[e] != open || len(data) == 0 {
		return len(data)
	}
	f := &c.flows[e]
	if len(f.pending) == 0 {
		taken = n.transmit(now, c, e, data)
	}
	if taken < len(data) {
		f.pending = append(f.pending, data[taken:])
		f.pendingBytes += len(data) - taken
	}
	return taken
}

// transmit sends as much of data as the window allows and returns the number of bytes sent.
func (n *Network) transmit(now int64, c *conn, e End, data []byte) (taken int) {
	f := &c.flows[e]
	data = data[:min(len(data), max(0, n.profile.Window-f.used))]
	for len(data) > 0 {
		size := min(len(data), maxSegment)
		if size > 1 && n.profile.SplitPermille > 0 && f.link.stream.Permille(n.profile.SplitPermille) {
			size = int(f.link.stream.Between(1, int64(size)-1))
		}
		f.used += size
		n.push(now, c, e, segment{data: data[:size:size]})
		data = data[size:]
		taken += size
	}
	return taken
}

// push queues a TCP segment from end e of a connection and, if the link allows, schedules
// its arrival.
func (n *Network) push(now int64, c *conn, e End, s segment) {
	f := &c.flows[e]
	if f.finished {
		return
	}
	f.finished = s.mark == finMark || s.mark == resetMark
	f.put(s)
	switch {
	case f.link.state.Cut:
		f.link.markEffective(cutting)
	case f.scheduled == f.waiting()-1:
		n.launch(now, c, e)
	}
}

// launch schedules the arrival of the first TCP segment from end e that has no arrival time
// yet.
func (n *Network) launch(now int64, c *conn, e End) {
	f := &c.flows[e]
	size := len(f.segs[f.head+f.scheduled].data)
	f.last = max(f.link.arrival(now, size, &n.profile), f.last+1)
	f.scheduled++
	n.add(f.last, evArrive, c, f.round<<1|uint64(e))
}

// Consumed records that the process at end e has read the given number of bytes, which
// reopens the sender's window.
func (n *Network) Consumed(now int64, id ConnID, e End, bytes int) {
	c := n.conn(id)
	if c == nil {
		return
	}
	f := &c.flows[e.other()]
	f.unread = max(0, f.unread-bytes)
	f.used = max(0, f.used-bytes)
	if len(f.pending) == 0 || f.crediting {
		return
	}
	f.crediting = true
	if back := c.flows[e].link; back.state.Cut {
		back.markEffective(cutting)
		f.creditHeld = true
	} else {
		n.add(back.arrival(now, 0, &n.profile), evCredit, c, uint64(e.other()))
	}
}

// refill sends the data from end e that was waiting for room in the TCP window.
func (n *Network) refill(now int64, c *conn, e End) {
	f := &c.flows[e]
	f.crediting, f.creditHeld = false, false
	sent := 0
	for len(f.pending) > 0 {
		taken := n.transmit(now, c, e, f.pending[0])
		sent += taken
		if taken < len(f.pending[0]) {
			f.pending[0] = f.pending[0][taken:]
			break
		}
		f.pending[0] = nil
		f.pending = f.pending[1:]
	}
	f.pendingBytes -= sent
	if f.finAfter && len(f.pending) == 0 {
		n.push(now, c, e, segment{mark: finMark})
	}
	if sent > 0 && c.ends[e] == open {
		n.addNotice(c, e, Notice{Kind: Sent, N: sent})
	}
}

// Pending returns the number of bytes from end e that are waiting for room in the window.
func (n *Network) Pending(id ConnID, e End) int {
	if c := n.conn(id); c != nil {
		return c.flows[e].pendingBytes
	}
	return 0
}

// IsGone reports whether end e has been reset or has finished closing, although its peer may not know.
func (n *Network) IsGone(id ConnID, e End) bool {
	c := n.conn(id)
	return c != nil && c.ends[e] == gone
}

// Close closes one end gracefully: the peer receives all data sent so far and then EOF. The
// closed end gets no further notices.
func (n *Network) Close(now int64, id ConnID, e End) {
	c := n.conn(id)
	if c == nil || c.ends[e] == closing || c.ends[e] == gone || e == Acceptor && c.ends[e] == absent {
		return
	}
	if c.abortDial() {
		n.retire(c)
		return
	}
	c.ends[e] = closing
	if f := &c.flows[e]; len(f.pending) > 0 {
		f.finAfter = true
	} else {
		n.push(now, c, e, segment{mark: finMark})
	}
	n.retire(c)
}

// abortDial abandons c if its handshake is still in progress, and reports whether it was.
// Neither process has been notified of such a connection.
func (c *conn) abortDial() bool {
	if c.ends[Dialer] != absent {
		return false
	}
	c.ends, c.dialing = [2]endState{gone, gone}, false
	return true
}

// retire frees a connection once both ends are finished with it.
func (n *Network) retire(c *conn) {
	over := func(e End) bool { return c.ends[e] == gone || c.ends[e] == closing && c.ends[e.other()] == gone }
	if over(Dialer) && over(Acceptor) {
		n.conns[c.id-1] = nil
	}
}

// Impose degrades the directed link between two hosts as c describes. ref is the fault's
// number; an earlier Condition with the same number is replaced.
func (n *Network) Impose(now int64, ref int, from, to Host, c Condition) {
	n.change(now, n.link(from, to), ref, c, true)
}

// Lift heals the fault numbered ref on the directed link between two hosts.
func (n *Network) Lift(now int64, ref int, from, to Host) {
	n.change(now, n.link(from, to), ref, Condition{}, false)
}

// change adds or removes a fault's condition on a link. If that ends a cut, the waiting
// data is retransmitted. If it changes a bandwidth limit, the queued data is rescheduled at
// the new rate.
func (n *Network) change(now int64, l *link, ref int, c Condition, on bool) {
	was := l.state
	l.change(now, ref, c, on)
	healed := was.Cut && !l.state.Cut
	widened := was.BytesPerSecond > 0 && l.state.BytesPerSecond != was.BytesPerSecond
	if !healed && !widened {
		return
	}
	if widened {
		l.free = now
	}
	for _, c := range n.conns {
		if c == nil {
			continue
		}
		for e := range End(2) {
			if c.flows[e].link != l {
				continue
			}
			if widened {
				c.flows[e].unschedule(now)
			}
			if !l.state.Cut {
				n.resume(now, c, e, healed)
			}
		}
	}
}

// resume schedules the TCP segments and window updates of end e that were waiting for the
// link.
func (n *Network) resume(now int64, c *conn, e End, healed bool) {
	f, back := &c.flows[e], &c.flows[e.other()]
	at := now
	if healed && (f.scheduled < f.waiting() || back.creditHeld) {
		at = f.link.resend(now)
	}
	for f.scheduled < f.waiting() {
		n.launch(at, c, e)
	}
	if back.creditHeld {
		back.creditHeld = false
		n.add(at, evCredit, c, uint64(e.other()))
	}
}

// streamOf returns a host's PRNG for draws that do not belong to one of its links.
func (n *Network) streamOf(h Host) *random.Stream { return n.link(h, h).stream }
