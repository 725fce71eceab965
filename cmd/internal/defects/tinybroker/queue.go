//go:build linux

package main

import (
	"slices"
	"sync"
	"time"
)

const (
	bigRecord   = 64 << 10 // bytes of a body beyond which skipsBigRecord takes it for damage
	longBacklog = 1000     // jobs in a tube from which capsBacklog drops new ones
)

// job is a message that has not been deleted.
type job struct {
	record
	holder   *session // nil if nobody has reserved the job
	expires  time.Time
	reserves int
	stranded bool // it is neither ready nor reserved
}

// queue has the jobs of all tubes. Its methods add each change to the journal, and the caller commits it.
type queue struct {
	sync.Mutex
	journal  *journal
	defect   defect
	now      func() time.Time
	jobs     map[uint64]*job
	tubes    map[string][]*job     // oldest first
	watchers map[string][]*session // oldest first; only for locksOutGhost
	lastID   uint64
	stalled  bool
}

func newQueue(j *journal, recovered []record, d defect) *queue {
	q := &queue{journal: j, defect: d, now: time.Now, jobs: map[uint64]*job{}, tubes: map[string][]*job{}, watchers: map[string][]*session{}}
	for _, r := range recovered {
		if d == skipsBigRecord && len(r.Body) > bigRecord {
			r = record{ID: r.ID, Deleted: true}
		}
		q.apply(r)
	}
	q.stalled = d == stallsAtRestart && len(recovered) > 0
	return q
}

func (q *queue) apply(r record) {
	q.lastID = max(q.lastID, r.ID)
	switch old := q.jobs[r.ID]; {
	case r.Tube != "" && old != nil: // a failed write was repeated
	case r.Tube != "":
		q.jobs[r.ID] = &job{record: r}
		q.tubes[r.Tube] = append(q.tubes[r.Tube], q.jobs[r.ID])
	case old == nil: // a power loss took the job before it was acknowledged
	case r.Deleted:
		delete(q.jobs, r.ID)
		q.tubes[old.Tube] = slices.DeleteFunc(q.tubes[old.Tube], func(j *job) bool { return j == old })
	default:
		old.Due, old.holder = r.Due, nil
	}
}

func (q *queue) change(r record) {
	q.apply(r)
	if q.defect == delaysInMemory && r.Due.After(q.now()) {
		r = record{ID: r.ID, Deleted: true} // which also keeps the ID from being used again
	}
	q.journal.add(r)
}

func (q *queue) put(tube string, body []byte, delay, lease time.Duration) uint64 {
	r := record{ID: q.lastID + 1, Tube: tube, Body: body, Lease: lease, Due: q.now().Add(delay)}
	if q.defect == capsBacklog && len(q.tubes[tube]) >= longBacklog {
		r = record{ID: r.ID, Deleted: true}
	}
	q.change(r)
	return q.lastID
}

// holderOf returns the session whose lease on a job is in force, or nil.
func (q *queue) holderOf(j *job) *session {
	if j.holder == nil {
		return nil
	}
	expired := !q.now().Before(j.expires) && q.defect != endlessLeases
	switch {
	case j.holder.closed && (q.defect == keepsAbandoned || q.defect == awaitsReturn):
	case j.holder.closed, expired:
		return nil
	}
	return j.holder
}

// reserve leases the oldest ready job of a tube to a session. It returns nil if there is none.
func (q *queue) reserve(tube string, s *session) *job {
	if q.stalled || q.isLockedOut(s) {
		return nil
	}
	now := q.now()
	for _, j := range q.tubes[tube] {
		if q.holderOf(j) == nil && !j.stranded && !now.Before(j.Due) {
			j.holder, j.expires = s, now.Add(j.Lease)
			j.reserves++
			return j
		}
	}
	return nil
}

// join handles a consumer that begins to watch a tube. The protocol has no names, so the defective broker
// takes it for the one that has gone.
func (q *queue) join(tube string, s *session) {
	if q.defect == locksOutGhost {
		q.watchers[tube] = append(q.watchers[tube], s)
	}
	if q.defect != awaitsReturn {
		return
	}
	for _, j := range q.tubes[tube] {
		if j.holder != nil && j.holder.closed {
			j.holder = nil
		}
	}
}

// shutDown saves the queue before the broker exits.
func (q *queue) shutDown() error {
	for _, j := range q.jobs {
		if q.defect == stopDropsHeld && q.holderOf(j) != nil {
			q.journal.add(record{ID: j.ID, Deleted: true})
		}
	}
	return q.journal.commit()
}
