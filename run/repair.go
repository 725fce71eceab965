package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file follows the repair of the broker that an episode has made stale. Once its faults have ended, it
// compares the replicas, makes that broker lead, and has the producers send again what got no answer.

const (
	// moveEvery is the pause between two requests for a leader.
	moveEvery = 1500 * millisecond
	// servedAcks is the number of acks that show that the repaired broker serves.
	servedAcks = 8
)

// repair is the state of such an episode.
type repair struct {
	stale       string // the broker; "" until its first fault
	bytesBefore int64  // the ledger's count at that fault
	missed      int64  // the bytes that were sent from then until its link was limited
	isUnderWay  bool   // the next step is the main fault, or a later one
	currentFor  int    // the number of status polls in a row that have shown no broker as behind
	asksForLag  bool   // the status polls must report the replicas that are behind

	stage    repairStage
	wait     wait
	isMoving bool  // a request for a leader has no answer yet
	nextMove int64 // the earliest time of the next one; 0 before the first
}

// repairStage is what an episode does after its last step.
type repairStage uint8

const (
	awaitingRepair repairStage = iota
	comparing
	moving
	resending
	repaired
)

// noteInjection records a fault of a repair that the host is asked to inject.
func (r *repair) noteInjection(a *action, sentBytes int64) {
	switch {
	case a.on.Role != faults.Broker:
	case r.stale == "":
		r.stale, r.bytesBefore = a.on.Name, sentBytes
	case a.fault.MetersRepair():
		r.missed = sentBytes - r.bytesBefore
	}
}

// postponeRetries makes the producers keep back what gets no answer from now on, if the fault a is about to
// make a broker stale.
func (m *Machine) postponeRetries(a *action) {
	e := &m.episodes.current
	if a.fault.IsStep() && e.Repairs() && e.repair.stale == "" && a.on.Role == faults.Broker {
		m.tellAll(faults.Producer, Effect{Kind: Postpone})
	}
}

// noteStatus records the result of a status poll.
func (r *repair) noteStatus(s history.Survey) {
	r.currentFor++
	if !r.asksForLag || len(s.Behind) > 0 {
		r.currentFor = 0
	}
}

// hasReceived reports whether the stale broker has received a percentage of the bytes that it missed.
func (m *Machine) hasReceived(percent int64) bool {
	i := slices.IndexFunc(m.actions, func(a *action) bool { return a.fault.MetersRepair() })
	return i < 0 || 100*m.actions[i].received >= percent*m.episodes.current.repair.missed
}

// recordReceived tells the checker how far a repair had come when the fault a struck it. A slow disk only stretches it.
func (m *Machine) recordReceived(a *action) {
	strikes := a.on.Role == faults.Broker && !a.spec.DelaysDisk
	for _, meter := range m.actions {
		if meter != a && meter.received > 0 && strikes {
			m.record(runnote.Line[history.Event](runnote.Received{Broker: meter.on.Name, Bytes: int(meter.received)}))
		}
	}
}

// hasCaughtUp reports whether all brokers are ready and current, because the main fault may have left another
// one behind. The first poll may have begun too early.
func (m *Machine) hasCaughtUp() bool {
	r := &m.episodes.current.repair
	r.asksForLag = true
	m.pollSoon()
	return m.settled(faults.Broker) && r.currentFor >= 2
}

// pollSoon polls the status, unless the latest poll is recent.
func (m *Machine) pollSoon() {
	if m.now >= m.nextPoll+replacementEvery {
		m.pollStatus()
	}
}

// staleBrokerLeads reports whether the latest status poll has named the stale broker as the leader.
func (m *Machine) staleBrokerLeads() bool {
	return m.episodes.leader == m.episodes.current.repair.stale
}

// finishRepair takes an episode through the stages after its last step, and reports whether it is through.
func (m *Machine) finishRepair() (over bool) {
	e := &m.episodes.current
	r := &e.repair
	for r.stale != "" && r.stage != repaired {
		if !m.isRepairStageOver() {
			return false
		}
		r.stage, r.wait, r.asksForLag = r.stage+1, wait{}, false
		m.madeProgress()
		m.beginRepairStage()
	}
	r.stage = repaired
	return true
}

func (m *Machine) beginRepairStage() {
	e, producers := &m.episodes.current, m.clients(faults.Producer)
	switch e.repair.stage {
	case comparing:
		if !m.skipsReplicas() {
			m.tellForEpisode(producers, Effect{Kind: Hold})
			m.askForReplicas()
		}
	case moving:
		m.releaseClients()
	case resending:
		if e.repair.nextMove != 0 {
			m.record(history.Event{Ev: history.Note, What: history.NoteLeaderSettled, Target: e.repair.stale})
		}
		m.tellForEpisode(producers, Effect{Kind: Resume})
	}
}

func (m *Machine) isRepairStageOver() bool {
	r, bound := &m.episodes.current.repair, m.plan.Phases.Recovery
	await := func(conditions ...faults.Condition) bool { return m.meetsAll(conditions, &r.wait, nil) }
	switch r.stage {
	case awaitingRepair:
		return await(faults.Condition{For: faults.Healed, Within: stuckWithin}, faults.Condition{For: faults.CaughtUp, Within: 2 * bound})
	case comparing:
		return !m.replicas.asked // the host bounds the read
	case moving:
		return m.moveLeader()
	}
	return await(faults.Condition{For: faults.Acks, Count: servedAcks, Within: bound})
}

// moveLeader asks the system to make the stale broker the leader. It reports whether that is done, or given up.
// The first request is made even if that broker leads, because it also moves the leaders of the channels.
func (m *Machine) moveLeader() (over bool) {
	e := &m.episodes.current
	r := &e.repair
	if e.Details.Again == "" || !m.plan.Target.MovesLeaders() {
		return true
	}
	if r.nextMove == 0 {
		r.wait.since = m.activeTime()
		m.record(history.Event{Ev: history.Note, What: history.NoteLeaderAsked, Target: r.stale})
	}
	if r.isMoving {
		return false
	}
	if r.nextMove != 0 && (m.staleBrokerLeads() || m.timedOut(r.wait.since, m.plan.Phases.Recovery)) {
		return true
	}
	if m.now >= r.nextMove {
		r.isMoving, r.nextMove = true, m.now+moveEvery
		m.episodes.leader = "" // the read of the replicas may have moved it
		m.do(Effect{Kind: MoveLeader, Process: r.stale})
		return false
	}
	m.pollSoon()
	return false
}
