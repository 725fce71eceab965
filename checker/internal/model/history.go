package model

import (
	"errors"
	"fmt"

	"pestle/history/queue"
)

// mostInBatch limits the memory that one record can claim.
const mostInBatch = 1 << 16

// longestDelay keeps sums of recorded delays from overflowing.
const longestDelay = 24 * 3600 * second

// History collects the records of one round. The zero value is empty.
type History struct {
	calls    []*call    // by Request.N - 1
	sessions []*session // by Subscribe.Conn - 1
	levels   []timed[*queue.Level]
	audited  []string
	finalAt  int64 // 0 until the final listing begins
	end      int64
	midRun   bool // the round has ended, and faults may have gone on meanwhile

	leaders    map[int][]timed[*queue.Leader] // by group
	placements []*queue.Placement
	measured   *queue.Delays // nil if they are unknown
}

type timed[T any] struct {
	at     int64
	record T
}

// call is a request with its response.
type call struct {
	*queue.Request
	sentAt, answeredAt int64
	result             queue.Result // its outcome is "" until it is recorded
	listed             []*queue.Listed
	counters           []*queue.Counters
	final              bool // it is part of the final listing
}

// session is a consumer's connection with its records.
type session struct {
	*queue.Subscribe
	openedAt int64
	events   []timed[queue.Record]
}

// IsEmpty reports whether the history has no request.
func (h *History) IsEmpty() bool { return len(h.calls) == 0 }

// Add appends a record with its time in ns. An error means that the history is impossible.
func (h *History) Add(at int64, record queue.Record) error {
	h.end = at
	switch r := record.(type) {
	case *queue.Level:
		h.levels = append(h.levels, timed[*queue.Level]{at, r})
	case *queue.Leader:
		if h.leaders == nil {
			h.leaders = map[int][]timed[*queue.Leader]{}
		}
		h.leaders[r.Group] = append(h.leaders[r.Group], timed[*queue.Leader]{at, r})
	case *queue.Placement:
		h.placements = append(h.placements, r)
	case *queue.Delays:
		if min(r.Client, r.Peer, r.Read, r.Write, r.Timer) < 0 || max(r.Client, r.Peer, r.Read, r.Write, r.Timer) > longestDelay {
			return errors.New("each delay must be from 0 to 24 hours")
		}
		h.measured = r
	case *queue.RoundEnded:
		h.midRun = true
	case *queue.Final:
		h.finalAt = at
	case *queue.Audited:
		h.audited = append(h.audited, r.Topic)
	case *queue.Request:
		if r.N != len(h.calls)+1 || r.Count < 0 || r.Count > mostInBatch {
			return fmt.Errorf("the next request must have the number %d, and at most %d messages", len(h.calls)+1, mostInBatch)
		}
		h.calls = append(h.calls, &call{Request: r, sentAt: at, answeredAt: never, final: h.finalAt != 0})
	case *queue.Result:
		return h.respond(r.N, func(c *call) { c.result, c.answeredAt = *r, at })
	case *queue.Listed:
		return h.respond(r.N, func(c *call) { c.listed = append(c.listed, r) })
	case *queue.Counters:
		return h.respond(r.N, func(c *call) { c.counters = append(c.counters, r) })
	case *queue.Subscribe:
		if r.Conn != len(h.sessions)+1 || r.MsgTimeout <= 0 || r.Channel == "" {
			return fmt.Errorf("the next connection must have the number %d, a channel and a message timeout", len(h.sessions)+1)
		}
		h.sessions = append(h.sessions, &session{Subscribe: r, openedAt: at})
	default:
		n := connectionOf(record)
		if n < 1 || n > len(h.sessions) {
			return fmt.Errorf("connection %d was never opened", n)
		}
		h.sessions[n-1].events = append(h.sessions[n-1].events, timed[queue.Record]{at, record})
	}
	return nil
}

func (h *History) respond(n int, add func(*call)) error {
	if n < 1 || n > len(h.calls) || h.calls[n-1].answeredAt != never {
		return fmt.Errorf("request %d was never sent, or already has its result", n)
	}
	add(h.calls[n-1])
	return nil
}

func connectionOf(record queue.Record) int {
	switch r := record.(type) {
	case *queue.Subscribed:
		return r.Conn
	case *queue.Ready:
		return r.Conn
	case *queue.Reading:
		return r.Conn
	case *queue.Delivery:
		return r.Conn
	case *queue.Answer:
		return r.Conn
	case *queue.Rejected:
		return r.Conn
	case *queue.Pull:
		return r.Conn
	case *queue.PullEnded:
		return r.Conn
	case *queue.Closed:
		return r.Conn
	}
	return 0
}

// levelAt returns what is known about the feature level at a time.
func (h *History) levelAt(t int64) (level queue.Level) {
	for i, l := range h.levels {
		if i == 0 || l.at <= t {
			level = *l.record
		}
	}
	return level
}
