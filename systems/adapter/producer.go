package adapter

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"pestle/history/stream"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// atOnce is how many calls of a Publish may be under way. The workload has
	// fewer sends open; the rest are calls that outlive their deadline.
	atOnce = 64

	// queued is how many sends may wait for that.
	queued = 4096

	// lateness is how long a call may go on after its deadline: what it comes to
	// is known then, though late.
	lateness = 5 * time.Second
)

// Publish sends the messages of an FxSend, all of them or none, and waits until
// the system has confirmed them or ctx ends, which is some time after the
// deadline. It returns the positions of the messages where the system tells them.
// An error made by Refused says that nothing was stored, and nothing will be;
// after any other nobody knows.
type Publish func(ctx context.Context, e workload.Effect) (positions []string, err error)

// refusal is an error of a send that surely has no effect.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// Refused marks the error of a send that surely has no effect.
func Refused(err error) error { return refusal{err} }

// producer is the workload.Client of a producer.
type producer struct {
	report  func(workload.Event)
	publish Publish
	sends   chan *send
}

// NewProducer returns the client of a producer. Calls of publish do not wait for
// each other.
func NewProducer(report func(workload.Event), publish Publish) workload.Client {
	p := &producer{report: report, publish: publish, sends: make(chan *send, queued)}
	go p.run()
	return p
}

// Check implements workload.Limited. A producer carries out sends only; whether its Publish
// honours delays and batches is for Implementing to say.
func (p *producer) Check(e workload.Effect) error {
	if err := check(e, target.Defer, target.Batch); err != nil || e.Kind == workload.FxSend {
		return err
	}
	return fmt.Errorf("%w: a producer was given an effect of kind %d", errors.ErrUnsupported, e.Kind)
}

// Carry implements workload.Client. It panics on an effect that Check refuses.
func (p *producer) Carry(e workload.Effect) {
	mustSupport(p, e)
	s := &send{Effect: e, report: p.report}
	s.mu.Lock() // the timer may fire at once
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(time.Duration(e.Deadline-stream.Now()), s.expire)
	p.sends <- s
}

// Stop implements workload.Client. It has nothing to end: the workload waits for
// its sends.
func (p *producer) Stop() { p.report(workload.Event{Kind: workload.EvStop}) }

func (p *producer) run() {
	places := make(chan struct{}, atOnce)
	for s := range p.sends {
		places <- struct{}{}
		go func() {
			defer func() { <-places }()
			if !s.begin() {
				return
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Duration(s.Deadline-stream.Now())+lateness)
			defer cancel()
			s.end(p.publish(ctx, s.Effect))
		}()
	}
}

// send is a publish. It is answered when its deadline passes, if not before, and
// then once more if there is more to say.
type send struct {
	workload.Effect
	report func(workload.Event)
	timer  *time.Timer

	mu    sync.Mutex
	begun bool // it may arrive
	told  bool // it was answered
	late  bool // by its deadline
}

// begin marks the send as under way, unless its time has passed.
func (s *send) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.begun = !s.told
	return s.begun
}

func (s *send) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.told:
		return
	case s.begun:
		s.tell(workload.EvUnknown, "no answer in time", nil)
	default:
		s.tell(workload.EvFail, fmt.Sprintf("not sent: %d others wait for an answer", atOnce), nil)
	}
	s.late = true
}

// end answers with what the call has come to.
func (s *send) end(positions []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer.Stop()
	kind, text := workload.EvAck, ""
	if err != nil {
		kind, text = workload.EvUnknown, err.Error()
		if _, sure := errors.AsType[refusal](err); sure {
			kind = workload.EvFail
		}
	}
	if !s.told || s.late && kind != workload.EvUnknown {
		s.tell(kind, text, positions)
	}
}

func (s *send) tell(kind workload.EventKind, text string, positions []string) {
	s.told = true
	for i, one := range s.Sends {
		e := workload.Event{Kind: kind, ID: one.ID, Try: one.Try, Text: text}
		if i < len(positions) {
			e.Position = positions[i]
		}
		s.report(e)
	}
}
