package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/workload"
)

// This file decides whether the conditions of an episode's faults hold.

const (
	// rushMessages bounds the extra messages that a producer sends so that a blow meets a publish.
	rushMessages = 150
	// longMessages is the number of long messages that a producer sends so that a reset meets one.
	longMessages = 4
	// mostFloodBytes bounds a large backlog. It leaves room below 256 MiB for the sends that are under way.
	mostFloodBytes = 224 << 20
	// delayLeft is the part of its delay that a message must have left, so that a slow blow still meets it.
	delayLeft = 2 * second
	// replacementEvery is the pause between the status polls that look for a new leader.
	replacementEvery = 200 * millisecond
)

// wait is the progress through a list of conditions.
type wait struct {
	done        int   // number of conditions that have held or timed out
	begun       bool  // the wait for the next one has begun
	since       int64 // when it began, on the clock of Machine.activeTime
	sends, acks int64 // the ledger's counts at that time
	bytes       int64
	healthyAcks int64
}

// meetsAll reports whether each condition in turn has held or timed out. ending is the fault that ends
// then, or nil if a step starts.
func (m *Machine) meetsAll(conditions []faults.Condition, w *wait, ending *action) bool {
	for w.done < len(conditions) {
		c := conditions[w.done]
		if !w.begun {
			ledger := m.episodes.messages
			*w = wait{done: w.done, begun: true, since: m.activeTime(), sends: ledger.Sends(), acks: ledger.Acks(), bytes: ledger.Bytes()}
			w.healthyAcks = m.episodes.healthyAcks.count
			m.prepare(c, conditions[w.done+1:])
		}
		since := w.since
		if c.For == faults.CaughtUp {
			since = m.afterStalls(since)
		}
		if !m.holds(c, w, ending) && !m.timedOut(since, c.Within) {
			return false
		}
		isLast := w.done+1 == len(conditions)
		endsFlood := c.For == faults.Large && isLast || c.For == faults.Filled // a stop could overtake the next flood
		if endsFlood || c.For == faults.Outrun {
			m.tellForEpisode(m.clients(faults.Producer), Effect{Kind: Flood})
		}
		*w = wait{done: w.done + 1}
	}
	return true
}

// endsOnEvidence reports whether a fault has conditions for its end, and has met them.
func (m *Machine) endsOnEvidence(a *action) bool {
	return len(a.fault.Until) > 0 && m.meetsAll(a.fault.Until, &a.until, a)
}

// prepare makes the clients bring the messages into a state. Extra messages make that independent of the
// workload's rate. later holds the conditions that follow.
func (m *Machine) prepare(c faults.Condition, later []faults.Condition) {
	e, producers := &m.episodes.current, m.clients(faults.Producer)
	rush := func(count int64) { m.tellForEpisode(producers, Effect{Kind: Rush, Count: int(count)}) }
	switch c.For {
	case faults.Empty, faults.Idle:
		m.tellForEpisode(producers, Effect{Kind: Hold})
	case faults.Publishing:
		rush(rushMessages)
	case faults.Waiting:
		rush(2 * c.Count)
	case faults.Held:
		holders := m.consumersOf(e.Channel)
		if e.KeepsConsumers() {
			holders = m.clients(faults.Consumer)
		}
		m.tellForEpisode(holders, Effect{Kind: Hold})
		rush(2 * c.Count)
	case faults.Delayed: // a tenth of the messages is delayed
		if m.messagesIn(c.For, m.now+delayLeft) < c.Count {
			rush(40 * c.Count)
		}
	case faults.Large:
		m.flood(c.Count, later)
	case faults.Filled:
		m.fillMemory()
	case faults.Relieved:
		m.setMemory(RestoreMemory)
	case faults.Long:
		m.tellForEpisode(producers, Effect{Kind: RushLong, Count: longMessages})
	case faults.Survived:
		m.beginFailover(c)
	case faults.Outrun:
		m.tellForEpisode(producers, Effect{Kind: RushLong, Count: int(c.Count)})
	case faults.Repairing:
		e.repair.isUnderWay = true
	case faults.TakenOver:
		if e.Rebalances() {
			m.releaseOtherMembers()
		}
	case faults.Answered:
		m.tellForEpisode(m.clients(faults.Consumer), Effect{Kind: Release})
	}
}

// flood makes the producers send until the episode has that many acks. Some sends may be refused.
func (m *Machine) flood(count int64, later []faults.Condition) {
	if e := &m.episodes.current; !e.floods {
		e.floods = true
		m.record(history.Event{Ev: history.Note, What: history.NoteFlood, Ref: e.number})
		m.spareMemory(later)
	}
	m.tellForEpisode(m.clients(faults.Producer), Effect{Kind: Flood, Count: int(2 * count)})
}

// clients returns the processes of a role that the run still starts.
func (m *Machine) clients(role faults.Role) []*process {
	return slices.DeleteFunc(slices.Clone(m.processes), func(p *process) bool { return p.Role != role || p.retired })
}

func (m *Machine) tellForEpisode(clients []*process, e Effect) {
	for _, p := range clients {
		if p.ready && !p.asked {
			e.Process = p.Name
			m.do(e)
			m.episodes.current.markTold(p)
		}
	}
}

func (e *episode) markTold(p *process) {
	if !slices.Contains(e.told, p) {
		e.told = append(e.told, p)
	}
}

// releaseClients returns the clients to their usual pace. A killed one starts with that pace.
func (m *Machine) releaseClients() {
	for _, p := range m.episodes.current.told {
		if p.ready && !p.asked {
			m.do(Effect{Kind: Release, Process: p.Name})
		}
	}
	m.episodes.current.told = nil
}

// holds reports whether the run has the evidence of a condition.
func (m *Machine) holds(c faults.Condition, w *wait, ending *action) bool {
	e, ledger := &m.episodes.current, m.episodes.messages
	onBroker := func(a *action) bool { return a.on.Role == faults.Broker }
	switch c.For {
	case faults.Empty:
		told := m.activeTime() >= w.since+5*evidenceEvery // a producer may have started a message before it read the command
		return told && ledger.Unfinished() == 0
	case faults.Publishing:
		return ledger.Sends() >= w.sends+c.Count || m.activeTime() > w.since && ledger.Publishing(m.now) >= c.Count
	case faults.Held: // the consumers may be about to answer the earlier deliveries
		return ledger.HeldSince(e.Channel, e.began) >= c.Count
	case faults.Waiting, faults.Delayed:
		return m.messagesIn(c.For, m.now+delayLeft) >= c.Count
	case faults.Large:
		return ledger.Acks()-e.acksBefore >= c.Count || ledger.Bytes()-e.bytesBefore >= mostFloodBytes || e.memory.isFull
	case faults.Filled:
		return m.hasFilledMemory(w)
	case faults.Relieved:
		return !m.episodes.memoryIsLimited || e.memory.isRestored
	case faults.Answered:
		return m.messagesIn(faults.Held, m.now) == 0
	case faults.Served:
		return m.serves()
	case faults.Survived:
		return m.failoverIsOver(c.Count)
	case faults.Elapsed, faults.Idle:
		return false
	case faults.Sends:
		if e.impairedAt == 0 {
			w.sends = ledger.Sends()
		}
		return ledger.Sends() >= w.sends+c.Count
	case faults.Acks, faults.Long:
		return ledger.Acks() >= w.acks+c.Count
	case faults.Replaced:
		return m.isReplaced(w)
	case faults.Struck:
		return m.hasStruck()
	case faults.Healed:
		return !slices.ContainsFunc(m.actions, onBroker)
	case faults.Restarted: // a step that waits for this is itself a blow that is left
		return m.blowsHaveEnded() && (ending == nil || !m.hasBlowsLeft())
	case faults.Started:
		return m.hasStruck() && m.blowsHaveEnded() && !slices.ContainsFunc(e.blows, isStarting)
	case faults.Steps:
		return ending == nil || e.inForce >= ending.step+int(c.Count) || e.inForce == e.steps && !m.hasStepsLeft()
	case faults.Outrun:
		return ledger.Acks() >= w.acks+c.Count && ledger.Bytes() >= w.bytes+c.Count*workload.LongSize
	case faults.Repairing:
		return m.hasReceived(c.Count)
	case faults.CaughtUp:
		return m.hasCaughtUp()
	case faults.Repaired:
		return e.repair.stage == repaired
	case faults.TakenOver:
		return e.holder == nil || ledger.Held(e.Channel, e.holder.Name) == 0
	}
	return true
}

// messagesIn returns the number of messages in a state. A delayed one must be due after the given time.
func (m *Machine) messagesIn(state faults.Evidence, dueAfter int64) (n int64) {
	e, ledger := &m.episodes.current, m.episodes.messages
	switch state {
	case faults.Empty:
		return ledger.Unfinished()
	case faults.Large: // the consumers of the episode's channel may hold some of them
		return ledger.Waiting(e.Channel, e.began) + m.messagesIn(faults.Held, dueAfter)
	case faults.Waiting:
		return ledger.Waiting(e.Channel, e.began)
	case faults.Delayed:
		return ledger.Delayed(dueAfter)
	case faults.Held:
		for _, p := range m.consumersOf(e.Channel) {
			n += ledger.Held(e.Channel, p.Name)
		}
	}
	return n
}

// hasStruck reports whether the episode's blow is in force, or none will come.
func (m *Machine) hasStruck() bool {
	blows := m.episodes.current.blows
	return len(blows) > 0 && m.areInForce(blows) || len(blows) == 0 && !m.hasBlowsLeft()
}

// hasBlowsLeft reports whether a step of the episode in progress has yet to hit a broker.
func (m *Machine) hasBlowsLeft() bool {
	for _, s := range m.episodes.steps {
		if len(s.faults) == 0 || s.faults[0].IfUnserved {
			return m.scheduler.Pending(s.at)
		}
		if s.faults[0].OnBroker() {
			return true
		}
	}
	return false
}

// hasStepsLeft reports whether the episode in progress has a step that has not begun.
func (m *Machine) hasStepsLeft() bool {
	return len(m.episodes.steps) > 0 && len(m.episodes.steps[0].faults) > 0
}

func (m *Machine) blowsHaveEnded() bool {
	return !slices.ContainsFunc(m.episodes.current.blows, func(a *action) bool { return slices.Contains(m.actions, a) })
}

// isStarting reports whether the target of a fault runs, and is not ready yet.
func isStarting(a *action) bool { return a.on.running && !a.on.ready }
