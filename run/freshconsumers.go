package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/run/internal/brokers/messages"
)

// This file finds out whether the messages that are missing after the drain are lost, if the target cannot
// count its backlog. Silence does not show that, because a consumer may be what has stopped. So each round
// starts all consumers again, and then publishes one more message. The rounds go on for as long as each gets a
// missing message. The drain has failed whatever they show.

// freshConsumers is the state of those rounds.
type freshConsumers struct {
	ledger      *messages.Ledger // nil if the run never has such rounds
	isUncounted bool             // the drain has timed out, and the target has reported no backlog
	began       int64            // when the first round began

	missing  int64    // messages that were missing when the round began
	producer *process // the one that publishes the round's message; nil until the consumers are back
	sentAt   int64    // when it was asked to, on the clock of Machine.activeTime; never until then
}

func newFreshConsumers(c Config) freshConsumers {
	if !c.RealTime || c.Plan.Demands().HasService {
		return freshConsumers{}
	}
	return freshConsumers{ledger: messages.New(channelsOf(c.Plan.Workload), c.Plan.Workload.MsgTimeout)}
}

func (f *freshConsumers) observe(e *history.Event) {
	if f.ledger != nil {
		f.ledger.Observe(e)
		f.ledger.ForgetPublishes()
	}
}

func (m *Machine) freshConsumersStage() stage {
	return stage{
		skip: func() bool {
			m.fresh.began = m.now
			return m.fresh.ledger == nil || !m.fresh.isUncounted || m.countStillMissing() == 0
		},
		enter: m.beginFreshRound,
		done:  m.advanceFreshRound,
	}
}

// countStillMissing returns the number of messages that were due when the rounds began, and are still unfinished.
func (m *Machine) countStillMissing() int64 {
	debt := messages.Debt{Acked: m.fresh.began, Delays: m.fresh.began, Calm: never, Leases: never}
	return m.fresh.ledger.Missing(debt, channelsOf(m.plan.Workload)...)
}

func (m *Machine) beginFreshRound() {
	m.fresh.missing, m.fresh.producer, m.fresh.sentAt = m.countStillMissing(), nil, never
	m.madeProgress()
	m.record(history.Event{Ev: history.Note, What: history.NoteFreshConsumers})
	for _, p := range m.processes {
		if p.Role == faults.Consumer && p.running {
			m.end(p, InOrder) // the supervisor starts it again
		}
	}
}

// advanceFreshRound takes the next step of a round, and reports whether the last round is over.
func (m *Machine) advanceFreshRound() bool {
	f := &m.fresh
	switch {
	case !m.isBack(faults.Consumer) || !m.isBack(faults.Producer):
	case f.producer == nil:
		i := slices.IndexFunc(m.processes, func(p *process) bool { return p.Role == faults.Producer && p.running })
		if i < 0 {
			return true
		}
		f.producer = m.processes[i]
		m.end(f.producer, InOrder)
	case f.sentAt == never:
		f.sentAt = m.activeTime()
		m.do(Effect{Kind: Drain, Process: f.producer.Name})
		return m.advanceFreshRound()
	case !m.timedOut(f.sentAt, m.plan.Workload.MsgTimeout+m.plan.Phases.Recovery):
		m.madeProgress() // a lease may outlast the watchdog
	default:
		missing := m.countStillMissing()
		if missing == 0 || missing == f.missing {
			return true
		}
		m.beginFreshRound()
	}
	return false
}

// isBack reports whether no process of a role is stopping, or waiting to be ready again.
func (m *Machine) isBack(role faults.Role) bool {
	return !slices.ContainsFunc(m.processes, func(p *process) bool {
		return p.Role == role && (p.asked || p.restartAt != never || p.running && !p.ready)
	})
}
