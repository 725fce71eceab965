package step

// Progressed records that a part of the core has done work, which may give any part more to do. The
// core runs its parts until none of them calls it. A part must therefore not call it for an attempt
// that has changed nothing.
func (l *Loop) Progressed() { l.progress++ }

// Progress returns a number that changes with each call of Progressed.
func (l *Loop) Progress() uint64 { return l.progress }

// Drain passes each item of a queue to handle, including those that handle appends, and leaves the
// queue empty. If there were any, it records progress and returns true.
func Drain[T any](l *Loop, queue *[]T, handle func(T)) (some bool) {
	if len(*queue) == 0 {
		return false
	}
	l.Progressed()
	for i := 0; i < len(*queue); i++ {
		handle((*queue)[i])
	}
	clear(*queue)
	*queue = (*queue)[:0]
	return true
}
