package step

// Timed is the callback of a Deadline.
type Timed interface {
	// Expire is called once the deadline has passed. The deadline is already unset at that
	// point.
	Expire(now Time, fx *Effects)
}

// Deadline is a timer in monotonic time. It is stored as a field of the value whose
// callback it runs. The zero value is unset.
type Deadline struct {
	At    int64  // Monotonic time at which the deadline is due, in ns.
	seq   uint64 // Breaks ties: the deadline that was set first is due first.
	index int
	What  Timed

	length     int64     // The timeout in ns, if the deadline is in a FIFO queue of equal timeouts; otherwise 0.
	next, prev *Deadline // Adjacent deadlines in the queue of equal timeouts.
}

// Before reports whether d is due before o. Deadlines with equal times are ordered by when
// they were set.
func (d *Deadline) Before(o *Deadline) bool {
	return d.At < o.At || d.At == o.At && d.seq < o.seq
}

// Place returns the field in which the heap stores the deadline's position.
func (d *Deadline) Place() *int { return &d.index }

// IsSet reports whether the deadline is pending.
func (d *Deadline) IsSet() bool { return d.index != 0 || d.prev != nil }

// Deadlines holds all pending deadlines. Deadlines that were set with the same duration
// form a FIFO queue, and only the head of each queue is in the heap. Most deadlines are
// cancelled before they are due, and so cost almost nothing.
type Deadlines struct {
	heap Heap[*Deadline]
	last map[int64]*Deadline // Tail of each queue, keyed by the queue's duration in ns.
	seq  uint64
}

// After sets d to expire after the given duration in ns. The time now must never decrease
// between calls.
func (s *Deadlines) After(d *Deadline, now Time, length int64, what Timed) {
	s.Cancel(d)
	s.seq++
	d.At, d.seq, d.What, d.length = now.Mono+length, s.seq, what, length
	if s.last == nil {
		s.last = map[int64]*Deadline{}
	}
	if d.prev = s.last[length]; d.prev == nil {
		s.heap.Push(d)
	} else {
		d.prev.next = d
	}
	s.last[length] = d
}

// Set makes d due at the given monotonic time, replacing any earlier setting.
func (s *Deadlines) Set(d *Deadline, at int64, what Timed) {
	if d.IsSet() && d.At == at {
		return
	}
	s.Cancel(d)
	s.seq++
	d.At, d.seq, d.What = at, s.seq, what
	s.heap.Push(d)
}

// Cancel unsets d. It does nothing if d is not set.
func (s *Deadlines) Cancel(d *Deadline) {
	if !d.IsSet() {
		return
	}
	if d.index != 0 {
		s.heap.Remove(d)
		if d.next != nil {
			s.heap.Push(d.next)
		}
	}
	switch {
	case d.next != nil:
		d.next.prev = d.prev
	case d.prev != nil:
		s.last[d.length] = d.prev
	case d.length != 0:
		delete(s.last, d.length)
	}
	if d.prev != nil {
		d.prev.next = d.next
	}
	d.length, d.next, d.prev = 0, nil, nil
}

// Passed removes and returns the earliest deadline if it is due at the given monotonic
// time.
func (s *Deadlines) Passed(mono int64) (*Deadline, bool) {
	if s.heap.Len() == 0 || s.heap.Top().At > mono {
		return nil, false
	}
	d := s.heap.Top()
	s.Cancel(d)
	return d, true
}

// Next returns the time of the earliest deadline, or false if no deadline is set.
func (s *Deadlines) Next() (int64, bool) {
	if s.heap.Len() == 0 {
		return 0, false
	}
	return s.heap.Top().At, true
}

// Wake is the callback of a deadline that only needs to cause another step.
type Wake struct{}

// Expire does nothing.
func (Wake) Expire(Time, *Effects) {}
