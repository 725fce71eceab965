package client

import (
	"errors"
	"sync/atomic"
)

// Stats holds a client's counters since Dial. Pending, PendingBytes and InFlight are gauges.
type Stats struct {
	Published, NotStored, OutcomeUnknown int64 // publishes, by outcome
	PublishRetries                       int64
	Pending, PendingBytes                int64 // publishes in the buffer

	// Received is the sum of InFlight and the six ways in which a delivery ends.
	Received, InFlight                     int64
	Finished, Retried, Postponed, Rejected int64
	GivenBack                              int64 // returned before the application saw them
	Lost                                   int64 // ended without an answer

	LateAnswers int64 // finished or retried deliveries whose lease had already ended at the broker
	Disconnects int64 // connections that have failed or moved to another node
}

type counters struct {
	published, notStored, unknown, retries atomic.Int64
	deliveries                             [lost + 1]atomic.Int64 // how many have entered each state
	lateAnswers, disconnects               atomic.Int64
	abandoned                              atomic.Int64 // handlers that Close has given up
}

func (n *counters) countOutcome(err error) {
	switch {
	case err == nil:
		n.published.Add(1)
	case errors.Is(err, ErrNotStored):
		n.notStored.Add(1)
	default:
		n.unknown.Add(1)
	}
}

// Stats returns the client's counters. It makes no request, and also works after Close.
func (c *Client) Stats() Stats {
	n, entered := &c.counters, &c.counters.deliveries
	s := Stats{
		Published: n.published.Load(), NotStored: n.notStored.Load(), OutcomeUnknown: n.unknown.Load(), PublishRetries: n.retries.Load(),
		Finished: entered[finished].Load(), Retried: entered[retried].Load(), Postponed: entered[postponed].Load(), Rejected: entered[rejected].Load(),
		GivenBack: entered[givenBack].Load(), Lost: entered[lost].Load(), LateAnswers: n.lateAnswers.Load(), Disconnects: n.disconnects.Load(),
	}
	s.Received = entered[waiting].Load() // last, so that InFlight is never negative
	s.InFlight = s.Received - s.Finished - s.Retried - s.Postponed - s.Rejected - s.GivenBack - s.Lost
	c.publisher.change(func() { s.Pending, s.PendingBytes = int64(c.publisher.buffer.count), int64(c.publisher.buffer.bytes) })
	return s
}
