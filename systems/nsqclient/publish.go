package nsqclient

import (
	"slices"

	"pestle/history"
	"pestle/workload"
)

// send is a publish that awaits the broker's response.
type send struct {
	workload.Effect
	link   *link  // link that the send was written to; nil while it waits for a connection
	ticket uint64 // request number on that connection, used to match the broker's response
	late   bool   // the deadline passed, and the outcome was reported as unknown
}

// send publishes over the current link, or queues the publish if the link is still
// connecting. It ends the link's backoff, because a try that failed without asking the broker
// would count as the broker's outage. If the link stays down, the send fails immediately.
func (c *Client) send(now int64, e *workload.Effect, fx *Effects) {
	s := &send{Effect: *e}
	if c.current.state == Backoff {
		c.current.advance(now, waited, fx)
	}
	switch l := c.current; l.state {
	case Disconnected, Backoff, Fatal:
		s.report(workload.EvFail, history.CauseOther, "not sent: "+l.name()+": "+l.reason, fx)
		return
	case Ready:
		l.publish(s)
		l.flush(now, fx)
	}
	c.sends = append(c.sends, s)
}

func (l *link) publish(s *send) {
	s.link = l
	switch {
	case len(s.Sends) > 1:
		var bodies [][]byte
		for _, one := range s.Sends {
			bodies = append(bodies, one.Body)
		}
		s.ticket = l.nsq.MultiPublish(s.Topic, bodies)
	case s.Delay > 0:
		s.ticket = l.nsq.DeferredPublish(s.Topic, s.Delay/millisecond, s.Sends[0].Body)
	default:
		s.ticket = l.nsq.Publish(s.Topic, s.Sends[0].Body)
	}
}

// sendUntracked pipelines a publish whose outcome is not recorded in the history. That is
// either a message to a topic outside the test (FxAside) or a deliberately invalid publish
// (FxMistake). The broker must reject an invalid publish and close the connection.
func (c *Client) sendUntracked(now int64, e *workload.Effect, fx *Effects) {
	l := c.current
	if l.state != Ready {
		return
	}
	switch {
	case e.Kind == workload.FxAside:
		l.nsq.Publish(e.Topic, []byte("aside"))
	case e.Count == 0:
		l.nsq.Publish(e.Topic+"?", []byte("to nowhere"))
	case e.Count == 1:
		l.nsq.Publish(e.Topic, nil)
	case e.Count == 2:
		l.nsq.DeferredPublish(e.Topic, -1, []byte("before it was sent"))
	default:
		l.nsq.Publish(e.Topic, make([]byte, c.cfg.Largest+1))
	}
	l.flush(now, fx)
}

// hasPendingSends reports whether any send is still within its deadline.
func (c *Client) hasPendingSends() bool {
	return slices.ContainsFunc(c.sends, func(s *send) bool { return !s.late })
}

// publishWaiting writes the sends that were queued while the link was connecting.
func (l *link) publishWaiting() {
	for _, s := range l.sends {
		if s.link == nil {
			l.publish(s)
		}
	}
}

// report sends the workload one outcome event for each message of the send.
func (s *send) report(kind workload.EventKind, cause, text string, fx *Effects) {
	for _, one := range s.Sends {
		fx.report(workload.Event{Kind: kind, ID: one.ID, Try: one.Try, Cause: cause, Text: text})
	}
}

// handleResponse reports the broker's response to a publish, which is identified by its
// request number (ticket). After the send's deadline, it reports only a definite outcome.
func (l *link) handleResponse(ticket uint64, kind workload.EventKind, cause, text string, fx *Effects) {
	for i, s := range l.sends {
		if s.link == l && s.ticket == ticket {
			l.sends = append(l.sends[:i], l.sends[i+1:]...)
			if !s.late || kind != workload.EvUnknown {
				s.report(kind, cause, text, fx)
			}
			return
		}
	}
}

// expireSends reports the sends whose deadline has passed. If one of them was written to
// the current link, the producer moves to the next broker.
func (c *Client) expireSends(now int64, fx *Effects) {
	hangs := false
	kept := c.sends[:0]
	for _, s := range c.sends {
		switch {
		case s.late || now < s.Deadline:
		case s.link == nil:
			s.report(workload.EvFail, history.CauseOther, "not sent: no connection in time", fx)
			continue
		default:
			s.late = true
			hangs = hangs || s.link == c.current
			s.report(workload.EvUnknown, history.CauseOther, "no answer in time", fx)
		}
		kept = append(kept, s)
	}
	c.sends = kept
	if hangs {
		c.rotateFrom(now, c.current, fx)
	}
}

// abandon reports the outcomes of a lost link's sends: unknown for those written to it, and
// failed for those still queued for it.
func (c *Client) abandon(now int64, l *link, fx *Effects) {
	kept := c.sends[:0]
	for _, s := range c.sends {
		switch {
		case s.link == l && !s.late:
			s.report(workload.EvUnknown, history.CauseOther, "connection lost: "+l.reason, fx)
		case s.link == nil && c.current == l:
			s.report(workload.EvFail, history.CauseOther, "not sent: "+l.name()+": "+l.reason, fx)
		case s.link != l:
			kept = append(kept, s)
		}
	}
	c.sends = kept
	c.rotateFrom(now, l, fx)
}

// rotateFrom moves the producer to the next broker if l is the current link. If the next
// broker's connection has an overdue response, it is closed first: NSQ responds in order,
// so that response would block all later ones.
func (c *Client) rotateFrom(now int64, l *link, fx *Effects) {
	if c.current != l || len(c.links) == 1 {
		return
	}
	c.current = c.links[(l.number+1)%len(c.links)]
	if !slices.ContainsFunc(c.sends, func(s *send) bool { return s.link == c.current && s.late }) {
		return
	}
	c.current.close(now, "an answer is overdue", fx)
	c.sends = slices.DeleteFunc(c.sends, func(s *send) bool {
		if s.link == c.current && !s.late { // report it now: request numbers restart on the next connection
			s.report(workload.EvUnknown, history.CauseOther, "connection lost: an answer is overdue", fx)
		}
		return s.link == c.current
	})
}
