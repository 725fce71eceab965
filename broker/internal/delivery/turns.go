package delivery

// turnQueue lists consumers in the order in which they get their next message. It spares a
// channel from visiting all its consumers to find the few that can take one.
type turnQueue struct {
	first, last *Consumer
	turn        uint64 // number of the latest delivery
}

// mostOvertaken is the number of consumers that one which returns to the queue may pass.
const mostOvertaken = 16

func (q *turnQueue) has(cn *Consumer) bool { return cn.ahead != nil || q.first == cn }

// add appends cn unless it is in the queue.
//
// A consumer that shares its credit with other partitions leaves the queue whenever the credit moves, also without
// having had its turn. It therefore passes those that were served after it. Otherwise the one whose credit always
// returns first would get every message.
func (q *turnQueue) add(cn *Consumer) {
	if q.has(cn) {
		return
	}
	cn.ahead = q.last
	for n := 0; cn.Shares && n < mostOvertaken && cn.ahead != nil && cn.ahead.turn > cn.turn; n++ {
		cn.behind, cn.ahead = cn.ahead, cn.ahead.ahead
	}
	if cn.ahead != nil {
		cn.ahead.behind = cn
	} else {
		q.first = cn
	}
	if cn.behind != nil {
		cn.behind.ahead = cn
	} else {
		q.last = cn
	}
}

// serve moves a consumer that gets a message to the end of the queue.
func (q *turnQueue) serve(cn *Consumer) {
	q.turn++
	cn.turn = q.turn
	q.remove(cn)
	q.add(cn)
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
