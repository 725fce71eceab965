package sim

import (
	"pestle/broker/step"
	"pestle/run"
)

// request is one call of the harness at a broker.
type request struct {
	asked  *step.Request
	coming *step.Reply // given, and on its way
	reply  *step.Reply // nil: no answer yet
	broker *process
}

const (
	minCallLatency = 100 * microsecond // of the harness's own path to a broker, which no fault touches
	maxCallLatency = 2 * millisecond

	giveUpCall = second // a request that has no answer yet will have none
)

// ask sends a request to a broker and returns its number. There is no answer
// when the broker is down, or ends before it gives one.
func (w *world) ask(now int64, p *process, r step.Request) int {
	id := len(w.requests)
	r.ID = step.RequestID(id)
	w.requests = append(w.requests, request{asked: &r, broker: p})
	p.post(now+w.harness.Between(minCallLatency, maxCallLatency), evRequest, uint64(id))
	return id
}

func (w *world) replied(now int64, id step.RequestID, reply *step.Reply) {
	w.requests[id].coming = reply
	w.later(now+w.harness.Between(minCallLatency, maxCallLatency), evReply, uint64(id), 0)
}

// answered takes an answer that has arrived.
func (w *world) answered(now int64, r *request) {
	r.reply = r.coming
	if r.reply.Stats != nil {
		if w.statistics != nil {
			w.statistics(now, r.broker.name, r.reply.Stats)
		}
		w.brokerOf(r.broker).lookAtStatistics(now, r.reply.Stats)
		w.tenants.see(r.broker.name, r.reply.Stats)
	}
}

// errand is what some broker has to do: of several, some may be down, and a
// group may still be without a leader, so they are asked in turn.
type errand struct {
	todo []step.Request
	done func() bool // once nothing is to do: it has happened
	news run.Event   // for the machine, then
	not  *broker     // that is not asked

	turn  int
	asked int // number of the request under way; -1: none
	since int64
}

// send begins an errand.
func (w *world) send(now int64, e errand) {
	e.asked = -1
	w.errands = append(w.errands, e)
	w.later(now, evErrand, uint64(len(w.errands)-1), 0)
}

// goOn looks how far an errand is, and asks the next broker.
func (w *world) goOn(now int64, number uint64) {
	e := &w.errands[number]
	if e.asked >= 0 {
		switch reply := w.requests[e.asked].reply; {
		case reply != nil && (reply.Code == "" || e.todo[0].Kind == step.ReqDelete && (reply.Code == "CHANNEL_NOT_FOUND" || reply.Code == "TOPIC_NOT_FOUND")): // an unanswered call did it
			if e.todo[0].Kind == step.ReqDelete {
				e.turn-- // others may not know yet that it is gone, and have nothing to make anew
			}
			e.todo, e.asked = e.todo[1:], -1
		case reply != nil || now >= e.since+giveUpCall:
			e.asked = -1
		}
	}
	if len(e.todo) == 0 && e.done() {
		w.inform(e.news)
		return
	}
	if len(e.todo) > 0 && e.asked < 0 {
		for range w.brokers {
			b := w.brokers[e.turn%len(w.brokers)]
			e.turn++
			if b.ready && b != e.not && b.core.TakesPart() { // else it knows of nothing
				e.asked, e.since = w.ask(now, b.process, e.todo[0]), now
				break
			}
		}
	}
	w.later(now+tryEvery, evErrand, number, 0)
}
