package server

import (
	"log/slog"
	"time"

	"pestle/broker/core"
	"pestle/broker/server/datadir"
	"pestle/broker/server/peer"
	"pestle/broker/server/queue"
	"pestle/broker/step"
)

const (
	// maxUnsynced bounds the input in bytes that the core may gather for the
	// next sync, and the writes queued for the disk. Beyond it readers wait
	// for the disk. It only has to be more than a disk needs to be kept
	// busy (megabytes) and less than memory bears.
	maxUnsynced = 64 << 20

	// fewWrites is how many connections' output the loop writes itself when it
	// has nothing else to do, which takes less than to wake their writers. Else
	// the writers are faster, side by side.
	fewWrites = 4

	// maxUnanswered bounds the publishes in bytes that the core may hold, for want of a leader,
	// say. Beyond it clients wait.
	maxUnanswered = 64 << 20

	// writesKept is how much memory of a write is kept for the next one, in bytes.
	writesKept = 1 << 20

	// maxTogether is how many bytes of input the core gets, about, before what it
	// says to it leaves. Large messages take it long, and other nodes must not take
	// it for dead meanwhile.
	maxTogether = 1 << 20

	// never is a timer that is not wanted.
	never = time.Duration(1<<63 - 1)
)

// message is one thing that happened.
type message struct {
	event   step.Event  // Kind 0: none
	conn    *conn       // whose event it is
	arrived time.Time   // of an EvData: when it was read
	frame   *peer.Frame // of an EvTold
	answer  chan<- step.Reply

	written []byte // see done …
	fault   error  // … of the disk
}

// input is how many bytes it brings that the core may have to write down.
func (m *message) input() (size int) {
	switch m.event.Kind {
	case step.EvData, step.EvTold:
		size = len(m.event.Data)
	case step.EvRequest:
		for _, body := range m.event.Request.Bodies {
			size += len(body)
		}
	}
	return size
}

// ExitError is the end of a broker that must not go on: a failed sync, say.
// The process must end with it.
type ExitError struct{ Reason string }

func (e *ExitError) Error() string { return e.Reason }

// loop steps the core with all that has arrived. All fields belong to the goroutine in run.
type loop struct {
	core  *core.Core
	clock Clock
	log   *slog.Logger
	mail  *queue.Queue[message]
	disk  *datadir.Disk
	peers *peer.Transport
	ready chan struct{} // closed when clients may be served

	segments *segmentTimes
	began    time.Time // of the batch: the core's now, and so when what it counts ends

	fx      step.Effects
	conns   map[step.ConnID]*conn
	touched []*conn // have output of this batch
	eager   bool    // the core was told what the loop has written itself, and is stepped at once
	asked   map[step.RequestID]chan<- step.Reply

	stopping bool // EvStop was seen: no new connections

	syncing  bool     // an FxSync is outstanding
	creating int      // so many FxCreate are
	fed      int      // bytes of input since the last FxSync was issued
	queued   int      // bytes of FxWrite not yet written
	held     []reader // wait for the disk

	flooded bool     // more than enough publishes wait for their answer …
	waiting []reader // … and these clients until it is less
}

// reader is who waits until the loop is done with input of his: a connection
// with its block, or a peer's frame.
type reader interface{ Release() }

// run returns nil after FxStopped and an *ExitError after FxExit or a failed
// write.
func (l *loop) run() error {
	timer := time.NewTimer(never)
	defer timer.Stop()
	var batch []message
	for {
		for rest := batch; ; {
			n := together(rest)
			if done, err := l.turn(rest[:n]); done || err != nil {
				return err
			}
			if rest = rest[n:]; len(rest) == 0 {
				break
			}
		}
		batch = l.next(timer, batch)
	}
}

// together is how many of the first messages are handled in one turn.
func together(batch []message) (n int) {
	for size := 0; n < len(batch) && size < maxTogether; n++ {
		size += batch[n].input()
	}
	return n
}

// turn steps the core with what happened, and does what it asks for; done reports
// a complete stop.
func (l *loop) turn(batch []message) (done bool, err error) {
	now := l.clock.Now()
	l.began = time.Now()
	for i := range batch {
		if err := l.take(now, &batch[i]); err != nil {
			return false, err
		}
	}
	if due, ok := l.core.NextDeadline(); ok && due <= now.Mono {
		l.core.Take(now, step.Event{Kind: step.EvTimer}, &l.fx)
	}
	l.core.Settle(now, &l.fx)
	if done, err = l.carryOut(now); done || err != nil {
		return done, err
	}
	l.flooded = l.core.Unanswered() > maxUnanswered
	l.release()
	return false, nil
}

// next waits for what happens next, or until the core wants to be stepped.
func (l *loop) next(timer *time.Timer, spare []message) (batch []message) {
	if l.eager {
		l.eager = false
		return l.mail.Take(spare)
	}
	if wait, wanted := l.untilDeadline(); wanted {
		timer.Reset(wait)
	} else {
		timer.Stop()
	}
	select {
	case <-l.mail.Wake:
		return l.mail.Take(spare)
	case <-timer.C:
		clear(spare)
		return spare[:0]
	}
}

// untilDeadline is how long the core can be left alone.
func (l *loop) untilDeadline() (time.Duration, bool) {
	due, ok := l.core.NextDeadline()
	if !ok {
		return 0, false
	}
	return max(0, time.Duration(due-l.clock.Now().Mono)), true
}

func (l *loop) take(now step.Time, m *message) error {
	if m.fault != nil {
		return &ExitError{Reason: m.fault.Error()}
	}
	l.queued -= len(m.written)
	if n := cap(m.written); n > cap(l.fx.Spare) && n <= writesKept {
		l.fx.Spare = m.written
	}
	l.fed += m.input()
	switch m.event.Kind {
	case 0:
		return nil
	case step.EvOpened:
		if l.stopping { // accepted just before the port was closed
			m.conn.sock.Close()
			return nil
		}
		l.conns[m.event.Conn] = m.conn
	case step.EvStop:
		l.stopping = true
	case step.EvData:
		defer l.consumed(m.conn)
	case step.EvTold:
		defer l.consumed(m.frame)
	case step.EvSynced:
		l.syncing = false
	case step.EvRead:
		defer l.disk.Release(m.event.Data)
	case step.EvCreated:
		l.creating--
	case step.EvRequest:
		l.asked[m.event.Request.ID] = m.answer
	}
	if m.conn != nil && !l.concerns(m) {
		return nil
	}
	l.core.Take(now, m.event, &l.fx)
	if m.event.Kind == step.EvData {
		m.conn.held, m.conn.announced = l.core.Unparsed(m.event.Conn)
		l.flooded = l.core.Unanswered() > maxUnanswered
		datadir.Took(l.segments.decode, m.arrived)
	}
	return nil
}

// concerns reports whether the core should hear of a connection's event: none
// follow an EvClosed, and no input follows an FxClose.
func (l *loop) concerns(m *message) bool {
	c := l.conns[m.conn.id]
	if m.event.Kind == step.EvClosed {
		delete(l.conns, m.conn.id)
	}
	return c != nil && (!c.closing || m.event.Kind != step.EvData)
}

// consumed lets a reader go on, unless the disk is behind, or clients publish faster than they
// can be answered. What other nodes say is listened to then: the answers depend on it.
func (l *loop) consumed(r reader) {
	_, client := r.(*conn)
	switch {
	case l.behind():
		l.held = append(l.held, r)
	case l.flooded && client:
		l.waiting = append(l.waiting, r)
	default:
		r.Release()
	}
}

// behind reports whether the disk has more than enough to do. Input waits in
// the core for the next sync while one runs, or while the file it is for is
// made.
func (l *loop) behind() bool {
	return (l.syncing || l.creating > 0) && l.fed > maxUnsynced || l.queued > maxUnsynced
}

// release lets the readers go on that have waited for long enough.
func (l *loop) release() {
	if !l.behind() {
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

// carryOut does what the core asked for; done reports a complete stop.
func (l *loop) carryOut(now step.Time) (done bool, err error) {
	for i := range l.fx.List {
		e := &l.fx.List[i]
		switch e.Kind {
		case step.FxSend:
			l.send(e.Conn, e.Data)
		case step.FxClose:
			l.close(e.Conn)
		case step.FxSync:
			l.syncing, l.fed = true, 0
			l.disk.Changes.Put(*e)
		case step.FxWrite:
			l.queued += len(e.Data)
			l.disk.Changes.Put(*e)
		case step.FxCreate, step.FxRecycle:
			l.creating++
			l.disk.Making.Put(*e)
		case step.FxRemove:
			l.disk.Making.Put(*e)
		case step.FxRead:
			l.disk.Reads.Put(*e)
		case step.FxTell:
			l.peers.Tell(e.Node, e.Text, e.Data)
		case step.FxReply:
			l.reply(e.Request, *e.Reply)
		case step.FxLog:
			l.tell(e.Level, e.Text)
		case step.FxExit:
			return false, &ExitError{Reason: e.Text}
		case step.FxStopped:
			done = true
		}
	}
	l.segments.spans(l.fx.Spans) // before who is answered may ask for them
	clear(l.fx.List)             // do not keep the bodies alive
	l.fx.Reset()
	idle := l.mail.Empty()
	l.flush(now, idle) // clients first: what is committed is no news that other nodes wait for
	l.peers.Flush(idle)
	clear(l.touched)
	l.touched = l.touched[:0]
	l.noteReady()
	return done, nil
}

// flush lets the output of this batch leave. Idle says that the loop has
// nothing else to do.
func (l *loop) flush(now step.Time, idle bool) {
	for _, c := range l.touched {
		if !idle || len(l.touched) > fewWrites {
			c.flush()
		} else if n := c.writeNow(); n > 0 {
			l.core.Take(now, step.Event{Kind: step.EvSent, Conn: c.id, N: n}, &l.fx)
			l.eager = true
		}
	}
}

func (l *loop) send(id step.ConnID, data []byte) {
	if c := l.conns[id]; c != nil {
		c.send(data, l.began)
		if n := len(l.touched); n == 0 || l.touched[n-1] != c {
			l.touched = append(l.touched, c)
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
	if answer := l.asked[id]; answer != nil {
		answer <- r // has room for the one reply
		delete(l.asked, id)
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

func (l *loop) tell(level step.Level, text string) {
	switch level {
	case step.Warn:
		l.log.Warn(text)
	case step.Error:
		l.log.Error(text)
	default:
		l.log.Info(text)
	}
}

// newsOf puts the news of the disk into the loop's mail, at once.
func newsOf(mail *queue.Queue[message]) func(...datadir.Done) {
	return func(list ...datadir.Done) {
		news := make([]message, len(list))
		for i, x := range list {
			news[i] = message{event: x.Event, written: x.Written, fault: x.Fault}
		}
		mail.Put(news...)
	}
}
