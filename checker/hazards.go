package checker

import (
	"cmp"
	"slices"

	"pestle/history"
	"pestle/internal/runnote"
)

// This file derives the hazards from the history. outages.go has the evidence of those that end a
// broker, failovers.go of those in a running cluster, delays.go of delayed messages, connection_losses.go
// of broken connections, and this file of those that hold a message.

// hazards collects the evidence of all hazards. It reports no violation.
type hazards struct {
	run       *run
	outages   outages
	failovers failovers
	delays    delays
	broken    connectionLosses
	replicas  *replicaBacklog
	holders   []holder // By the index of the consumer.

	abandoned abandoned
	expired   int64
}

// abandoned counts the deliveries whose consumer died holding them.
type abandoned struct {
	all        int64
	shared     int64 // Those on a channel with several consumers.
	handedOver int64 // Those of shared that did not wait for the dead consumer to return.
}

// add counts a delivery. waited says that the message came back only once the dead consumer had.
func (a *abandoned) add(s *stream, waited bool) {
	a.all++
	if len(s.consumers) > 1 {
		a.shared++
		if !waited {
			a.handedOver++
		}
	}
}

// evidence returns the number of redeliveries that count. If another consumer could have taken
// over, one must have, or the broker may keep a dead consumer's messages until that consumer returns.
func (a *abandoned) evidence() int64 {
	if a.shared > 0 {
		return a.handedOver
	}
	return a.all
}

// holder is the life of a consumer's process.
type holder struct {
	startedAt   int64
	connectedAt int64 // Time of its latest start or connection to any broker.
	diedAt      int64 // Time of its latest kill or crash; 0 if it had none.
}

func newHazards(r *run) hazards {
	return hazards{run: r, outages: outages{run: r}, failovers: failovers{run: r}, delays: delays{run: r}, holders: make([]holder, len(r.consumers))}
}

// nodes returns the present number of brokers.
func (r *run) nodes() int { return cmp.Or(r.voters, r.cfg.Hazards.Nodes, len(r.brokers)) }

// note handles the notes that bear on hazards, and ignores the others.
func (h *hazards) note(e *history.Event) {
	switch e.What {
	case history.NoteStarted, history.NoteConnected:
		if by := h.run.consumerByName[e.Src]; by != nil {
			life := &h.holders[by.index]
			life.connectedAt = e.T
			if e.What == history.NoteStarted {
				life.startedAt = e.T
			}
		}
	case history.NoteExited, history.NoteCrashed:
		if by := h.run.consumerByName[e.Target]; by != nil {
			h.holders[by.index].diedAt = e.T
		} else if !h.run.isClient(e.Target) {
			h.outages.exited(h.run.brokers.of(e.Target))
		}
	case history.NoteRestarted:
		h.outages.restarted(h.run.brokers.of(e.Target))
		h.outages.starting(h.run.brokers.of(e.Target), true)
	case history.NoteReady:
		h.outages.starting(h.run.brokers.of(e.Target), false)
	case history.NoteLeads, history.NoteLeader:
		h.failovers.led(runnote.Read[runnote.Leads](e).Group, h.run.brokers.of(e.Target), h.replicas.moving == nil)
	case history.NoteMetMessages:
		h.outages.metMessages(e)
	case history.NoteInstance:
		h.outages.sighted(e)
	}
}

// faultBegan handles a fault that has taken effect. variant is the text of its event.
func (h *hazards) faultBegan(f *fault, variant string) {
	if by := h.run.consumerByName[f.target]; by != nil && f.cause == killed {
		h.holders[by.index].diedAt = h.run.now
	}
	h.broken.faultBegan(h.run, f)
	if !h.run.isClient(f.target) && !h.run.isClient(f.peer) {
		h.outages.faultBegan(f, variant)
		h.failovers.faultBegan(f)
		h.delays.faultBegan(f)
	}
}

func (h *hazards) faultEnded(f *fault) {
	if !h.run.isClient(f.target) && !h.run.isClient(f.peer) {
		h.outages.faultEnded(f)
		h.failovers.faultEnded(f)
	}
}

// delivered handles a delivery of m. d still describes the previous delivery of that copy.
func (h *hazards) delivered(m *message, d *delivery, by *consumer, conn *connection) {
	if h.outages.mayHaveMet(m) {
		h.outages.delivered(m, conn.broker, h.sentAfter(m, d, by, conn))
	}
	h.delays.delivered(m, d, conn.broker)
	switch {
	case h.diedHolding(d):
		h.abandoned.add(h.run.streams[d.stream], by == d.by || h.hasReturned(d))
	case h.outlivedLease(d):
		h.expired++
	}
}

// sentAfter returns a time after which the broker must have sent a delivery that arrives now. An
// earlier one may have waited in the network or in the client while the broker crashed.
func (h *hazards) sentAfter(m *message, d *delivery, by *consumer, conn *connection) int64 {
	life := h.holders[by.index]
	t := max(life.startedAt, conn.openedAt, conn.newest, m.firstAttempt()+m.deferral, d.due)
	if conn.broker == anyBroker {
		t = max(t, life.connectedAt)
	}
	if recently := h.run.now - noticeLag; by.onLink(conn.broker, recently, stalled|networkFault) == 0 {
		t = max(t, recently)
	}
	return t
}

// isHeld reports whether a consumer has received the delivery and not answered it. A broker's
// restart or an election would release the message anyway, so the history must be able to show those.
func (h *hazards) isHeld(d *delivery) bool {
	unanswered := d.consumes > 0 && d.finished == 0 && d.requeuedAt == 0
	return unanswered && d.by != &h.run.unknownConsumer && !h.run.cfg.ForeignFaults
}

// diedHolding reports whether the consumer of an unanswered delivery has died since, and no broker
// has restarted or taken over.
func (h *hazards) diedHolding(d *delivery) bool {
	if !h.isHeld(d) || h.holders[d.by.index].diedAt < d.deliveredAt {
		return false
	}
	return h.run.onBrokers.any.since(d.deliveredAt, gone|connectionLost) == 0 && h.failovers.changedAt < d.deliveredAt
}

// hasReturned reports whether the consumer that died holding a delivery has come back since.
func (h *hazards) hasReturned(d *delivery) bool {
	life := h.holders[d.by.index]
	return life.startedAt > d.deliveredAt || life.connectedAt > life.diedAt
}

// outlivedLease reports whether a delivery was left unanswered for its whole lease, and nothing else
// has happened that could bring the message back.
func (h *hazards) outlivedLease(d *delivery) bool {
	if !h.isHeld(d) || !h.run.leaseOver(d.leased, h.run.now) {
		return false
	}
	const of = anyDisruption &^ (machineStall | badDisk)
	undisturbed := h.run.onBrokers.any.since(d.deliveredAt, of) == 0 && d.by.onLink(anyBroker, d.deliveredAt, of) == 0
	return undisturbed && h.failovers.changedAt < d.deliveredAt
}

// result returns the hazards that apply. Only a run that could have shown a loss tests any. In one
// that has lost or stranded messages, those messages are evidence too.
func (h *hazards) result(couldShowLoss, stranded, unavailable bool) []Hazard {
	scope := h.run.cfg.Hazards
	list := []Hazard{}
	if _, unpromised := h.run.cfg.Unpromised[NoDataLoss]; scope.None || unpromised {
		return list
	}
	seen := h.evidence(stranded)
	clustered := max(h.run.nodes(), scope.Nodes) > 1
	for _, entry := range Hazards() {
		lacksProject := entry.Name == HazardRedeploy && !scope.Redeployable
		if entry.cluster && !clustered || lacksProject || slices.Contains(scope.Inapplicable, entry.Name) {
			continue
		}
		lack := scope.Lacks[entry.Name]
		one := Hazard{Name: entry.Name, Limit: scope.Limits[entry.Name], Needs: lack.Needs, Switch: lack.Switch, Keys: lack.Keys}
		if couldShowLoss || stranded {
			one.Count = seen[entry.Name]
			one.Tested = one.Count > 0
		}
		if one.Tested && entry.Name == HazardLongOutage {
			one.Unserved = h.failovers.longestUnserved()
			// A promise was neither kept nor violated: the outage has ended within an extended deadline.
			if undecided := h.run.cfg.Available && one.Unserved > h.run.cfg.Recovery && !unavailable; undecided {
				one.Count, one.Tested = 0, false
			}
		}
		if entry.Name == HazardReplicaRead {
			_, one.Why = h.replicas.evidence()
		}
		list = append(list, one)
	}
	return list
}

// evidence returns how often each hazard has occurred.
func (h *hazards) evidence(stranded bool) counts {
	seen := counts{HazardLeaseExpiry: h.expired, HazardDelayedMessages: h.delays.count(stranded), HazardConnectionLoss: h.broken.count()}
	seen[HazardReplicaRead], _ = h.replicas.evidence()
	h.failovers.count(seen)
	abandoned, oldestMissing := h.abandoned, int64(never)
	if stranded {
		oldestMissing = h.countStranded(seen, &abandoned)
	}
	seen[HazardRedelivery] = abandoned.evidence()
	h.outages.count(seen, oldestMissing)
	return seen
}

// countStranded counts the deliveries that never came back. It returns when the oldest unfinished
// message was acked.
func (h *hazards) countStranded(seen counts, abandoned *abandoned) (oldest int64) {
	oldest = never
	for m := h.run.waiting.first; m != nil; m = m.next {
		oldest = min(oldest, m.ackedAt)
		for i := range m.deliveries {
			switch d := &m.deliveries[i]; {
			case h.diedHolding(d):
				abandoned.add(h.run.streams[d.stream], false)
			case h.outlivedLease(d):
				seen[HazardLeaseExpiry]++
			}
		}
	}
	return oldest
}
