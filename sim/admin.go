package sim

import (
	"pestle/broker/step"
	"pestle/run"
	"pestle/sim/internal/simhttp"
)

// request is an admin request from the harness to a broker.
type request struct {
	http      *simhttp.Request       // nil if the request goes directly to the core
	call      simhttp.Call           // its handler; nil until the request has arrived
	answered  func(simhttp.Response) // called when the response arrives; may be nil
	asked     *step.Request          // what the core was last asked
	sentReply *step.Reply            // reply that the broker has sent; it may still be in transit
	reply     *step.Reply            // nil until the reply has arrived
	broker    *process

	abandons  *request // if it is not nil, this is only the news that the client of that request has left
	abandoned bool     // its handler has gone on under the ID of that news
}

const (
	minCallLatency = 100 * microsecond // one-way latency between harness and broker; faults do not affect this path
	maxCallLatency = 2 * millisecond

	requestTimeout = second // time after which a request without a reply is abandoned
)

// sendRequest sends a request to a broker and returns its ID. No reply arrives if the
// broker is down or exits before replying.
func (w *world) sendRequest(now int64, p *process, r step.Request) int {
	r.ID = step.RequestID(len(w.requests))
	return w.submit(now, &request{http: httpRequestOf(r), asked: &r, broker: p})
}

// submit sends a request to its broker and returns its ID.
func (w *world) submit(now int64, r *request) int {
	id := len(w.requests)
	w.requests = append(w.requests, r)
	r.broker.post(now+w.harness.Between(minCallLatency, maxCallLatency), evRequest, uint64(id))
	return id
}

// handleReply handles the arrival of the reply to r.
func (w *world) handleReply(now int64, r *request) {
	if r.reply = r.sentReply; r.call != nil {
		response := r.call.Response()
		r.reply = replyOf(response)
		if r.answered != nil {
			r.answered(response)
		}
	}
	if r.reply.Stats != nil {
		if w.statistics != nil {
			w.statistics(now, r.broker.name, r.reply.Stats)
		}
		w.brokerOf(r.broker).checkReportedStatistics(now, r.reply.Stats)
	}
}

// adminTask is a sequence of admin requests that any broker can serve. The harness tries
// the brokers in turn, because some may be down and a group may have no leader yet.
type adminTask struct {
	todo      []step.Request
	done      func() bool // reports whether the task has taken effect; polled once all requests have succeeded
	doneEvent run.Event   // sent to the run's state machine when the task is complete
	exclude   *broker     // broker that must not receive the requests; may be nil

	acceptedEvent *run.Event // sent to the run's state machine when the last request has succeeded; may be nil

	turn      int
	requestID int // ID of the outstanding request, or -1
	since     int64
}

// startTask starts an admin task.
func (w *world) startTask(now int64, e adminTask) {
	e.requestID = -1
	w.adminTasks = append(w.adminTasks, e)
	w.scheduleHostEvent(now, evAdminTask, uint64(len(w.adminTasks)-1), 0)
}

// pollTask checks the progress of an admin task and, if needed, sends its next request to
// the next broker.
func (w *world) pollTask(now int64, number uint64) {
	if w.watch.teardown.deadline != 0 { // the brokers are to have no clients
		return
	}
	e := &w.adminTasks[number]
	if e.requestID >= 0 {
		switch reply := w.requests[e.requestID].reply; {
		// A "not found" reply to a deletion means that an earlier attempt succeeded but its
		// reply was lost.
		case reply != nil && (reply.Code == "" || e.todo[0].Kind == step.ReqDelete && (reply.Code == "CHANNEL_NOT_FOUND" || reply.Code == "TOPIC_NOT_FOUND")):
			if e.todo[0].Kind == step.ReqDelete {
				// Send the re-creation to the same broker. Another broker may not have seen
				// the deletion yet, and would do nothing.
				e.turn--
			}
			if e.todo, e.requestID = e.todo[1:], -1; len(e.todo) == 0 && e.acceptedEvent != nil {
				w.notifyMachine(*e.acceptedEvent)
			}
		case reply != nil || now >= e.since+requestTimeout:
			e.requestID = -1
		}
	}
	if len(e.todo) == 0 && e.done() {
		w.notifyMachine(e.doneEvent)
		return
	}
	if len(e.todo) > 0 && e.requestID < 0 {
		for range w.brokers {
			b := w.brokers[e.turn%len(w.brokers)]
			e.turn++
			// A broker that has not joined the cluster yet cannot serve the request.
			if b.ready && b != e.exclude && b.core.TakesPart() {
				e.requestID, e.since = w.sendRequest(now, b.process, e.todo[0]), now
				break
			}
		}
	}
	w.scheduleHostEvent(now+taskPollEvery, evAdminTask, number, 0)
}
