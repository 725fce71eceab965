package sim

import (
	"fmt"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/sim/invariant"
)

const (
	// A consumer starves if the other consumers of its channel receive starveMessages in a row,
	// over at least starveTime, although it could take one.
	starveMessages = 30
	starveTime     = second
	// faultLingers is how long after the last fault a consumer may still be affected.
	faultLingers = 2 * second
	// creditTravels is how long after a consumer's event the others may still receive messages
	// that the broker sent before it learned of that consumer's credit.
	creditTravels = 100 * millisecond
)

// shares checks from the outside that the workload's consumers share their channels. Unlike
// the promise checks, it does not rely on a broker's own idea of who has credit.
type shares struct {
	consumers map[string]*share // by process name
	faultAt   int64             // when a fault was last seen to be active
}

// share is what one consumer's history says about its credit.
type share struct {
	// heard has the time of the last sign of life on the connection to each broker. After a
	// fault, a connection may be dead although the consumer has not noticed yet.
	heard      map[string]int64
	unanswered int
	noCredit   bool  // its RDY count is 0
	busyUntil  int64 // until then it may not read, or the broker may not know of any credit
	passed     int   // deliveries to others since its own last event
	since      int64 // time of the first of them
}

// checkShares follows an event of the history, and reports a consumer that starves.
func (w *world) checkShares(now int64, e *history.Event) {
	s := &w.shares
	if len(w.active) > 0 || e.Ev == history.Fault {
		s.faultAt = now
	}
	if s.consumers == nil {
		s.consumers = map[string]*share{}
		for _, c := range w.plan.Workload.Consumers {
			s.consumers[c.Name] = &share{heard: map[string]int64{}}
		}
	}
	own := s.consumers[e.Src]
	if own == nil || e.What == history.NoteTick {
		return
	}
	if own.follow(e, w.plan.Workload.MsgTimeout); e.Ev != history.Consume || w.watch.over() {
		return
	}
	for _, c := range w.plan.Workload.Consumers {
		x := s.consumers[c.Name]
		if x == own || c.Channel != e.Channel {
			continue
		}
		if s.faultAt > 0 && now < s.faultAt+faultLingers || x.heard[e.Target] <= s.faultAt || !w.process(c.Name).running {
			x.passed = 0
			continue
		}
		if x.passOver(now) {
			w.reportViolation(now, e.Target, &invariant.Breach{Name: invariant.FairShare, Detail: fmt.Sprintf(
				"%s is connected and idle, but for %d ms all %d messages of channel %s went to other consumers", c.Name, (now-x.since)/millisecond, x.passed, c.Channel)})
			return
		}
	}
}

// passOver records a delivery to another consumer, and reports whether this one starves.
func (x *share) passOver(now int64) bool {
	if x.noCredit || x.unanswered > 0 || now < x.busyUntil {
		x.passed = 0
		return false
	}
	if x.passed++; x.passed == 1 {
		x.since = now
	}
	return x.passed >= starveMessages && now-x.since >= starveTime
}

func (x *share) follow(e *history.Event, msgTimeout int64) {
	x.passed, x.busyUntil = 0, max(x.busyUntil, e.T+creditTravels)
	switch {
	case e.Ev == history.Consume:
		x.unanswered, x.heard[e.Target] = x.unanswered+1, e.T
	case e.Ev == history.Finish, e.Ev == history.Requeue:
		x.unanswered = max(0, x.unanswered-1)
	case e.What == history.NoteForgot, e.What == history.NoteHungUp:
		x.unanswered, x.busyUntil = max(0, x.unanswered-1), max(x.busyUntil, e.T+msgTimeout)
	case e.What == history.NoteDeaf:
		x.busyUntil = max(x.busyUntil, e.T+runnote.Read[runnote.Deaf](e).For)
	case e.What == history.NoteCredit:
		x.noCredit = runnote.Read[runnote.Credit](e).Ready == 0
	case e.What == history.NoteConnected:
		x.heard[e.Target] = e.T
	case e.What == history.NoteDisconnected:
		delete(x.heard, e.Target)
	case e.What == history.NoteStarted:
		*x = share{heard: map[string]int64{}}
	}
}
