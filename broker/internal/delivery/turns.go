package delivery

// turnQueue lists consumers in the order in which they get their next message. It spares a
// channel from visiting all its consumers to find the few that can take one.
type turnQueue struct{ first, last *Consumer }

func (q *turnQueue) has(cn *Consumer) bool { return cn.ahead != nil || q.first == cn }

// add appends cn unless it is in the queue.
func (q *turnQueue) add(cn *Consumer) {
	if q.has(cn) {
		return
	}
	if cn.ahead = q.last; q.last != nil {
		q.last.behind = cn
	} else {
		q.first = cn
	}
	q.last = cn
}

// remove removes cn if it is in the queue.
func (q *turnQueue) remove(cn *Consumer) {
	if !q.has(cn) {
		return
	}
	if cn.ahead != nil {
		cn.ahead.behind = cn.behind
	} else {
		q.first = cn.behind
	}
	if cn.behind != nil {
		cn.behind.ahead = cn.ahead
	} else {
		q.last = cn.ahead
	}
	cn.ahead, cn.behind = nil, nil
}
