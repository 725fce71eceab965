package relay

import (
	"bytes"

	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Every node has every committed message in its own journal, so a backlog need not cross the link. From
// feature level 5 on, a leader that would have to read a message from its disk sends a reference: the
// message's record without the stored bytes. The home then reads its own copy. The tap's later records wait
// behind that read, and all of them count as still on their way.
//
// If the home lacks the message, cannot read it in time or has no memory to spare, it revokes the tap's
// credit. The leader takes the messages back, and sends whole ones for a while. So a slow, damaged or lagging
// home costs its consumers only a short pause, and only a leader decides that a message is lost or expired.

const (
	// localReadLimit is the longest time that a record waits at the home.
	localReadLimit = 200 * step.Millisecond
	// pulledReadLimit replaces it for pulls. The shortest pull would otherwise end before the home gives
	// up, and so would every later one.
	pulledReadLimit = minPullWait / 2
	// localReadRest is how long a tap declines references after one has failed.
	localReadRest = 2000 * step.Millisecond
	// localReadWindows limits the bytes of all waiting messages of a node, as a multiple of clientWindow.
	localReadWindows = 64
)

// localReads holds a tap's records from its oldest unresolved reference on.
type localReads struct {
	waiting   []*waitingRecord
	started   int // number of records at the start of waiting that are complete or being read
	timer     step.Deadline
	restUntil int64 // monotonic time until which the tap declines references
}

// waitingRecord is a leader's record that the home has not handled yet.
type waitingRecord struct {
	record
	since      int64 // monotonic time of its arrival
	booked     int64 // its part of Relay.waitingBytes
	isReading  bool  // a read of its message or of its index page is outstanding
	pageLoaded bool  // its index page has been read once
	isGone     bool  // it has left the tap's queue
}

func (r *record) isReference() bool { return r.verb == verbMessage && len(r.stored) == 0 }

// isRevoked reports whether a record is a message that the leader takes back.
func (t *tap) isRevoked(x *record) bool { return x.verb == verbMessage && x.round != t.round }

// readDeadline returns the monotonic time until which a tap's first record may wait.
func (t *tap) readDeadline() int64 {
	if t.sub.pulled {
		return t.local.waiting[0].since + pulledReadLimit
	}
	return t.local.waiting[0].since + localReadLimit
}

// offerLocalReads tells a tap's leader whether it may send references, if that has changed.
func (r *Relay) offerLocalReads(t *tap) {
	takes := r.Meta.Level >= state.Level5 && t.group.lead != r.Config.Node && r.Now.Mono >= t.local.restUntil
	if takes != t.takesReferences {
		t.takesReferences = takes
		t.group.stream.write(&record{verb: verbReferences, tap: t.id, flag: takes})
	}
}

// receiveInOrder handles a leader's record for a tap, as soon as it and the earlier ones are complete.
func (r *Relay) receiveInOrder(now step.Time, t *tap, x *record, fx *step.Effects) {
	q := &t.local
	if t.isRevoked(x) {
		return
	}
	if len(q.waiting) == 0 && !x.isReference() {
		r.handleAsHome(now, t, x)
		return
	}
	w := &waitingRecord{record: *x, since: now.Mono}
	if !r.hasRoomFor(len(x.stored)) {
		r.declineReferences(t)
		return
	}
	r.book(w, len(x.stored))
	w.stored = bytes.Clone(x.stored)
	q.waiting = append(q.waiting, w)
	if !q.timer.IsSet() {
		r.Deadlines.Set(&q.timer, t.readDeadline(), localReadTimer{r, t})
	}
	r.resolveReferences(t, fx)
}

func (r *Relay) hasRoomFor(size int) bool {
	return r.waitingBytes+int64(size) <= localReadWindows*r.clientBytes()
}

// book sets the bytes for which a record counts.
func (r *Relay) book(w *waitingRecord, size int) {
	r.waitingBytes += int64(size) - w.booked
	w.booked = int64(size)
}

// resolveReferences starts the reads that a tap's records need, and handles the complete records.
func (r *Relay) resolveReferences(t *tap, fx *step.Effects) {
	for q := &t.local; q.started < len(q.waiting); q.started++ {
		w := q.waiting[q.started]
		if !w.isReference() || t.isRevoked(&w.record) {
			continue
		}
		if w.isReading {
			break
		}
		m, isStored := t.ch.Partition().Messages.At(w.claim.Offset)
		if isStored && m.Unread != nil && !w.pageLoaded {
			r.loadPage(t, w, m.Unread, fx)
			break
		}
		isReadable := isStored && m.Unread == nil && !m.Corrupt && !m.IsPlaceholder() && m.Sum == w.sum
		if !isReadable || !r.hasRoomFor(int(m.Size)) {
			r.declineReferences(t)
			return
		}
		r.readMessage(t, w, m, fx)
	}
	r.handleComplete(t)
}

func (r *Relay) loadPage(t *tap, w *waitingRecord, page *index.Page, fx *step.Effects) {
	w.isReading = true
	r.writer.LoadPage(page, fx, func(fx *step.Effects) {
		w.isReading, w.pageLoaded = false, true
		r.resolveReferences(t, fx)
	})
}

// readMessage completes a reference with this node's copy of the message.
func (r *Relay) readMessage(t *tap, w *waitingRecord, m index.Message, fx *step.Effects) {
	r.Config.Guards.Add(guard.ReferenceResolved)
	r.book(w, int(m.Size))
	if m.Body != nil {
		w.stored = m.Body
		return
	}
	w.isReading = true
	r.writer.ReadBody(m, fx, func(body []byte) {
		w.isReading, w.stored = false, body
		switch {
		case w.isGone:
			r.book(w, 0)
		case body == nil && !t.isRevoked(&w.record):
			r.declineReferences(t)
		default:
			r.handleComplete(t)
		}
		if !w.isGone {
			w.stored = bytes.Clone(body) // the read's buffer is reused
		}
	})
}

// handleComplete handles a tap's records up to the first unresolved reference.
func (r *Relay) handleComplete(t *tap) {
	for q := &t.local; len(q.waiting) > 0; {
		w := q.waiting[0]
		switch {
		case t.isRevoked(&w.record):
			r.removeFirst(q)
		case w.isReference():
			return
		case w.verb == verbMessage && t.needsLeader(&w.record):
			r.declineReferences(t)
		default:
			r.removeFirst(q)
			r.handleAsHome(r.Now, t, &w.record)
		}
	}
}

// needsLeader reports whether the leader must decide again about a message that has waited: the channel has
// changed meanwhile, or the message has a time to live, which the leader may not have seen.
func (t *tap) needsLeader(x *record) bool {
	ch := t.ch.State
	isWanted := !ch.Paused && ch.Epoch == x.claim.Epoch && ch.Unfinished(x.claim.Offset)
	return !isWanted || state.TimeToLive(x.stored, x.sum) != 0
}

// removeFirst removes the first waiting record. It counts until its read has ended.
func (r *Relay) removeFirst(q *localReads) {
	r.Work++
	w := q.waiting[0]
	q.waiting[0], q.waiting, q.started = nil, q.waiting[1:], max(0, q.started-1)
	w.isGone = true
	if !w.isReading {
		r.book(w, 0)
	}
	if len(q.waiting) == 0 {
		q.waiting = nil
		r.Deadlines.Cancel(&q.timer)
	}
}

// declineReferences gives a tap's waiting messages back, and asks the leader for whole ones.
func (r *Relay) declineReferences(t *tap) {
	r.Config.Guards.Add(guard.ReferenceDeclined)
	t.local.restUntil = r.Now.Mono + localReadRest
	r.revokeNow(t)
	r.handleComplete(t)
}

// dropWaiting forgets a tap's waiting records, when its leader no longer serves it.
func (r *Relay) dropWaiting(t *tap) {
	for len(t.local.waiting) > 0 {
		r.removeFirst(&t.local)
	}
}

// localReadTimer fires when a tap's first record may have waited too long.
type localReadTimer struct {
	r *Relay
	t *tap
}

func (x localReadTimer) Expire(now step.Time, fx *step.Effects) {
	r, q := x.r, &x.t.local
	r.resolveReferences(x.t, fx) // a revocation may have ended the wait
	switch {
	case len(q.waiting) == 0:
	case now.Mono >= x.t.readDeadline():
		r.declineReferences(x.t)
	default:
		r.Deadlines.Set(&q.timer, x.t.readDeadline(), x)
	}
}
