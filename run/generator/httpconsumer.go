package generator

import (
	"cmp"
	"encoding/json"
	"slices"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

// An HTTP consumer's pulls from one broker are recorded as a connection, until one of them fails.
// Its answers go to any broker.

// noConn stands for the connection of an HTTP consumer.
const noConn = ^Conn(0)

// httpLeases is the state of an HTTP consumer's subscription.
type httpLeases struct {
	target     queue.Request // the topic and the channel
	subscribed bool
	receipts   map[nsq.MessageID]string // of each message's latest delivery, until it is answered
	unanswered []*queue.Answer          // the answers whose response has not arrived
}

type pulledJSON struct {
	Messages []struct {
		listedJSON
		Receipt, Body string
	}
}

func (c *consumer) pullOverHTTP(s *subscription, count, wait int64) {
	pull := newCall(post, "/channel/pull", s.target).with("max", count).with("wait", formatDuration(wait)).with("lease", formatDuration(c.msgTimeout))
	pull.Header = append(pull.Header, [2]string{"User-Agent", c.name})
	if c.draws.Permille(c.abandons / 2) {
		pull.AbandonAfter = c.draws.Between(millisecond, max(wait/2, 100*millisecond))
		if len(c.publishers) > 0 { // messages arrive just as the worker leaves
			c.later(max(0, pull.AbandonAfter-c.draws.Below(4*millisecond)), func() { c.publishers[0].produce(1, func() {}) })
		}
	}
	var pulled pulledJSON
	pull.read = func(body []byte, _ *queue.Result) error { return json.Unmarshal(body, &pulled) }
	c.exchange(s.broker, pull.Request, func(response Response) {
		switch result := c.resultOf(pull, s.broker, 0, response); {
		case s.conn == 0:
		case result.Outcome == queue.OK:
			c.receivePulled(s, pulled)
		case result.Outcome == queue.Refused && result.Code != "":
			c.pullEnded(s, 0, nsq.Code(result.Code))
		default:
			s.close(true)
		}
	})
}

func (c *consumer) receivePulled(s *subscription, pulled pulledJSON) {
	if !s.subscribed {
		s.subscribed, s.receipts = true, map[nsq.MessageID]string{}
		c.record(&queue.Subscribed{Conn: s.number})
	}
	for _, m := range pulled.Messages {
		id := nsq.ID(positionOf(m.ID))
		s.receipts[id] = m.Receipt
		c.accept(s, nsq.Notice{ID: id, Timestamp: m.Timestamp, Attempts: uint16(m.Attempts), Body: []byte(m.Body)}, m.Key, m.headers())
	}
	c.pullEnded(s, len(pulled.Messages), "")
}

// sendOverHTTP sends recorded answers in one request.
func (h held) sendOverHTTP(answers []queue.Answer) {
	s, items := h.on, make([]object, len(answers))
	actions := map[queue.Verb]string{queue.Finish: "finish", queue.Requeue: "retry", queue.Postpone: "postpone", queue.Reject: "reject", queue.Touch: "extend"}
	for i, a := range answers {
		items[i].add("receipt", h.receipt)
		switch items[i].add("action", actions[a.Verb]); a.Verb {
		case queue.Requeue, queue.Postpone:
			items[i].add("delay", formatDuration(a.Delay))
		case queue.Reject:
			items[i].add("reason", a.Reason)
		}
		if s.unanswered = append(s.unanswered, &answers[i]); a.Verb != queue.Touch {
			delete(s.receipts, h.id)
		}
	}
	s.sendBatch(s.anyBroker(), newCall(post, "/channel/answer", s.target), items, func(i int, result queue.Result) {
		a := &answers[i]
		s.unanswered = slices.DeleteFunc(s.unanswered, func(other *queue.Answer) bool { return other == a })
		if a.Verb == queue.Touch && s.receipts[h.id] != h.receipt {
			result.Code = "" // a later answer may have overtaken it
		}
		if s.conn != 0 && result.Outcome != queue.OK {
			s.recordFailed(a, result.Code)
		}
	})
}

// recordFailed records the error of an answer. Without a code, the answer may have been lost.
func (s *subscription) recordFailed(a *queue.Answer, code string) {
	s.record(&queue.Rejected{Conn: s.number, Verb: a.Verb, Pos: a.Pos, Code: cmp.Or(code, string(nsq.CodeNoAnswer))})
}
