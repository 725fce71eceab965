package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// lateChannel is a channel whose consumers start after the topic already has messages.
type lateChannel struct {
	channel   string
	after     int64 // delay between the start of the producers and of these consumers, in ns
	at        int64 // when the consumers start; unset (never) until the producers have started
	consumers []string
}

func lateChannelsOf(plan scenarios.Plan) (list []*lateChannel) {
	for _, c := range plan.Workload.Consumers {
		if c.Late == 0 || plan.Workload.ConsumeAfterChaos {
			continue
		}
		i := slices.IndexFunc(list, func(a *lateChannel) bool { return a.channel == c.Channel })
		if i < 0 {
			i = len(list)
			list = append(list, &lateChannel{channel: c.Channel, after: c.Late, at: never})
		}
		list[i].consumers = append(list[i].consumers, c.Name)
	}
	return list
}

// startReaders starts all consumers except those that the plan starts with a delay.
func (m *Machine) startReaders() {
	for _, p := range m.processes {
		if p.Role == faults.Consumer && !slices.ContainsFunc(m.late, func(a *lateChannel) bool { return slices.Contains(a.consumers, p.Name) }) {
			m.start(p)
		}
	}
}

// scheduleLate sets the start times of the consumers that start with a delay, counting from
// now.
func (m *Machine) scheduleLate() {
	for _, a := range m.late {
		a.at = m.now + a.after
	}
}

// startDueConsumers starts the delayed consumers whose start time has come. Channels that
// do not exist yet are created first, one at a time.
func (m *Machine) startDueConsumers() {
	for m.creating == nil {
		i := slices.IndexFunc(m.late, func(a *lateChannel) bool { return a.at != never && m.reached(a.at) })
		if i < 0 {
			return
		}
		if a := m.late[i]; m.plan.Workload.LateChannels {
			m.creating = a
			m.do(Effect{Kind: Create, Channels: []string{a.channel}})
		} else {
			m.startLateConsumers(a)
		}
	}
}

// lateChannelCreated is called when a channel has been created. It starts the delayed
// consumers that were waiting for that channel, if any.
func (m *Machine) lateChannelCreated() {
	if a := m.creating; a != nil {
		m.creating = nil
		m.record(history.Event{Ev: history.Note, What: history.NoteCreated, Topic: m.plan.Workload.Topic, Channel: a.channel})
		m.startLateConsumers(a)
	}
}

func (m *Machine) startLateConsumers(a *lateChannel) {
	m.late = slices.DeleteFunc(m.late, func(other *lateChannel) bool { return other == a })
	for _, name := range a.consumers {
		m.start(m.process(name))
	}
}
