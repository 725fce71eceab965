package adapter

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// maxConcurrent limits concurrent Publish calls. It exceeds the workload's number of
	// pending sends, to leave room for calls that outlive their deadline.
	maxConcurrent = 64

	// maxQueued limits the sends that wait for a Publish call to start.
	maxQueued = 4096

	// gracePeriod is how long a Publish call may continue after the send's deadline, so
	// that a late outcome can still be reported.
	gracePeriod = 5 * time.Second
)

// Publish sends the messages of one publish request, all or none, and waits until the
// system acknowledges them or ctx is done, which is some time after the send's deadline. It
// returns the messages' positions (such as offsets) if the system reports them. An error
// marked with Refused means that nothing was or will be stored. After any other error the
// outcome is unknown.
type Publish func(ctx context.Context, e workload.Effect) (positions []string, err error)

// ErrDuplicate is the result of a Publish that succeeded without storing anything, because the
// system recognized the idempotency key of an earlier send. It counts as an acknowledgement.
var ErrDuplicate = errors.New("already stored")

// refusal wraps the error of a send that definitely had no effect.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// Refused marks err as the error of a send that definitely had no effect.
func Refused(err error) error { return refusal{err} }

// caused wraps the error of a send whose cause is known.
type caused struct {
	error
	cause string
}

func (c caused) Unwrap() error { return c.error }

// Because gives the error of a send one of the Cause… constants of package history. An error
// without one has history.CauseOther.
func Because(cause string, err error) error { return caused{err, cause} }

// producer is the workload.Client of a producer.
type producer struct {
	report  func(workload.Event)
	publish Publish
	sends   chan *send
}

// NewProducer returns a producer client that sends with publish. It may call publish
// concurrently.
func NewProducer(report func(workload.Event), publish Publish) workload.Client {
	p := &producer{report: report, publish: publish, sends: make(chan *send, maxQueued)}
	go p.run()
	return p
}

// Check implements workload.Limited. A producer accepts only sends. Use Implementing to
// declare whether a system supports deferred and batched sends.
func (p *producer) Check(e workload.Effect) error {
	if err := check(e, target.Defer, target.Batch); err != nil || e.Kind == workload.FxSend {
		return err
	}
	return fmt.Errorf("%w: a producer was given an effect of kind %d", errors.ErrUnsupported, e.Kind)
}

// Carry implements workload.Client. It panics on a request that Check refuses.
func (p *producer) Carry(e workload.Effect) {
	mustSupport(p, e)
	s := &send{Effect: e, report: p.report}
	s.mu.Lock() // the timer may fire at once
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(time.Duration(e.Deadline-stream.Now()), s.expire)
	p.sends <- s
}

// Stop implements workload.Client. It reports the client as stopped at once, because the
// workload itself waits for pending sends.
func (p *producer) Stop() { p.report(workload.Event{Kind: workload.EvStop}) }

func (p *producer) run() {
	places := make(chan struct{}, maxConcurrent)
	for s := range p.sends {
		places <- struct{}{}
		go func() {
			defer func() { <-places }()
			if !s.begin() {
				return
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Duration(s.Deadline-stream.Now())+gracePeriod)
			defer cancel()
			s.end(p.publish(ctx, s.Effect))
		}()
	}
}

// send tracks one publish. Its outcome is reported by its deadline at the latest, and once
// more if a definite outcome arrives after the deadline.
type send struct {
	workload.Effect
	report func(workload.Event)
	timer  *time.Timer

	mu        sync.Mutex
	begun     bool // Publish was called, so the message may reach the broker
	reported  bool // an outcome was reported to the workload
	late      bool // the deadline passed before Publish returned
	duplicate bool // Publish returned ErrDuplicate
}

// begin marks the send as started and returns true, unless its deadline has already passed.
func (s *send) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.begun = !s.reported
	return s.begun
}

func (s *send) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.reported:
		return
	case s.begun:
		s.reportOutcome(workload.EvUnknown, history.CauseOther, "no answer in time", nil)
	default:
		s.reportOutcome(workload.EvFail, history.CauseOther, fmt.Sprintf("not sent: %d other sends are still waiting for a response", maxConcurrent), nil)
	}
	s.late = true
}

// end reports the result of the Publish call to the workload. After the deadline, it
// reports only a definite outcome.
func (s *send) end(positions []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer.Stop()
	s.duplicate = errors.Is(err, ErrDuplicate)
	kind, cause, text := workload.EvAck, "", ""
	if err != nil && !s.duplicate {
		kind, cause, text = workload.EvUnknown, history.CauseOther, err.Error()
		if known, ok := errors.AsType[caused](err); ok {
			cause = known.cause
		}
		if _, sure := errors.AsType[refusal](err); sure {
			kind = workload.EvFail
		}
	}
	if !s.reported || s.late && kind != workload.EvUnknown {
		s.reportOutcome(kind, cause, text, positions)
	}
}

func (s *send) reportOutcome(kind workload.EventKind, cause, text string, positions []string) {
	s.reported = true
	for i, one := range s.Sends {
		e := workload.Event{Kind: kind, ID: one.ID, Try: one.Try, Cause: cause, Text: text, Duplicate: s.duplicate}
		if i < len(positions) {
			e.Position = positions[i]
		}
		s.report(e)
	}
}
