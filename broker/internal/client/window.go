package client

import (
	"cmp"
	"slices"

	"pestle/broker/step"
)

// A connection's window limits its output, including the messages that are being read for it. A small window
// makes the node read a backlog a few messages at a time, and a large one lets a stuck client hold much memory.
// The window therefore grows only while the client reads and finishes messages quickly. All growth comes from
// one budget for the node, and returns there once the output has shrunk.

const (
	// The following two are multiples of outputWindow.
	maxWindows    = 16  // The largest window.
	budgetWindows = 256 // The growth of all windows together.

	// A window doubles if its connection sends twice its size within windowPeriod, and otherwise halves.
	windowPeriod = 100 * step.Millisecond
)

// window is the growth of one connection's window. Sizes are in bytes, and times are monotonic.
type window struct {
	extra  int64 // Size beyond outputWindow.
	booked int64 // Part of the node's budget that the connection holds: extra, or more while its output is larger.
	// withheld is output that was sent, but still counts. A grown window reopens in large steps, so that one
	// read from the journal serves many messages.
	withheld int64

	since    int64 // Start of the current period.
	sent     int64 // Output that the network has accepted in that period.
	finished int64 // The connection's count of finished messages when it was last fast.
	fastAt   int64 // Time at which it was last fast.
}

// windows is the node's account of the grown windows.
type windows struct {
	grown  []*Conn // The connections that hold a part of the budget.
	booked int64   // Sum of window.booked.
	review step.Deadline
}

// baseWindow returns outputWindow, or its replacement in a simulation.
func (c *connections) baseWindow() int64 {
	return int64(cmp.Or(c.Config.Thresholds.OutputWindow, outputWindow))
}

// ExtraWindow returns by how many bytes the connection's window has grown.
func (cn *Conn) ExtraWindow() int64 { return cn.window.extra }

// room returns how many more bytes of output the connection's window allows.
func (cn *Conn) room() int64 {
	return cn.core.baseWindow() + cn.window.extra - cn.window.withheld - cn.Unsent
}

// adjustWindow is called after the network has accepted some bytes from a connection.
func (c *connections) adjustWindow(now step.Time, cn *Conn, bytes int64) {
	w := &cn.window
	w.withheld += bytes
	if cn.Unsent == 0 || w.withheld >= w.extra/2 {
		w.withheld = 0
	}
	if now.Mono > w.since+windowPeriod {
		w.since, w.sent = now.Mono, 0
	}
	w.sent += bytes
	// The socket's buffer accepts megabytes for a client that reads nothing, so only a finish shows that it reads.
	if w.sent >= 2*(c.baseWindow()+w.extra) && cn.Finished > w.finished {
		w.since, w.sent, w.finished, w.fastAt = now.Mono, 0, cn.Finished, now.Mono
		c.doubleWindow(now, cn)
	}
}

// doubleWindow doubles a connection's window, unless it is the largest or the budget lacks the room.
func (c *connections) doubleWindow(now step.Time, cn *Conn) {
	w, all, base := &cn.window, &c.windows, c.baseWindow()
	extra := min(base+2*w.extra, (maxWindows-1)*base)
	more := max(0, extra-w.booked)
	if all.booked+more > budgetWindows*base {
		return
	}
	if w.booked == 0 {
		all.grown = append(all.grown, cn)
	}
	w.extra = extra
	c.book(cn, w.booked+more)
	if !all.review.IsSet() {
		c.Deadlines.Set(&all.review, now.Mono+windowPeriod, windowTimer{c})
	}
}

// book sets the part of the budget that a connection holds.
func (c *connections) book(cn *Conn, bytes int64) {
	c.windows.booked += bytes - cn.window.booked
	cn.window.booked = bytes
}

// releaseWindow returns a closed connection's part of the budget.
func (c *connections) releaseWindow(cn *Conn) {
	if cn.window.booked > 0 {
		c.book(cn, 0)
		c.dropShrunkWindows()
	}
}

func (c *connections) dropShrunkWindows() {
	c.Work.Add(len(c.windows.grown))
	c.windows.grown = slices.DeleteFunc(c.windows.grown, func(cn *Conn) bool { return cn.window.booked == 0 })
}

// windowTimer fires periodically while any connection holds a part of the budget.
type windowTimer struct{ c *connections }

// Expire halves the windows of the connections that are no longer fast.
func (t windowTimer) Expire(now step.Time, _ *step.Effects) {
	c, base := t.c, t.c.baseWindow()
	for _, cn := range c.windows.grown {
		w := &cn.window
		if now.Mono > w.fastAt+windowPeriod {
			w.extra = max(0, (w.extra-base)/2)
		}
		beyondBase := cn.Unsent + cn.Framed + cn.Queued() - base
		c.book(cn, max(w.extra, min(w.booked, beyondBase)))
	}
	c.dropShrunkWindows()
	if len(c.windows.grown) > 0 {
		c.Deadlines.Set(&c.windows.review, now.Mono+windowPeriod, t)
	}
}
