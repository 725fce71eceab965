package antithesis

import (
	"fmt"
	"time"

	"pestle/checker"
	"pestle/history"
)

// This file decides whether producers and consumers made progress while the faults were stopped.
// The checker's own rules do not fit, because they expect clients that run for the whole test.

// enoughMessages is the number of different messages that count as progress. One would not show
// that a broker keeps working.
const enoughMessages = 10

// window is a time without faults in which one of the two progress properties was checked.
// Times are in nanoseconds on the history's clock.
type window struct {
	Property string  `json:"property"`
	Began    int64   `json:"began"`
	Ended    int64   `json:"ended"`
	Bound    int64   `json:"bound"`
	Tallies  []tally `json:"tallies"`
}

// tally counts the acks of the producer, or the deliveries of one channel.
type tally struct {
	Channel  string `json:"channel,omitempty"` // "" for the producer
	Messages int    `json:"messages"`
}

func (t tally) isEnough() bool { return t.Messages >= enoughMessages }

func newWindow(property string, now int64, bound time.Duration) window {
	w := window{Property: property, Began: now, Ended: now, Bound: int64(bound)}
	if property == checker.ProducerProgress {
		w.Tallies = []tally{{}}
		return w
	}
	for _, channel := range channels() {
		w.Tallies = append(w.Tallies, tally{Channel: channel})
	}
	return w
}

// stalled returns the tallies that show no progress.
func (w *window) stalled() (list []tally) {
	for _, t := range w.Tallies {
		if !t.isEnough() {
			list = append(list, t)
		}
	}
	return list
}

func (w *window) holds() bool { return len(w.stalled()) == 0 }

// poll waits briefly, and returns the clients' new events and the time up to which they are complete.
type poll func() (events []history.Event, now int64, err error)

// count tallies events until all show progress or the bound has passed.
func (w *window) count(next poll) error {
	type message struct{ channel, id string }
	counted := map[message]bool{}
	kind := history.Consume
	if w.Property == checker.ProducerProgress {
		kind = history.Ack
	}
	for !w.holds() && w.Ended < w.Began+w.Bound {
		events, now, err := next()
		if err != nil {
			return err
		}
		w.Ended = now
		for _, e := range events {
			m := message{e.Channel, e.ID}
			recovered := e.Ev == history.Consume && e.Attempts == 0 // a killed consumer had received it earlier
			if e.Ev != kind || recovered || e.T < w.Began || e.T > w.Began+w.Bound || counted[m] {
				continue
			}
			counted[m] = true
			for i := range w.Tallies {
				if w.Tallies[i].Channel == e.Channel {
					w.Tallies[i].Messages++
				}
			}
		}
	}
	return nil
}

// violations returns a violation for each tally without progress.
func (w *window) violations() (list []checker.Violation) {
	for _, t := range w.stalled() {
		code, what := "no-ack-in-quiet-window", "a producer that kept sending got acks for"
		if t.Channel != "" {
			code, what = "backlog-stalled", "channel "+t.Channel+" had a backlog, but delivered"
		}
		list = append(list, checker.Violation{
			Channel: t.Channel, T: w.Began + w.Bound, Code: code, Cause: checker.IdentifyCause(w.Property, code, "").Text,
			Detail: fmt.Sprintf("with the faults stopped, %s %d messages in %v; at least %d are required", what, t.Messages, time.Duration(w.Bound), enoughMessages),
		})
	}
	return list
}

// judgeProgress returns the result of a progress property. A window is evidence for a pass only
// if it began after firstFault, the time of the first fault that left a trace.
func judgeProgress(property string, windows []window, firstFault int64) checker.Property {
	p := checker.Property{
		Slug: property, Class: checker.Liveness, Required: true, Status: checker.Pass,
		Obligations: &checker.Obligations{}, Violations: []checker.Violation{},
	}
	var afterFault int64
	for _, w := range windows {
		if w.Property != property {
			continue
		}
		p.Bounds = checker.Bounds{"recovery": w.Bound}
		p.Obligations.Checked += int64(len(w.Tallies))
		p.Violations = append(p.Violations, w.violations()...)
		if w.Began > firstFault {
			afterFault++
		}
	}
	p.Counters = map[string]int64{"quiet-windows": afterFault}
	p.Total = int64(len(p.Violations))
	p.Violations = p.Violations[:min(p.Total, checker.MaxViolations)]
	switch {
	case p.Total > 0:
		p.Status = checker.Fail
	case p.Obligations.Checked == 0:
		p.Status, p.Reason = checker.Inconclusive, "deliveries could not be checked, because the producer made no progress"
	case afterFault == 0:
		p.Status, p.Reason = checker.Inconclusive, "recovery could not be checked, because no restart of a broker and no failed publish was seen"
	}
	return p
}
