package server

import (
	"time"

	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

const (
	// maxInlineSync is the largest write, in bytes, that the event loop syncs itself. Larger
	// ones mean that the loop is busy, and gains more from working while the disk does.
	maxInlineSync = 32 << 10

	// fastSync is the longest recent sync time at which the event loop syncs the journal itself.
	// With a slower disk, a thread's wake-up is a negligible share of a sync, and deliveries
	// should not wait for the sync.
	fastSync = 2 * time.Millisecond
)

// changes holds the journal's writes and syncs that the core has requested and that nobody
// executes yet. Normally they go to the disk goroutine. If the disk is fast and the event loop
// has nothing else to do, the loop executes them itself, which saves two thread wake-ups.
type changes struct {
	list  []step.Effect
	bytes int // size of the writes in list

	running int  // effects that have been started, and whose results the loop has not handled yet
	held    bool // the running effects are not the disk goroutine's, so it must get no later ones yet
	failed  bool // a sync has failed; the loop must not write again
}

func (c *changes) add(e *step.Effect) {
	c.list = append(c.list, *e)
	c.bytes += len(e.Data)
}

// finished records the result of one write or sync.
func (c *changes) finished(result step.Event) {
	c.running--
	c.failed = c.failed || result.Failed
}

// take returns the waiting effects, which the caller must start.
func (c *changes) take() (list []step.Effect) {
	list, c.list, c.bytes = c.list, nil, 0
	c.running += len(list)
	return list
}

// handOver passes the waiting effects to the disk goroutine.
func (c *changes) handOver(disk *datadir.Disk) {
	if c.held = c.held && (c.running > 0 || c.failed); len(c.list) > 0 && !c.held {
		disk.Changes.Put(c.take()...)
	}
}

// suitsLoop reports whether the event loop should execute the waiting effects itself.
func (c *changes) suitsLoop(disk *datadir.Disk) bool {
	return len(c.list) > 0 && c.running == 0 && !c.failed && c.bytes <= maxInlineSync && disk.RecentSyncTime() <= fastSync
}

// startChanges starts the waiting writes and syncs, and may wait for them. It returns false if
// that took so long that another goroutine has become the event loop.
func (l *loop) startChanges() (stillLoop bool) {
	if !l.changes.suitsLoop(l.disk) || !l.mail.Empty() {
		l.changes.handOver(l.disk)
		return true
	}
	disk, list := l.disk, l.changes.take()
	l.changes.held = true
	return l.standby.cover(func() { disk.ExecuteChanges(list) })
}
