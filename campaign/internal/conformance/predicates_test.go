package conformance

import (
	"errors"
	"fmt"
	"slices"

	"pestle/history"
)

// minActivity is the minimum number of acks or sends that counts as activity. Producers send 40
// messages per second.
const minActivity = 5

// both returns the names of both producers.
func both() []string { return []string{producer, other} }

// halted checks that the producers kept sending during the interval but stopped getting
// acks: at least the later half of their sends must be unacknowledged at its end. Early
// acks are tolerated, because some are already in flight and stopping a process takes time.
func halted(r *Run, from, to int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		list := r.sends(p, from, to)
		vain := 0 // number of consecutive unacknowledged sends at the end
		for _, s := range list {
			if vain++; s.answer == history.Ack && s.ended <= to {
				vain = 0
			}
		}
		if vain < minActivity || 2*vain < len(list) {
			errs = append(errs, fmt.Errorf("%s sent %d messages between %.3f and %.3f s, and only the last %d got no ack", p, len(list), seconds(from), seconds(to), vain))
		}
	}
	return errors.Join(errs...)
}

// works checks that each producer received acks during the interval.
func works(r *Run, from, to int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		if n := r.count(p, history.Ack, from, to); n < minActivity {
			errs = append(errs, fmt.Errorf("%s got only %d acks between %.3f and %.3f s", p, n, seconds(from), seconds(to)))
		}
	}
	return errors.Join(errs...)
}

// resumes checks that each producer received acks after the fault was healed.
func resumes(r *Run, w Window, producers ...string) error {
	return works(r, w.Ended, w.Next, producers...)
}

// disconnected checks that each producer lost its connection during the interval.
func disconnected(r *Run, from, to int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		if _, ok := r.noted(history.NoteDisconnected, p, "", from, to); !ok {
			errs = append(errs, fmt.Errorf("%s lost no connection between %.3f and %.3f s", p, seconds(from), seconds(to)))
		}
	}
	return errors.Join(errs...)
}

// stayedConnected checks that no producer lost its connection during the interval.
func stayedConnected(r *Run, from, to int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		if e, ok := r.noted(history.NoteDisconnected, p, "", from, to); ok {
			errs = append(errs, fmt.Errorf("%s lost its connection at %.3f s: %s", p, seconds(e.T), e.Text))
		}
	}
	return errors.Join(errs...)
}

// restarted checks that the fault's target restarted and became ready.
func restarted(r *Run, w Window) error {
	if _, ok := r.noted(history.NoteReady, "", w.Fault.Target, w.From, w.Next); !ok {
		return fmt.Errorf("%s is not ready again", w.Fault.Target)
	}
	return nil
}

// notRestarted checks that the fault's target did not restart during the fault.
func notRestarted(r *Run, w Window) error {
	if e, ok := r.noted(history.NoteReady, "", w.Fault.Target, w.Asked, w.Ended); ok {
		return fmt.Errorf("%s was started again at %.3f s", w.Fault.Target, seconds(e.T))
	}
	return nil
}

// orderly checks that the fault's target exited, gracefully if want is true and abruptly
// otherwise.
func orderly(r *Run, w Window, want bool) error {
	switch how, known := r.Orderly[w.Fault.Ref]; {
	case !known:
		return fmt.Errorf("%s has not ended", w.Fault.Target)
	case how != want:
		return fmt.Errorf("%s ended in order: %v, want %v", w.Fault.Target, how, want)
	}
	return nil
}

// intact checks that no consumer received a corrupt message.
func intact(r *Run) error {
	if e, ok := r.noted(history.NoteMalformed, "", "", -hour, hour); ok {
		return fmt.Errorf("%s was delivered damaged at %.3f s: %s", e.ID, seconds(e.T), e.Text)
	}
	return nil
}

const hour = 3600 * second

// refusedOrLost checks that disk damage had a visible effect: the target exited or refused
// to start, or an acknowledged message was never delivered. No consumer may have received
// corrupt data.
func refusedOrLost(r *Run, w Window) error {
	if err := intact(r); err != nil {
		return err
	}
	if _, ended := r.noted(history.NoteExited, "", w.Fault.Target, w.Asked, hour); ended {
		return nil
	}
	if r.lost() == 0 {
		return fmt.Errorf("%s has refused nothing, and lost nothing that it had acknowledged", w.Fault.Target)
	}
	return nil
}

// slower checks that the fault slowed sends down by at least the given factor. It compares
// the fastest send during the fault with the fastest before it, because other load on the
// machine can only slow sends down.
func slower(r *Run, w Window, times int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		during, err1 := quantile(r.waits(p, w.From, w.To), 0)
		before, err2 := quantile(r.waits(p, w.Asked-second, w.Asked), 0)
		if err := errors.Join(err1, err2); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p, err))
		} else if during < times*before {
			errs = append(errs, fmt.Errorf("the quickest send of %s waited %.1f ms, before it %.1f ms: less than %d times as long", p, ms(during), ms(before), times))
		}
	}
	return errors.Join(errs...)
}

// late checks that the 90th percentile of send latency during the fault is at least the
// given duration.
func late(r *Run, w Window, wait int64, producers ...string) error {
	var errs []error
	for _, p := range producers {
		switch most, err := quantile(r.waits(p, w.From, w.Ended), 90); {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", p, err))
		case most < wait:
			errs = append(errs, fmt.Errorf("90 %% of the sends of %s waited at most %.1f ms, want %.1f ms or more", p, ms(most), ms(wait)))
		}
	}
	return errors.Join(errs...)
}

// separated checks that the first producer was cut off without losing its connection and
// resumed afterwards, and that the other producer was unaffected.
func separated(r *Run, w Window) error {
	return errors.Join(
		halted(r, w.From, w.To, producer), stayedConnected(r, w.Asked, w.To, producer),
		works(r, w.From, w.To, other), resumes(r, w, producer), notRestarted(r, w))
}

// redelivery records the actual and the requested delay of a requeued message, on the
// consumer's clock.
type redelivery struct {
	began, took, wanted int64
	came                bool
}

// comebacks returns the requested and actual delay of each message that the consumer
// requeued with a delay during the interval.
func (r *Run) comebacks(consumer string, from, to int64) []redelivery {
	var list []redelivery
	open := map[string]int{}
	for _, e := range r.Events {
		if e.Src != consumer {
			continue
		}
		switch i, waits := open[e.ID]; {
		case e.Ev == history.Requeue && e.T >= from && e.T <= to && e.Defer > 0:
			open[e.ID] = len(list)
			list = append(list, redelivery{began: e.T, wanted: e.Defer})
		case e.Ev == history.Consume && waits:
			list[i].took, list[i].came = e.T-list[i].began, true
			delete(open, e.ID)
		}
	}
	return list
}

// connectedBy returns when a client connected, according to the broker's wall clock. It
// reads the /stats sample closest to the given time: the preceding one if the last argument
// is true, and otherwise the following one.
func (r *Run) connectedBy(broker, of string, moment int64, before bool) (wall int64, ok bool) {
	samples := slices.Clone(r.Samples)
	slices.SortStableFunc(samples, func(a, b Sample) int { return int(a.T - b.T) })
	for _, s := range samples {
		at, known := s.Connected[of]
		switch {
		case s.Broker != broker || !known:
		case before && s.T < moment:
			wall, ok = at, true
		case !before && s.T > moment:
			return at, true
		}
	}
	return wall, ok
}

func seconds(t int64) float64 { return float64(t) / float64(second) }

func ms(t int64) float64 { return float64(t) / float64(millisecond) }
