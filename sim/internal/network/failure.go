package network

// Kill simulates the death of the process on a host whose machine keeps running. The kernel
// closes the process's connections, and data that it had accepted still arrives.
func (n *Network) Kill(now int64, h Host) {
	n.Unlisten(h)
	n.eachEnd(h, func(c *conn, e End) {
		if c.abortDial() {
			n.retire(c)
			return
		}
		f, in := &c.flows[e], &c.flows[e.other()]
		f.dropPending()
		mark := finMark
		if in.unread > 0 {
			mark = resetMark
		}
		in.merging, in.unread = nil, 0
		c.ends[e] = gone
		n.push(now, c, e, segment{mark: mark})
		n.retire(c)
	})
}

// Vanish simulates a power loss of a host. Its peers are not notified. Data that is already
// on a link still arrives.
func (n *Network) Vanish(now int64, h Host) {
	n.Unlisten(h)
	n.host(h).vanished = true
	n.eachEnd(h, func(c *conn, e End) {
		if !c.abortDial() {
			c.flows[e].dropPending()
			c.flows[e].dropHeld()
			c.flows[e.other()].merging = nil
			c.ends[e] = gone
		}
		n.retire(c)
	})
}

// Boot restarts a host after a power loss, with no connections. Peers that sent data while
// it was down get a reset when they retransmit.
func (n *Network) Boot(now int64, h Host) {
	n.host(h).vanished = false
	n.eachDead(h, func(c *conn, e End) {
		if in := &c.flows[e.other()]; in.unanswered {
			in.unanswered = false
			n.answerReset(now+n.streamOf(h).Below(retransmitAfterCut), c, e)
		}
	})
}

// Reset resets every connection of a host. Both ends are notified, and data in transit is
// lost. The returned notices are valid until the next call.
func (n *Network) Reset(now int64, h Host) []Notice {
	return n.reset(now, h, func(Host) bool { return true })
}

// ResetBetween is like Reset, but only resets the connections between h and peer.
func (n *Network) ResetBetween(now int64, h, peer Host) []Notice {
	return n.reset(now, h, func(other Host) bool { return other == peer })
}

func (n *Network) reset(now int64, h Host, hits func(peer Host) bool) []Notice {
	n.notices = n.notices[:0]
	n.eachEnd(h, func(c *conn, e End) {
		if !hits(c.hosts[e.other()]) || !n.resetEnd(c, e) {
			return
		}
		n.push(now, c, e, segment{mark: resetMark})
		n.retire(c)
	})
	return n.notices
}

// HalfOpen resets every connection of a host but notifies only that host. Until the given
// virtual time, the host does not respond to its peers. After that, a peer that sends data
// gets a reset.
func (n *Network) HalfOpen(h Host, silent int64) []Notice {
	n.notices = n.notices[:0]
	n.eachEnd(h, func(c *conn, e End) {
		if n.resetEnd(c, e) {
			c.silent = silent
			n.retire(c)
		}
	})
	return n.notices
}

// Unsilence ends the period after HalfOpen in which the host does not respond. Peers that
// sent data during that period now get a reset.
func (n *Network) Unsilence(now int64, h Host) {
	n.eachDead(h, func(c *conn, e End) {
		if in := &c.flows[e.other()]; in.unanswered && now >= c.silent {
			in.unanswered = false
			n.answerReset(now+n.streamOf(h).Below(retransmitAfterCut), c, e)
		}
	})
}

// resetEnd resets end e of a connection and discards the data in transit. It reports
// whether that end was open.
func (n *Network) resetEnd(c *conn, e End) bool {
	if c.ends[e] != open {
		return false
	}
	c.epoch++
	c.flows[Dialer].drop()
	c.flows[Acceptor].drop()
	c.ends[e] = gone
	if c.ends[e.other()] == absent { // the acceptor has not seen the connection yet
		c.ends[e.other()] = gone
	}
	n.addNotice(c, e, Notice{Kind: Closed, Text: TextReset})
	return true
}

// eachEnd calls visit for each live connection end on host h, in order of connection ID.
func (n *Network) eachEnd(h Host, visit func(*conn, End)) {
	for _, c := range n.conns {
		for e := range End(2) {
			if c != nil && c.hosts[e] == h && c.ends[e] != gone && (e == Dialer || c.ends[e] != absent) {
				visit(c, e)
			}
		}
	}
}

// eachDead calls visit for each dead connection end on host h whose peer still has the
// connection.
func (n *Network) eachDead(h Host, visit func(*conn, End)) {
	for _, c := range n.conns {
		for e := range End(2) {
			if c != nil && c.hosts[e] == h && c.ends[e] == gone {
				visit(c, e)
			}
		}
	}
}
