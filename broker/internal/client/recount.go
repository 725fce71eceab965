package client

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/step"
)

// These fields are not totals. Times: Conn.opened, Conn.heard, Conn.progress, Conn.beat, Conn.connected,
// connections.declinedTLSLogged. Statistics that only grow: Conn.flushed, Conn.published, connections.declinedTLS.
// Measurements: window.since, window.sent, window.finished, window.fastAt.
// Used only during a stop: connections.holders. Emptied in every step: connections.samplers,
// Conn.skipped. Positions: watch.cursors, watch.first.

// Miscounted checks the running totals and timers of the connections and operations against
// a recount. It describes the first mismatch, or returns "" if there is none. Call it between
// steps.
func (c *Clients) Miscounted() string {
	unanswered := int64(0)
	for d := range c.Deadlines.All {
		switch x := d.What.(type) {
		case *operation: // an operation has a timeout until it is answered
			unanswered += x.size
		case *Conn:
			if x.dead || c.Conns[x.id] != x {
				return fmt.Sprintf("the closed connection %d still has a timer", x.id)
			}
		}
	}
	if unanswered != c.Unanswered {
		return fmt.Sprintf("the unanswered publishes take %d bytes, but the counter says %d", unanswered, c.Unanswered)
	}
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		switch cn := c.Conns[id]; {
		case cn.dead && (cn.Channel != nil || cn.InFlight != 0):
			return fmt.Sprintf("the closed connection %d is still subscribed or has messages in flight", id)
		case !cn.dead && len(cn.toShare) > 0, len(cn.sharing) > 0 && cn.Unsent == 0:
			return fmt.Sprintf("connection %d refers to a shared message that is not in its output", id)
		case !cn.dead && !cn.timer.IsSet():
			return fmt.Sprintf("connection %d has no timer, so it would never time out", id)
		case !cn.dead && cn.Framed != 0 && cn.published == 0: // messages wait in the session while an earlier publish has no response
			return fmt.Sprintf("connection %d counts %d bytes of output that it does not have", id, cn.Framed)
		}
	}
	if wrong := c.miscountedWindows(); wrong != "" {
		return wrong
	}
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		waiting := c.Works[name].waiting
		for _, channel := range slices.Sorted(maps.Keys(waiting)) {
			if slices.ContainsFunc(waiting[channel], func(op *operation) bool { return !op.timer.IsSet() }) {
				return "a request for topic " + name + " was answered but is still waiting"
			}
		}
	}
	return ""
}

func (c *connections) miscountedWindows() string {
	booked, grown := int64(0), 0
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		w := c.Conns[id].window
		if w.extra > w.booked || w.withheld > 0 && c.Conns[id].Unsent == 0 {
			return fmt.Sprintf("the window of connection %d has grown by %d bytes, of which %d are booked and %d withheld", id, w.extra, w.booked, w.withheld)
		}
		if w.booked > 0 {
			booked += w.booked
			grown++
		}
	}
	if all := &c.windows; booked != all.booked || grown != len(all.grown) {
		return fmt.Sprintf("%d windows have grown by %d bytes, but the counters say %d and %d", grown, booked, len(all.grown), all.booked)
	}
	return ""
}

// Leftover describes something that is still held for a client, or returns "". It must
// return "" soon after the cluster has no clients and no topics.
func (c *Clients) Leftover() string {
	switch {
	case len(c.watches) > 0:
		return "a watch of topic " + c.watches[0].topic
	case len(c.Conns)+len(c.touched)+len(c.resumed) > 0:
		return fmt.Sprintf("%d connections are registered, and %d are waiting to be served", len(c.Conns), len(c.touched)+len(c.resumed))
	case len(c.attended) > 0:
		return fmt.Sprintf("%d connections count as having held or withdrawn publishes", len(c.attended))
	case len(c.early)+len(c.ending) > 0:
		return fmt.Sprintf("%d requests are waiting for the recovery, and deletions for %d partitions", len(c.early), len(c.ending))
	case len(c.Works) > 0:
		name := slices.Sorted(maps.Keys(c.Works))[0]
		w := c.Works[name]
		return fmt.Sprintf("topic %s has %d lists of waiting requests, and these entries count as pending: creation %t, %d for channels, %d for partitions",
			name, len(w.waiting), w.creating, len(w.channels), len(w.opens))
	case len(c.web.pullers)+len(c.web.pulls)+len(c.web.ended)+len(c.web.forwarded) > 0:
		return fmt.Sprintf("%d subscriptions serve %d HTTP pulls, and %d forwarded answers are pending", len(c.web.pullers), len(c.web.pulls), len(c.web.forwarded))
	case len(c.bodies) > 0:
		return fmt.Sprintf("%d messages count as shared by connections", len(c.bodies))
	case len(c.settling) > 0:
		return fmt.Sprintf("%d topics count as growing", len(c.settling))
	case len(c.creations)+len(c.catchUp.topics) > 0:
		return fmt.Sprintf("%d topics wait for the check of their creation, and %d for current metadata", len(c.creations), len(c.catchUp.topics))
	case len(c.backups) > 0:
		return fmt.Sprintf("%d backups count as running", len(c.backups))
	case c.Unanswered != 0:
		return fmt.Sprintf("%d bytes of publishes count as unanswered", c.Unanswered)
	}
	return ""
}

// Buffered returns the number of input bytes of all connections that are not parsed yet.
func (c *connections) Buffered() (n int64) {
	//det:orderfree the loop only adds
	for _, cn := range c.Conns {
		n += int64(cn.session.Buffered())
	}
	return n
}

// Objects returns an upper estimate of the number of connections, unanswered publishes and
// waiting requests. A request can outlive its connection.
func (c *Clients) Objects() int64 {
	n := len(c.Conns) + len(c.web.pullers) + len(c.web.pulls) + len(c.web.forwarded)
	//det:orderfree the loop only adds
	for _, w := range c.Works {
		//det:orderfree the loop only adds
		for _, list := range w.waiting {
			n += len(list)
		}
	}
	return int64(n) + c.Unanswered/publishOverhead
}

// UnsentBytes returns the number of output bytes that the network has yet to accept from a
// connection. Only the driver can recount them.
func (c *connections) UnsentBytes(id step.ConnID) int64 {
	if cn := c.Conns[id]; cn != nil {
		return cn.Unsent
	}
	return 0
}
