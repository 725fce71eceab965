package sim

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"pestle/broker/step"
	"pestle/sim/internal/simhttp"
)

const (
	// handlerDelay is the time that an HTTP handler takes between two of its requests to the core.
	handlerDelay = 10 * microsecond
	// peerPort makes a valid address of a broker's name. The simulated network has no ports.
	peerPort = ":4152"
	statusOK = 200
)

// serve passes a request that has arrived to its HTTP handler, and the handler's next request to
// the core.
func (b *broker) serve(now int64, id uint64) {
	r := b.requests[id]
	if r.abandoned {
		return
	}
	if old := r.abandons; old != nil {
		if r.abandons = nil; old.call == nil || !old.call.Abandon() {
			return
		}
		r.call, r.answered = old.call, old.answered
		if *old = (request{abandoned: true}); r.call.Asks() == nil {
			b.respond(now, id)
			return
		}
	}
	if r.http != nil && r.call == nil {
		if b.api == nil {
			b.api = b.openHTTP(simhttp.Config{Limits: b.limits, Core: b.core, Now: func() step.Time { return b.time(b.now()) }})
		}
		if r.call = b.api.Begin(*r.http); r.call.Asks() == nil {
			b.respond(now, id)
			return
		}
	}
	if r.call != nil {
		r.asked = r.call.Asks()
		r.asked.ID, r.asked.Address = step.RequestID(id), strings.TrimSuffix(r.asked.Address, peerPort)
		b.noteRequest(r.asked)
	}
	b.step(now, step.Event{Kind: step.EvRequest, Request: r.asked})
}

// replied passes the core's reply to the HTTP handler that is waiting for it, or else to the
// harness.
func (b *broker) replied(now int64, id step.RequestID, reply *step.Reply) {
	r := b.requests[id]
	if r.abandoned {
		return
	}
	if r.call == nil {
		r.sentReply = reply
	} else if r.call.Resume(*reply); r.call.Asks() != nil {
		b.post(now+handlerDelay, evRequest, uint64(id))
		return
	}
	b.respond(now, uint64(id))
}

func (b *broker) respond(now int64, id uint64) {
	b.scheduleHostEvent(now+b.harness.Between(minCallLatency, maxCallLatency), evReply, id, 0)
}

// httpRequestOf returns the HTTP request for an admin request of the harness. It returns nil for
// a request for statistics, because the invariants need more of them than the HTTP API shows.
func httpRequestOf(r step.Request) *simhttp.Request {
	manage := func(action string) string {
		escape := strings.NewReplacer("#", "%23").Replace // the only character of a name that needs it
		if r.Channel == "" {
			return "/topic/" + action + "?topic=" + escape(r.Topic)
		}
		return "/channel/" + action + "?topic=" + escape(r.Topic) + "&channel=" + escape(r.Channel)
	}
	var target string
	switch r.Kind {
	case step.ReqCreateTopic, step.ReqCreateChannel:
		target = manage("create")
	case step.ReqDelete:
		target = manage("delete")
	case step.ReqEmpty:
		target = manage("empty")
	case step.ReqPause:
		target = manage("pause")
	case step.ReqResume:
		target = manage("unpause")
	case step.ReqDrain:
		target = fmt.Sprintf("/cluster/drain?node=%d&undo=%t", r.Node, r.Undo)
	case step.ReqTransfer:
		target = fmt.Sprintf("/cluster/transfer?node=%d&group=all", r.Node)
	case step.ReqAdd:
		target = fmt.Sprintf("/cluster/add?node=%d&address=%s", r.Node, r.Address+peerPort)
	case step.ReqRemove:
		target = fmt.Sprintf("/cluster/remove?node=%d", r.Node)
	case step.ReqReplace:
		target = fmt.Sprintf("/cluster/replace?node=%d&new=%d&address=%s", r.Node, r.NewNode, r.Address+peerPort)
	case step.ReqUpgrade:
		target = "/cluster/upgrade"
	default:
		return nil
	}
	return &simhttp.Request{Method: "POST", Target: target}
}

// replyOf returns the outcome of an HTTP request in the form of the core's replies.
func replyOf(r simhttp.Response) *step.Reply {
	if r.Status == statusOK {
		return &step.Reply{}
	}
	var failure struct{ Message, Detail string }
	if json.Unmarshal(r.Body, &failure) != nil || failure.Message == "" {
		return &step.Reply{Code: strconv.Itoa(r.Status), Text: string(r.Body)}
	}
	return &step.Reply{Code: failure.Message, Text: failure.Detail}
}
