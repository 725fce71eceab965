package step

import "pestle/broker/internal/spare"

// trimSparesEvery is the time after which an unused buffer is freed, or up to twice that.
const trimSparesEvery = 500 * Millisecond

// Spares holds the large buffers that the layers of a node reuse.
type Spares struct {
	spare.Pool
	timer Deadline
}

// Expire frees the buffers that were not needed lately.
func (s *Spares) Expire(Time, *Effects) { s.Trim() }

// WatchSpares makes sure that unused buffers are freed. Call it at the end of each step.
func (l *Loop) WatchSpares() {
	if s := &l.Spares; !s.IsEmpty() && !s.timer.IsSet() {
		l.Deadlines.Set(&s.timer, l.Now.Mono+trimSparesEvery, s)
	}
}
