package checker

import (
	"cmp"
	"slices"

	"pestle/hazards"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file tells the observers of the hazards what happens in a history. outages.go, leaders.go and
// holds.go track what several of them need, and hazard_view.go answers their questions.

// hazardLog collects the evidence of all hazards. It reports no violation.
type hazardLog struct {
	run       *run
	observers []hazards.Observer // In the order of hazards.All.
	outages   outages
	leaders   leaders
	holds     holds
	replicas  *replicaBacklog
	failover  *hazards.Failover

	// The observers' functions for the frequent events.
	sent  []func(producer string, size int)
	acked []func(producer string, size int)
}

func (h *hazardLog) start(r *run, replicas *replicaBacklog) {
	*h = hazardLog{run: r, outages: outages{run: r}, leaders: leaders{run: r}, replicas: replicas}
	h.holds = holds{run: r, leaders: &h.leaders, lives: make([]consumerLife, len(r.consumers))}
	for _, hazard := range hazards.All() {
		o := hazard.Observe(hazardView{h})
		h.observers = append(h.observers, o)
		if o.Sent != nil {
			h.sent = append(h.sent, o.Sent)
		}
		if o.Acked != nil {
			h.acked = append(h.acked, o.Acked)
		}
	}
}

// tell passes an event to each observer that has the function which handler selects.
func tell[Event any](h *hazardLog, event Event, handler func(*hazards.Observer) func(Event)) {
	for i := range h.observers {
		if handle := handler(&h.observers[i]); handle != nil {
			handle(event)
		}
	}
}

// nodes returns the present number of brokers.
func (r *run) nodes() int { return cmp.Or(r.voters, r.cfg.Hazards.Nodes, len(r.brokers)) }

// note handles the notes that bear on hazards, and ignores the others.
func (h *hazardLog) note(e *history.Event) {
	h.holds.note(e)
	switch e.What {
	case history.NoteExited, history.NoteCrashed:
		if !h.run.isClient(e.Target) {
			tell(h, h.run.brokers.of(e.Target), func(o *hazards.Observer) func(int) { return o.Exited })
		}
	case history.NoteRestarted:
		broker := h.run.brokers.of(e.Target)
		h.outages.restarted(broker)
		tell(h, broker, func(o *hazards.Observer) func(int) { return o.Restarted })
	case history.NoteReady:
		tell(h, h.run.brokers.of(e.Target), func(o *hazards.Observer) func(int) { return o.Ready })
	case history.NoteLeads, history.NoteLeader:
		change, isChange := h.leaders.led(runnote.Read[runnote.Leads](e).Group, h.run.brokers.of(e.Target))
		if isChange {
			tell(h, change, func(o *hazards.Observer) func(hazards.Replacement) { return o.Replaced })
		}
	case history.NoteLeaderAsked, history.NoteLeaderSettled, history.NoteReplicasAsked:
		h.leaders.asked(e)
	case history.NoteReplicaRead:
		if e.Text == "" {
			tell(h, h.run.brokers.of(e.Target), func(o *hazards.Observer) func(int) { return o.ReplicaRead })
		}
	case history.NoteReceived:
		note := runnote.Read[runnote.Received](e)
		received := hazards.Received{Broker: h.run.brokers.of(note.Broker), Bytes: int64(note.Bytes)}
		tell(h, received, func(o *hazards.Observer) func(hazards.Received) { return o.Struck })
	case history.NoteMemoryLimited:
		tell(h, e.Text, func(o *hazards.Observer) func(string) { return o.MemoryLimited })
	case history.NoteMemoryFull:
		tell(h, h.run.brokers.of(e.Target), func(o *hazards.Observer) func(int) { return o.MemoryFull })
	case history.NoteMetMessages:
		for _, f := range h.run.faults.byRef[e.Ref] {
			h.failedCall(f)
		}
	case history.NoteInstance:
		h.outages.sighted(e)
	}
}

func (h *hazardLog) hitsClient(f *fault) bool {
	return h.run.isClient(f.target) || h.run.isClient(f.peer)
}

// faultBegan handles a fault that has taken effect. variant is the text of its event.
func (h *hazardLog) faultBegan(f *fault, variant string) {
	f.observed = hazards.Fault{
		Spec: &f.spec, Target: f.target, Peer: f.peer, Began: f.began, UndoesDirectories: variant == history.UndoesDirectories,
		IsVoid: func() bool { return f.isVoid(h.run.now) },
	}
	if h.hitsClient(f) {
		h.holds.faultBegan(f)
		tell(h, &f.observed, func(o *hazards.Observer) func(*hazards.Fault) { return o.HitClient })
		return
	}
	f.observed.Broker = h.run.brokers.of(f.target)
	f.observed.OtherEnd = h.run.brokers.of(f.peer)
	if f.spec.Kills() { // for no-data-loss
		h.outages.add(new(hazards.OutageOf(hazardView{h}, &f.observed)), f.spec.Kind)
	}
	h.leaders.faultBegan(f)
	tell(h, &f.observed, func(o *hazards.Observer) func(*hazards.Fault) { return o.FaultBegan })
	if variant != history.KeepsData && variant != history.OnOtherFiles {
		h.failedCall(f)
	}
}

// failedCall handles a fault that has met a file with messages.
func (h *hazardLog) failedCall(f *fault) {
	if f.spec.Fails != "" {
		tell(h, &f.observed, func(o *hazards.Observer) func(*hazards.Fault) { return o.FailedCall })
	}
}

func (h *hazardLog) faultEnded(f *fault) {
	if h.hitsClient(f) {
		return
	}
	if f.spec.Ends {
		h.outages.restarted(f.observed.Broker)
	}
	tell(h, &f.observed, func(o *hazards.Observer) func(*hazards.Fault) { return o.FaultEnded })
}

// attempted handles the start of a send.
func (h *hazardLog) attempted(p *producer, size int) {
	for _, sent := range h.sent {
		sent(p.name, size)
	}
}

// retried handles a further send of a message.
func (h *hazardLog) retried(m *message) {
	if m.unknown > 0 && m.acked == 0 {
		tell(h, m.firstAttempt(), func(o *hazards.Observer) func(int64) { return o.Resent })
	}
}

func (h *hazardLog) acknowledged(producer string, size int) {
	h.leaders.ackedAt = h.run.now
	for _, acked := range h.acked {
		acked(producer, size)
	}
}

// delivered handles a delivery of m. d still describes the previous delivery of that copy.
func (h *hazardLog) delivered(m *message, d *delivery, by *consumer, conn *connection) {
	if h.outages.mayHaveMet(m) {
		h.outages.delivered(m, conn.broker, h.holds.sentAfter(m, d, by, conn))
	}
	if delay := delayOf(m, d); delay.From < delay.To {
		delay.Broker = conn.broker
		tell(h, delay, func(o *hazards.Observer) func(hazards.Delay) { return o.Released })
	}
	if h.holds.isHeld(d) {
		hold := h.holds.describe(d)
		hold.Returned = by == d.by || h.holds.hasReturned(d)
		if by != d.by && h.holds.lives[by.index].assignedAt > d.deliveredAt {
			hold.ReassignedTo = by.name
		}
		tell(h, hold, func(o *hazards.Observer) func(hazards.Hold) { return o.Redelivered })
	}
}

// delayOf returns the time for which the broker must keep a copy of m back, before its next delivery.
// It is empty if there is none.
func delayOf(m *message, d *delivery) hazards.Delay {
	switch {
	case m.acked == 0:
		return hazards.Delay{}
	case d.consumes == 0:
		return hazards.Delay{From: m.ackedLast, To: m.firstAttempt() + m.deferral}
	case d.requeuedAt > 0: // A consumer records a requeue before it sends it.
		return hazards.Delay{From: max(m.ackedLast, d.requeuedAt+crossingTime), To: d.due}
	}
	return hazards.Delay{}
}

// result returns the hazards that apply. Only a run that could have shown a loss tests any. In one
// that has lost or stranded messages, those messages are evidence too.
func (h *hazardLog) result(couldShowLoss, stranded, unavailable bool) []Hazard {
	scope, list := h.run.cfg.Hazards, []Hazard{}
	if _, unpromised := h.run.cfg.Unpromised[NoDataLoss]; unpromised {
		return list
	}
	end := hazards.End{OldestMissing: never, Unavailable: unavailable, Replicas: h.replicas.describe()}
	if stranded {
		h.addMissing(&end)
	}
	for i, hazard := range hazards.All() {
		if !scope.Applies(hazard, h.run.nodes()) {
			continue
		}
		lack, found := scope.Lacks[hazard.Name], h.observers[i].Evidence(end)
		if found.Inapplicable {
			continue
		}
		one := Hazard{Name: hazard.Name, Limit: scope.Limits[hazard.Name], Why: found.Why, Needs: lack.Needs, Switch: lack.Switch, Keys: lack.Keys}
		if couldShowLoss || stranded {
			one.Tested, one.Count, one.Unserved = found.Count > 0, found.Count, found.Unserved
		}
		list = append(list, one)
	}
	return list
}

// addMissing describes the unfinished messages.
func (h *hazardLog) addMissing(end *hazards.End) {
	neverDelivered := func(a arrival) bool { return a.expected() && !a.consumed }
	for m := h.run.waiting.first; m != nil; m = m.next {
		end.OldestMissing = min(end.OldestMissing, m.ackedAt)
		if slices.ContainsFunc(m.arrivals, neverDelivered) {
			end.Delays = append(end.Delays, delayOf(m, &delivery{}))
		}
		for i := range m.deliveries {
			d := &m.deliveries[i]
			end.Delays = append(end.Delays, delayOf(m, d))
			if h.holds.isHeld(d) {
				end.Holds = append(end.Holds, h.holds.describe(d))
			}
		}
	}
}
