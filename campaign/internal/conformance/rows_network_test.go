package conformance

import (
	"errors"
	"fmt"

	"pestle/faults"
	"pestle/history"
)

const (
	outage   = 800 * millisecond // shorter than every timeout, so no connection is closed
	slowLink = 2000              // bytes per second
	longWay  = 150 * millisecond
)

// networkRows returns the test cases for faults on the link between one producer and the
// broker. The other producer serves as a control.
func networkRows() []Row {
	return []Row{
		{
			Fault: faults.Fault{Kind: faults.Partition, Target: one, For: outage, Shape: faults.Halves, Side: []string{one, other, ordered, shared}},
			Says:  "the producer on the other side gets no ack and is not told; the one on the broker's side goes on",
			Seen:  separated,
		},
		{
			Fault: faults.Fault{Kind: faults.Cut, Target: one, Peer: producer, For: outage},
			Says:  "the producer gets no ack and is not told; the other one goes on",
			Seen:  separated,
		},
		{
			Fault: faults.Fault{Kind: faults.Silence, Target: producer, For: outage},
			Says:  "the producer gets no ack and is not told; the other one goes on",
			Seen:  separated,
		},
		{
			Fault: faults.Fault{Kind: faults.Jam, Target: one, Peer: producer, For: outage},
			Says:  "the producer gets no ack and is not told; then it gets all in a burst, without waiting to send again",
			Seen:  jammed,
		},
		{
			Fault: faults.Fault{Kind: faults.Clog, Target: one, Peer: producer, For: 2 * second, BytesPerSecond: slowLink},
			Says:  "no more than the link carries is acknowledged",
			Rest:  2500 * millisecond,
			Seen:  clogged,
		},
		{
			Fault: faults.Fault{Kind: faults.Latency, Target: one, Peer: producer, For: 1500 * millisecond, Delay: longWay},
			Says:  "a round trip takes twice the delay longer, and is as quick as before afterwards",
			Seen:  farAway,
		},
		{
			Fault: faults.Fault{Kind: faults.Loss, Target: one, Peer: producer, For: 2 * second, Rate: 300},
			Says:  "some sends wait for a packet to be sent again; all are acknowledged",
			Rest:  2500 * millisecond,
			Seen: func(r *Run, w Window) error {
				return errors.Join(late(r, w, 100*millisecond, producer), stayedConnected(r, w.Asked, w.Ended, producer), works(r, w.From, w.To, other), resumes(r, w, producer))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.Reorder, Target: one, Peer: producer, For: 1500 * millisecond, Rate: 500, Delay: 100 * millisecond},
			Says:  "some sends wait for a packet that was overtaken; the connection stands",
			Seen: func(r *Run, w Window) error {
				return errors.Join(late(r, w, 50*millisecond, producer), stayedConnected(r, w.Asked, w.Ended, producer), works(r, w.From, w.To, other), resumes(r, w, producer))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.Refuse, Target: one, Peer: producer, For: second},
			Says:  "the producer loses its connection, is refused a new one, and gets one afterwards",
			Seen:  refused,
		},
		{
			Fault: faults.Fault{Kind: faults.Reset, Target: producer},
			Says:  "the producer loses its connection and has another one at once",
			Rest:  2500 * millisecond,
			Seen:  torn,
		},
		{
			Fault: faults.Fault{Kind: faults.HalfOpen, Target: one, For: outage},
			Says:  "the producers get no ack and are told only afterwards",
			Rest:  2500 * millisecond,
			Seen: func(r *Run, w Window) error {
				return errors.Join(
					stayedConnected(r, w.Asked, w.To, both()...), halted(r, w.From, w.To, both()...),
					disconnected(r, w.To, w.Next, both()...), notRestarted(r, w), resumes(r, w, both()...))
			},
		},
	}
}

func jammed(r *Run, w Window) error {
	const burst = 350 * millisecond
	tried := r.count(producer, history.Attempt, w.From, w.To)
	if n := r.count(producer, history.Ack, w.To, w.Ended+burst); 2*n < tried {
		return fmt.Errorf("of %d sends of %s only %d were acknowledged in a burst", tried, producer, n)
	}
	return separated(r, w)
}

func clogged(r *Run, w Window) error {
	const message = 200 // minimum message size, in bytes
	n := int64(len(r.waits(producer, w.From, w.To)))
	if most := slowLink*(w.To-w.From)/second/message + 1; n > most {
		return fmt.Errorf("%s got %d acks; its link carries %d messages", producer, n, most)
	}
	return errors.Join(works(r, w.From, w.To, other), stayedConnected(r, w.Asked, w.Ended, producer), resumes(r, w, producer))
}

func farAway(r *Run, w Window) error {
	during, err1 := quantile(r.waits(producer, w.From, w.To), 0)
	before, err2 := quantile(r.waits(producer, w.Asked-second, w.Asked), 0)
	after, err3 := quantile(r.waits(producer, w.Ended, w.Next), 0)
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return err
	case during < 2*longWay || during > 3*longWay:
		return fmt.Errorf("the quickest send of %s waited %.1f ms, want %.1f ms", producer, ms(during), ms(2*longWay))
	case after > longWay || before > longWay:
		return fmt.Errorf("the quickest send of %s waited %.1f ms before it and %.1f ms after it", producer, ms(before), ms(after))
	}
	return nil
}

func refused(r *Run, w Window) error {
	var errs []error
	if n := answered(r.sends(producer, w.Asked, w.To), "refused"); n == 0 {
		errs = append(errs, fmt.Errorf("%s was not refused a connection", producer))
	}
	if _, ok := r.noted(history.NoteConnected, producer, "", w.To, w.Next); !ok {
		errs = append(errs, fmt.Errorf("%s has no connection afterwards", producer))
	}
	return errors.Join(append(errs, disconnected(r, w.Asked, w.To, producer), halted(r, w.From, w.To, producer),
		works(r, w.From, w.To, other), resumes(r, w, producer), notRestarted(r, w))...)
}

func torn(r *Run, w Window) error {
	if _, ok := r.noted(history.NoteConnected, producer, "", w.Asked, w.Next); !ok {
		return fmt.Errorf("%s has made no new connection", producer)
	}
	return errors.Join(disconnected(r, w.Asked, w.Next, producer), stayedConnected(r, w.Asked, w.Next, other), resumes(r, w, producer))
}
