package server

import (
	"log/slog"
	"sync/atomic"
	"time"

	"pestle/broker/core"
	"pestle/broker/internal/peer"
	"pestle/broker/internal/poll"
	"pestle/broker/internal/queue"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

const (
	// maxUnsynced limits, in bytes, both the input that the core collects for the next sync
	// and the writes queued for the disk. Above it, readers are paused. The exact value is
	// not critical: it must keep a disk busy (a few megabytes) and fit in memory.
	maxUnsynced = 64 << 20

	// maxInlineWrites is the largest number of connections that the event loop writes to
	// after one batch. That is cheaper than waking their writer goroutines, but it delays the
	// next batch by about 10 µs for each connection.
	maxInlineWrites = 256

	// maxUnanswered limits the bytes of unanswered publishes that the core holds, for
	// example while there is no leader. Above it, clients are paused.
	maxUnanswered = 64 << 20

	// maxReusedWrite is the size, in bytes, of the largest disk write buffer that is kept
	// for reuse.
	maxReusedWrite = 1 << 20

	// maxTurnInput is roughly how many bytes of input the core processes before its output
	// is flushed. Large messages are slow to process, and other nodes would suspect this
	// one if its heartbeats waited for them all.
	maxTurnInput = 1 << 20

	// never is a duration so long that a timer set to it does not fire.
	never = time.Duration(1<<63 - 1)
)

// message is an entry in the event loop's queue: an event for the broker's state machine, a
// disk result, or both.
type message struct {
	event   step.Event  // Kind is 0 if the message carries no event
	conn    *conn       // client connection that the event came from, if any
	arrived time.Time   // for client input: when the data was read from the socket
	polled  bool        // for client input: the loop has read it itself, so no reader waits for it
	frame   *peer.Frame // for input from a peer: the received frame
	answer  chan<- step.Reply

	call func(*core.Core, step.Time, *step.Effects) // runs on the event loop; must not block

	written []byte // buffer of a completed disk write
	shared  bool   // written must not be reused
	buffer  []byte // of completed reads, free after this event
	fault   error  // fatal disk error
}

// inputSize returns the number of bytes in m that the core may have to write to the
// journal.
func (m *message) inputSize() (size int) {
	switch m.event.Kind {
	case step.EvData, step.EvTold:
		size = len(m.event.Data)
	case step.EvRequest:
		for _, body := range m.event.Request.Bodies {
			size += len(body)
		}
		for i := range m.event.Request.Batch {
			size += len(m.event.Request.Batch[i].Bodies[0])
		}
	}
	return size
}

// ExitError reports a failure that the broker cannot continue after, such as a failed sync.
// The process must exit.
type ExitError struct{ Reason string }

func (e *ExitError) Error() string { return e.Reason }

// loop is the event loop. It feeds events to the broker's state machine (the core) and
// performs the I/O that the core requests. Only the goroutine that currently runs serve may
// access its fields.
type loop struct {
	core     *core.Core
	clock    Clock
	log      *slog.Logger
	mail     *queue.Queue[message]
	poller   *poll.Poller // nil if the reader goroutines read all input
	disk     *datadir.Disk
	standby  standby
	watchdog *watchdog
	steps    atomic.Uint64 // incremented before and after each turn, for the watchdog
	peers    *peer.Transport
	ready    chan struct{} // closed once the core is ready to serve clients

	registration *registration
	access       *clusterAccess

	segments   *segmentTimes
	batchStart time.Time // start of the current batch; latency of its output is measured from here

	fx      step.Effects
	conns   map[step.ConnID]*conn
	toFlush []*conn // connections that have output from this batch
	eager   bool    // the loop wrote to a socket itself, and must report that to the state machine without waiting
	replies map[step.RequestID]chan<- step.Reply

	stopping bool // a graceful stop was requested; new connections are closed

	changes  changes
	syncing  bool     // a journal sync is in progress
	creating int      // number of journal files that are being created or recycled
	unsynced int      // bytes of input since the last journal sync started
	queued   int      // bytes queued for the disk and not yet written
	held     []reader // readers paused until the disk catches up

	flooded bool     // unanswered publishes exceed maxUnanswered
	waiting []reader // clients paused while flooded is true
}

// reader is a source of input that waits until the loop has processed that input: a client
// connection or a peer's frame. Release lets it continue.
type reader interface{ Release() }

// run processes events until the broker stops. It returns nil after a graceful stop, and an
// *ExitError after a fatal error such as a failed disk write.
func (l *loop) run() error {
	defer l.poller.Close()
	defer l.disk.PaceCreation(false)
	over := make(chan error, 1)
	l.standby.takeOver = func() { l.serve(over) }
	l.standby.schedule = func(check func()) { time.AfterFunc(standbyEvery, check) }
	ended := make(chan struct{})
	defer close(ended)
	go l.watchdog.run(&l.steps, ended)
	go l.serve(over)
	return <-over
}

// serve is the event loop's goroutine. It either sends the result of run to over, or is
// replaced by another goroutine while it waits for the disk.
func (l *loop) serve(over chan<- error) {
	timer := time.NewTimer(never)
	defer timer.Stop()
	var batch []message
	for {
		for rest := batch; ; {
			n := turnLength(rest)
			if done, err := l.turn(rest[:n]); done || err != nil {
				over <- err
				return
			}
			if rest = rest[n:]; len(rest) == 0 {
				break
			}
			l.changes.handOver(l.disk)
		}
		if !l.startChanges() {
			return
		}
		batch = l.nextBatch(timer, batch)
	}
}

// turnLength returns how many messages from the start of batch are processed before the
// output is flushed: about maxTurnInput bytes' worth.
func turnLength(batch []message) (n int) {
	for size := 0; n < len(batch) && size < maxTurnInput; n++ {
		size += batch[n].inputSize()
	}
	return n
}

// turn feeds a batch of events to the broker's state machine and performs the I/O that it
// requests. The first result reports whether the broker has stopped.
func (l *loop) turn(batch []message) (done bool, err error) {
	l.steps.Add(1)
	defer l.steps.Add(1)
	now := l.clock.Now()
	l.batchStart = time.Now()
	for i := range batch {
		if err := l.handleMessage(now, &batch[i]); err != nil {
			return false, err
		}
	}
	if due, ok := l.core.NextDeadline(); ok && due <= now.Mono {
		l.core.Take(now, step.Event{Kind: step.EvTimer}, &l.fx)
	}
	l.core.Settle(now, &l.fx)
	l.access.observe(l.core)
	if done, err = l.applyEffects(now); done || err != nil {
		return done, err
	}
	l.disk.PaceCreation(l.creating > 0 && l.core.NextFileCanWait())
	l.flooded = l.core.Unanswered() > maxUnanswered
	l.resumeReaders()
	l.registration.observe(l.core)
	return false, nil
}

// nextBatch waits for new messages, for input on the polled sockets, or for the core's next
// deadline. The batch may be empty.
func (l *loop) nextBatch(timer *time.Timer, spare []message) (batch []message) {
	wait := l.untilDeadline()
	if l.eager {
		l.eager, wait = false, 0
	}
	if l.poller != nil {
		l.poller.Wait(wait, l.mail.Empty)
	} else if wait > 0 {
		timer.Reset(wait)
		select {
		case <-l.mail.Wake:
		case <-timer.C:
		}
	}
	return l.mail.Take(spare)
}

// untilDeadline returns the time until the core's next deadline.
func (l *loop) untilDeadline() time.Duration {
	due, ok := l.core.NextDeadline()
	if !ok {
		return never
	}
	return max(0, time.Duration(due-l.clock.Now().Mono))
}

func (l *loop) handleMessage(now step.Time, m *message) error {
	if m.fault != nil {
		return &ExitError{Reason: m.fault.Error()}
	}
	if m.call != nil {
		m.call(l.core, now, &l.fx)
	}
	if m.written != nil || m.event.Kind == step.EvSynced {
		l.changes.finished(m.event)
	}
	l.queued -= len(m.written)
	if n := cap(m.written); n > cap(l.fx.Spare) && n <= maxReusedWrite && !m.shared {
		l.fx.Spare = m.written
	}
	if m.buffer != nil {
		defer l.disk.Release(m.buffer)
	}
	l.unsynced += m.inputSize()
	switch m.event.Kind {
	case 0:
		return nil
	case step.EvOpened:
		if l.stopping { // accepted just before the listener was closed
			m.conn.sock.Close()
			return nil
		}
		l.conns[m.event.Conn] = m.conn
	case step.EvStop:
		l.stopping = true
	case step.EvData:
		if m.polled {
			defer l.recallIfNeeded(m.conn)
		} else {
			defer l.releaseOrPause(m.conn)
		}
	case step.EvTold:
		defer l.releaseOrPause(m.frame)
		defer m.frame.Recycle()
	case step.EvSynced:
		l.syncing = false
	case step.EvCreated:
		l.creating--
	case step.EvRequest:
		l.replies[m.event.Request.ID] = m.answer
	}
	if m.conn != nil && !l.shouldForward(m) {
		return nil
	}
	l.core.Take(now, m.event, &l.fx)
	if m.event.Kind == step.EvData {
		m.conn.setUnparsed(l.core.Unparsed(m.event.Conn))
		l.flooded = l.core.Unanswered() > maxUnanswered
		datadir.Took(l.segments.decode, m.arrived)
	}
	return nil
}

// shouldForward reports whether a connection's event should be passed to the core. The core
// gets no events after EvClosed, and no input after FxClose.
func (l *loop) shouldForward(m *message) bool {
	c := l.conns[m.conn.id]
	if m.event.Kind == step.EvClosed {
		delete(l.conns, m.conn.id)
	}
	return c != nil && (!c.closing || m.event.Kind != step.EvData)
}

// releaseOrPause lets r continue reading unless backpressure applies. A disk backlog pauses
// all readers. Too many unanswered publishes pause only clients, because messages from
// peers are needed to answer those publishes.
func (l *loop) releaseOrPause(r reader) {
	_, client := r.(*conn)
	switch {
	case l.diskBacklogged():
		l.held = append(l.held, r)
	case l.flooded && client:
		l.waiting = append(l.waiting, r)
	default:
		r.Release()
	}
}

// recallIfNeeded returns a polled connection to its reader goroutine if backpressure applies,
// or if its incomplete command needs memory from the budget. Only that goroutine can wait.
func (l *loop) recallIfNeeded(c *conn) {
	if l.diskBacklogged() || l.flooded || c.held.Load() > smallInput {
		poll.Recall(c.sock)
	}
}

// diskBacklogged reports whether more than maxUnsynced bytes are waiting for the disk.
// Input accumulates in the core while a sync is running or the next journal file is being
// created.
func (l *loop) diskBacklogged() bool {
	return (l.syncing || l.creating > 0) && l.unsynced > maxUnsynced || l.queued > maxUnsynced
}

// resumeReaders releases the paused readers whose backpressure has ended.
func (l *loop) resumeReaders() {
	if !l.diskBacklogged() {
		l.held = releaseAll(l.held)
	}
	if !l.flooded {
		l.waiting = releaseAll(l.waiting)
	}
}

func releaseAll(list []reader) []reader {
	for _, r := range list {
		r.Release()
	}
	clear(list)
	return list[:0]
}

// applyEffects performs the I/O that the broker's state machine has requested. The first
// result reports whether the broker has stopped.
func (l *loop) applyEffects(now step.Time) (done bool, err error) {
	for i := range l.fx.List {
		e := &l.fx.List[i]
		switch e.Kind {
		case step.FxSend:
			l.send(e)
		case step.FxUpgrade:
			if c := l.conns[e.Conn]; c != nil {
				c.beginUpgrade(e.Upgrade, e.Data, l.batchStart)
			}
		case step.FxClose:
			l.close(e.Conn)
		case step.FxSync:
			l.syncing, l.unsynced = true, 0
			l.changes.add(e)
		case step.FxWrite:
			l.queued += len(e.Data)
			l.changes.add(e)
		case step.FxCreate, step.FxRecycle:
			l.creating++
			l.disk.Making.Put(*e)
		case step.FxRemove:
			l.disk.Making.Put(*e)
		case step.FxRead:
			l.disk.Reads.Put(*e)
		case step.FxTell:
			l.peers.Tell(e.Node, e.Text, e.Data, e.Others...)
		case step.FxAuthenticate, step.FxDenied:
			l.accessEffect(e)
		case step.FxReply:
			l.reply(e.Request, *e.Reply)
		case step.FxLog:
			l.writeLog(e.Level, e.Text, e.Attrs...)
		case step.FxExit:
			return false, &ExitError{Reason: e.Text}
		case step.FxStopped:
			done = true
		}
	}
	l.segments.observeSpans(l.fx.Spans) // record latencies first: an acknowledged client may scrape them
	clear(l.fx.List)                    // let the message bodies be garbage collected
	l.fx.Reset()
	if done || !l.changes.suitsLoop(l.disk) {
		l.changes.handOver(l.disk) // the disk works while the loop writes to the sockets
	}
	l.flush(now) // write to clients first, because they are waiting for responses
	l.peers.Flush(l.mail.Empty())
	clear(l.toFlush)
	l.toFlush = l.toFlush[:0]
	l.noteReady()
	return done, nil
}

// flush sends this batch's output to the clients. The event loop writes to the first
// connections itself, and leaves the others to their writer goroutines.
func (l *loop) flush(now step.Time) {
	for i, c := range l.toFlush {
		if i >= maxInlineWrites {
			c.flush()
		} else if n := c.writeNow(); n > 0 {
			l.core.Take(now, step.Event{Kind: step.EvSent, Conn: c.id, N: n}, &l.fx)
			l.eager = true
		}
	}
}

func (l *loop) send(e *step.Effect) {
	if c := l.conns[e.Conn]; c != nil {
		c.send(e.Data, e.Shared, l.batchStart)
		if n := len(l.toFlush); n == 0 || l.toFlush[n-1] != c {
			l.toFlush = append(l.toFlush, c)
		}
	}
}

func (l *loop) close(id step.ConnID) {
	if c := l.conns[id]; c != nil && !c.closing {
		c.closing = true
		c.finish()
	}
}

func (l *loop) reply(id step.RequestID, r step.Reply) {
	if answer := l.replies[id]; answer != nil {
		answer <- r // never blocks: the channel has room for one reply
		delete(l.replies, id)
	}
}

func (l *loop) noteReady() {
	select {
	case <-l.ready:
	default:
		if l.core.Ready() {
			close(l.ready)
		}
	}
}

func (l *loop) writeLog(level step.Level, text string, attrs ...step.Attr) {
	args := make([]any, len(attrs))
	for i, a := range attrs {
		args[i] = slog.Any(a.Key, a.Value)
	}
	switch level {
	case step.Warn:
		l.log.Warn(text, args...)
	case step.Error:
		l.log.Error(text, args...)
	default:
		l.log.Info(text, args...)
	}
}

// diskCallback returns a callback that puts disk results into the event loop's queue as one
// batch.
func diskCallback(mail *queue.Queue[message]) func(...datadir.Done) {
	return func(list ...datadir.Done) {
		news := make([]message, len(list))
		for i, x := range list {
			news[i] = message{event: x.Event, written: x.Written, shared: x.Shared, buffer: x.Buffer, fault: x.Fault}
		}
		mail.Put(news...)
	}
}
