package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file gives a new cluster that does not form one more start. Some releases occasionally fail
// to discover their peers, and only a restart ends that.

// reboot is the state of that restart.
type reboot struct {
	allowed bool // the brokers are real, and Pestle starts them
	used    bool
	began   int64 // when the boot began, on the clock of Machine.activeTime
}

// restartCluster kills all brokers, which the supervisor then starts again. It reports whether it
// did, which it does only once and only in the boot phase. why is a clause for the history.
func (m *Machine) restartCluster(why string) bool {
	if !m.reboot.allowed || m.reboot.used || m.phase != history.PhaseBoot || m.created {
		return false
	}
	m.reboot.used = true
	wasted := m.activeTime() - m.reboot.began
	m.boot -= wasted // it says nothing about the machine's speed
	m.record(runnote.Line[history.Event](runnote.Rebooted{After: wasted, Why: why}))
	for _, p := range m.processes {
		if p.Role == faults.Broker && p.running {
			p.rebooting = true
			m.end(p, Killed)
		}
	}
	return true
}

// rebooted reports whether the brokers are ready, and none is left from before restartCluster.
func (m *Machine) rebooted() bool {
	return m.settled(faults.Broker) && !slices.ContainsFunc(m.processes, func(p *process) bool { return p.rebooting })
}

// createStages returns the stages that create the topic and its channels. The host keeps trying
// while the cluster restarts.
func (m *Machine) createStages() []stage {
	created := func() bool { return m.created }
	timeout := createWithin + fillEach*m.plan.Workload.Neighbours.Backlog
	awaits := "the brokers to create the topic " + m.plan.Workload.Topic
	again := false
	once := func() bool { return !again }
	return []stage{
		{skip: m.plan.Target.Absent, enter: m.create, done: created, timeout: timeout, awaits: awaits, onTimeout: func() {
			again = m.restartCluster("the cluster did not create topic " + m.plan.Workload.Topic + " and its channels")
			if !again {
				m.createTimedOut()
			}
		}},
		{skip: once, done: m.rebooted},
		{skip: once, done: created, timeout: timeout, awaits: awaits, onTimeout: m.createTimedOut},
	}
}
