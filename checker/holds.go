package checker

import (
	"pestle/hazards"
	"pestle/history"
)

// holds says what has happened since a consumer received a message that it has not answered.
type holds struct {
	run     *run
	leaders *leaders
	lives   []consumerLife // By the index of the consumer.
}

// consumerLife holds the latest events of a consumer's process.
type consumerLife struct {
	startedAt   int64
	connectedAt int64 // Time of its latest start or connection to any broker.
	diedAt      int64 // Time of its latest kill or crash; 0 if it had none.
	assignedAt  int64 // Time when it was last assigned a partition.
}

func (h *holds) note(e *history.Event) {
	switch e.What {
	case history.NoteStarted, history.NoteConnected:
		if by := h.run.consumerByName[e.Src]; by != nil {
			life := &h.lives[by.index]
			life.connectedAt = e.T
			if e.What == history.NoteStarted {
				life.startedAt = e.T
			}
		}
	case history.NoteAssigned:
		if by := h.run.consumerByName[e.Src]; by != nil {
			h.lives[by.index].assignedAt = e.T
		}
	case history.NoteExited, history.NoteCrashed:
		if by := h.run.consumerByName[e.Target]; by != nil {
			h.lives[by.index].diedAt = e.T
		}
	}
}

func (h *holds) faultBegan(f *fault) {
	if by := h.run.consumerByName[f.target]; by != nil && f.spec.Kills() {
		h.lives[by.index].diedAt = h.run.now
	}
}

// sentAfter returns a time after which the broker must have sent a delivery that arrives now. An
// earlier one may have waited in the network or in the client while the broker crashed.
func (h *holds) sentAfter(m *message, d *delivery, by *consumer, conn *connection) int64 {
	life := h.lives[by.index]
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
func (h *holds) isHeld(d *delivery) bool {
	unanswered := d.consumes > 0 && d.finished == 0 && d.requeuedAt == 0
	return unanswered && d.by != &h.run.unknownConsumer && !h.run.cfg.ForeignFaults
}

// describe says what has happened since a held delivery, apart from the return of its consumer.
func (h *holds) describe(d *delivery) hazards.Hold {
	const disturbing = anyDisruption &^ (machineStall | badDisk)
	brokers := &h.run.onBrokers.any
	return hazards.Hold{
		Consumer:     d.by.name,
		Since:        d.deliveredAt,
		Shared:       len(h.run.streams[d.stream].consumers) > 1,
		Died:         h.lives[d.by.index].diedAt >= d.deliveredAt,
		LeaseIsOver:  h.run.leaseOver(d.leased, h.run.now),
		BrokerChange: brokers.since(d.deliveredAt, gone|connectionLost) != 0 || h.leaders.changedAt >= d.deliveredAt,
		Disturbed:    brokers.since(d.deliveredAt, disturbing) != 0 || d.by.onLink(anyBroker, d.deliveredAt, disturbing) != 0,
	}
}

// hasReturned reports whether the consumer that died holding a delivery has come back since.
func (h *holds) hasReturned(d *delivery) bool {
	life := h.lives[d.by.index]
	return life.startedAt > d.deliveredAt || life.connectedAt > life.diedAt
}
