package nsqclient

import (
	"strings"

	"pestle/broker/nsq"
	"pestle/history"
	"pestle/workload"
)

// read parses data from the broker and handles each complete frame.
func (l *link) read(now int64, data []byte, fx *Effects) {
	if l.nsq == nil {
		return
	}
	l.lastRead = now
	l.nsq.Feed(data)
	for l.nsq != nil {
		n, ok := l.nsq.Next()
		if !ok {
			l.flush(now, fx)
			return
		}
		switch n.Kind {
		case nsq.NoticeIdentified:
			l.advance(now, accepted, fx)
		case nsq.NoticeSubscribed:
			l.advance(now, subscribed, fx)
		case nsq.NoticeCloseWait:
			l.advance(now, ended, fx)
		case nsq.NoticePublished:
			l.handleResponse(n.Ticket, workload.EvAck, "", "", fx)
		case nsq.NoticeDelivered:
			l.deliver(&n, fx)
		case nsq.NoticeRefused:
			l.handleError(now, n.Ticket, strings.TrimSpace(string(n.Code)+" "+n.Text), fx)
		case nsq.NoticeBroken:
			l.lose(now, "broke the protocol: "+n.Text, fx)
		}
	}
}

// deliver numbers a received message and reports the delivery to the workload.
func (l *link) deliver(n *nsq.Notice, fx *Effects) {
	l.token++
	l.delivered[l.token] = n.ID
	fx.report(workload.Event{Kind: workload.EvDelivery, Delivery: workload.Delivery{
		Token: l.token, Target: l.name(), Position: string(n.ID[:]), Attempts: int(n.Attempts),
		Body: n.Body, Held: n.Held, Overrun: n.Overrun,
	}})
}

// handleError handles a fatal error frame from the broker and drops the connection.
func (l *link) handleError(now int64, ticket uint64, frame string, fx *Effects) {
	if ticket != 0 {
		l.handleResponse(ticket, Outcome(frame), history.CauseErrorCode, frame, fx)
	} else if Outcome(frame) == workload.EvFail {
		l.denials++
	}
	l.lose(now, frame, fx)
}

// lose drops a failed connection and reports the outcomes of its pending sends.
func (l *link) lose(now int64, reason string, fx *Effects) {
	l.reason = reason
	if l.denials == maxDenials {
		l.denials = 0
		l.advance(now, denied, fx)
	} else {
		l.advance(now, lost, fx)
	}
	if l.current != nil {
		l.abandon(now, l, fx)
	}
	if l.only == l {
		l.only = l.successor()
	}
}

// successor returns the next link that can be dialed at once, or else the one whose backoff ends
// first. Waiting for each in turn would let removed brokers keep a consumer from the others.
func (l *link) successor() *link {
	soonest := l
	for i := 1; i < len(l.links); i++ {
		switch next := l.links[(l.number+i)%len(l.links)]; {
		case next.state == Disconnected:
			return next
		case next.due() < soonest.due():
			soonest = next
		}
	}
	return soonest
}

// close closes the connection deliberately, without counting a failure.
func (l *link) close(now int64, reason string, fx *Effects) {
	l.reason = reason
	l.advance(now, closed, fx)
}

// wanted reports whether the client needs a connection to this broker.
func (l *link) wanted() bool {
	return l.current == l || l.current == nil && (l.only == nil || l.only == l) && (l.listed || l.cfg.Discovery == "")
}

// expire handles the link's deadline, if it has passed: it ends a backoff, resumes reading,
// or drops the connection.
func (l *link) expire(now int64, fx *Effects) {
	if now < l.due() {
		return
	}
	switch {
	case l.state == Backoff && l.wanted():
		l.advance(now, waited, fx)
	case l.state == Backoff || l.state == Fatal:
		l.advance(now, closed, fx)
	case l.state == Connecting:
		l.lose(now, "connect: no answer in time", fx)
	case l.state == Authenticating:
		l.lose(now, "IDENTIFY: no answer in time", fx)
	case l.unsent > 0 && now >= l.lastWrite+writeTimeout:
		l.lose(now, "write: no progress in time", fx)
	case l.resubscribeAt > 0 && now >= l.resubscribeAt:
		l.lose(now, "the subscription was ended", fx)
	case l.pausedUntil > 0:
		// Allow at least resumeGrace for reading buffered data, but do not restart the read
		// timeout: the pause must not hide a dead broker.
		l.pausedUntil, l.lastRead = 0, max(l.lastRead, now-readTimeout+resumeGrace)
		fx.add(Effect{Kind: FxRead, Link: l.number})
	case now >= l.lastRead+readTimeout:
		l.lose(now, "read: no heartbeat in time", fx)
	default:
		l.lose(now, "SUB: no answer in time", fx)
	}
}
