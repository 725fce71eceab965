package client

import (
	"errors"
	"fmt"
	"time"

	"pestle/broker/nsq"
)

// This file is the state machine of a delivery; see the package comment. All its
// functions need the subscription's lock.

type leaseState uint8

const (
	waiting    leaseState = iota // the library has it
	handling                     // the application has it
	confirming                   // the broker may still refuse its REJECT or POSTPONE

	// The remaining states are final.
	finished
	retried
	postponed
	rejected
	givenBack
	lost
)

// canBecome reports whether one state may follow another.
func (from leaseState) canBecome(to leaseState) bool {
	switch from {
	case waiting:
		return to == handling || to == givenBack || to == lost
	case handling:
		return to == finished || to == retried || to == confirming || to == lost
	case confirming:
		return to == postponed || to == rejected || to == handling || to == lost
	}
	return false
}

const (
	extensionsPerLease = 4
	reviewsPerLease    = 8
	maxReviewInterval  = time.Second
)

var errExpired = errors.New("the lease has expired")

// lease is the library's part of a Delivery, which the application cannot change or copy.
type lease struct {
	from               *subscription
	id                 nsq.MessageID
	state              leaseState
	received, extended time.Time
	mayFinish          bool            // it has expired in the application's hands, and the broker may still accept a FIN
	lossSeen           bool            // Lost or Extend has told the application that the lease has ended
	outputs            *outputs        // nil until the application has it
	context            *handlerContext // nil unless a handler has it
}

// hold starts a lease. It replaces an earlier one for the same message.
func (s *subscription) hold(id nsq.MessageID) *lease {
	if earlier := s.held[id]; earlier != nil {
		earlier.expire(errExpired)
	}
	now := time.Now()
	l := &lease{from: s, id: id, received: now, extended: now}
	s.held[id] = l
	s.client.counters.deliveries[waiting].Add(1)
	return l
}

// become changes the state, and reports whether that was allowed.
func (l *lease) become(to leaseState) bool {
	s, from := l.from, l.state
	if !from.canBecome(to) {
		return false
	}
	l.state = to
	s.client.counters.deliveries[to].Add(1)
	if from == confirming && to == handling {
		s.held[l.id] = l
	} else if from != confirming && to != handling {
		delete(s.held, l.id)
	}
	return true
}

// answer sends a command if it is not too late for the new state.
func (l *lease) answer(to leaseState, command func(*nsq.Client)) error {
	isLateFinish := to == finished && l.allowsLateFinish()
	l.mayFinish = false
	if !isLateFinish && !l.become(to) {
		return ErrLeaseLost
	}
	if next := l.from.held[l.id]; next != nil && next.state == waiting {
		next.lose(errExpired) // the late FIN answers this copy too
	}
	l.from.conn.Send(command)
	return nil
}

// allowsLateFinish reports whether a FIN after the expiry is safe. The broker would take it for the
// answer to a later copy, so the application must not be working on one. No output may be missing
// either: the loss cancels a handler's publishes, and Flush keeps no failure for a lost message.
func (l *lease) allowsLateFinish() bool {
	if !l.mayFinish || l.from.hasEnded() {
		return false
	}
	next := l.from.held[l.id]
	copyRuns := next != nil && next.state == handling
	return !copyRuns && !l.outputs.mayBeIncomplete()
}

// expire ends a lease whose time is up. The broker decides whether a finish is then too late.
func (l *lease) expire(reason error) {
	l.mayFinish = l.state == handling
	l.lose(reason)
}

// lose ends a lease without an answer, and tells the application if that has seen the message.
func (l *lease) lose(reason error) {
	if seen := l.state != waiting; l.become(lost) && seen {
		l.from.warn("pestle: a message has lost its lease, and may be delivered again", reason, "id", l.id.String())
		l.from.to.interrupt(l)
	}
}

// giveBack returns an unanswered message without counting a failure, as far as the broker can.
func (l *lease) giveBack() {
	l.mayFinish = false
	if l.state == handling {
		l.lose(fmt.Errorf("%w: the consumer has stopped", ErrAbandoned))
	} else if !l.become(givenBack) {
		return
	}
	if s := l.from; s.conn.Server.Capabilities.Has(nsq.CapPostpone) {
		s.conn.Send(func(c *nsq.Client) { c.Postpone(l.id, 0) })
	} else {
		s.conn.Send(func(c *nsq.Client) { c.Requeue(l.id, 0) })
	}
}

// isLive reports whether the message still needs an answer. It first ends a lease that has expired.
func (l *lease) isLive() bool {
	if l.state <= handling && (time.Since(l.extended) >= l.from.timeout || time.Since(l.received) >= l.from.maxTimeout) {
		l.expire(errExpired)
	}
	return l.state <= handling
}

func (l *lease) extend() {
	l.extended = time.Now()
	l.from.conn.Send(func(c *nsq.Client) { c.Touch(l.id) })
}

// review does what the passing of time requires. A message never expires while it only waits,
// because that would count as its failure.
func (l *lease) review() {
	switch s := l.from; {
	case !l.isLive():
	case l.state == waiting && (!s.to.wantsMessages() || time.Since(l.received) >= s.maxTimeout/2):
		l.giveBack()
	case (l.state == waiting || s.to.extendsLeases()) && time.Since(l.extended) >= s.timeout/extensionsPerLease:
		l.extend()
	}
}
