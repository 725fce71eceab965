package run

import (
	"slices"

	"pestle/history"
	"pestle/scenarios"
)

// operator performs the plan's admin operations, such as pausing a channel. One runs when
// fault injection starts, and one after each fault-free window. It acts only while no fault
// is active, because an unavailable broker could execute a request at any later time.
// Before the next window, or when fault injection ends, it resumes paused queues and lets
// drained brokers lead again.
type operator struct {
	next   int             // index of the next admin operation in the plan
	asked  *scenarios.Deed // the operation in flight, or nil
	since  int64           // when the operation in flight was requested, not counting machine stalls
	paused *scenarios.Deed
}

// operate starts the admin operation that is due. Faults and quiet (fault-free) windows
// wait until it completes.
func (m *Machine) operate() {
	o, deeds := &m.operator, m.plan.Workload.Deeds
	switch {
	case o.asked != nil:
		if m.timedOut(o.since, createWithin) {
			m.operationTimedOut()
		}
	case len(m.actions) > 0 || m.stepping() || m.scheduler == nil:
	case o.paused != nil:
		if m.phase == history.PhaseHeal || m.mustResume() && m.reached(m.chaosBegan+m.plan.Phases.Quiet[o.next-1].From) {
			d := o.paused.Undone()
			if then := o.paused.Then; then != nil {
				d, o.paused.Then = *then, then.Then
			}
			m.ask(d)
		}
	case m.phase == history.PhaseChaos && !m.quiet.open && o.next < min(len(deeds), len(m.plan.Phases.Quiet)+1):
		if o.next > 0 && !m.reached(m.chaosBegan+m.plan.Phases.Quiet[o.next-1].To) {
			return
		}
		if o.next++; !m.awaitsCreation(deeds[o.next-1].Channel) {
			m.ask(deeds[o.next-1])
		}
	}
}

// mustResume reports whether a paused topic or channel must be resumed before the next
// fault-free window can start.
func (m *Machine) mustResume() bool {
	return m.operator.paused != nil && m.operator.next <= len(m.plan.Phases.Quiet)
}

// awaitsCreation reports whether a channel does not exist yet because it is created only
// when its delayed consumers start.
func (m *Machine) awaitsCreation(channel string) bool {
	if m.plan.Workload.ConsumeAfterChaos {
		return m.phase != history.PhaseDrain && m.phase != history.PhaseVerify
	}
	return m.plan.Workload.LateChannels && slices.ContainsFunc(m.late, func(a *lateChannel) bool { return a.channel == channel })
}

func (m *Machine) ask(d scenarios.Deed) {
	m.operator.asked, m.operator.since = &d, m.activeTime()
	again := m.channelsToRecreate(d)
	if what := announced[d.Do]; what != "" {
		for _, channel := range d.Gone(again) {
			m.record(history.Event{Ev: history.Note, What: history.NoteRequested, Topic: m.plan.Workload.Topic, Channel: channel, Text: what})
		}
	}
	m.do(Effect{Kind: Operate, Deed: d, Channels: again})
}

// announced lists the operations whose effect the checker could see before their confirmation, each
// with the note that confirms it.
//
//det:table never written
var announced = map[string]string{
	scenarios.Unpause: history.NoteResumed, scenarios.Empty: history.NoteEmptied, scenarios.Renew: history.NoteDeleted,
}

// channelsToRecreate returns the channels that must be created again after the admin
// operation d has deleted them. "" stands for the topic.
func (m *Machine) channelsToRecreate(d scenarios.Deed) (list []string) {
	switch {
	case d.Do != scenarios.Renew:
		return nil
	case d.Channel == "":
		list = []string{""}
	case d.Channel != scenarios.EveryChannel:
		return []string{d.Channel}
	}
	return append(list, slices.DeleteFunc(channelsOf(m.plan.Workload), m.awaitsCreation)...)
}

// operated records the completed admin operation in the history.
func (m *Machine) operated() {
	o := &m.operator
	d := o.asked
	if o.asked = nil; d == nil {
		return
	}
	note := func(what, channel string) {
		m.record(history.Event{Ev: history.Note, What: what, Topic: m.plan.Workload.Topic, Channel: channel})
	}
	noteChannel := func(what string) { note(what, d.Channel) }
	switch d.Do {
	case scenarios.Pause:
		o.paused = d
		noteChannel(history.NotePaused)
	case scenarios.Unpause:
		o.paused = nil
		noteChannel(history.NoteResumed)
	case scenarios.Drain:
		o.paused = d
		m.note(history.NoteRelieved, m.process(d.Channel), "")
	case scenarios.Serve:
		o.paused = nil
		m.note(history.NoteServes, m.process(d.Channel), "")
	case scenarios.Empty:
		noteChannel(history.NoteEmptied)
	case scenarios.Renew:
		again := m.channelsToRecreate(*d)
		gone := d.Gone(again)
		if o.paused != nil && (d.Channel == "" || slices.Contains(gone, o.paused.Channel)) {
			o.paused = nil
		}
		for _, channel := range gone {
			note(history.NoteDeleted, channel)
		}
		for _, channel := range again {
			note(history.NoteCreated, channel)
		}
	}
}

// operationTimedOut records that the target did not perform the admin operation.
func (m *Machine) operationTimedOut() {
	d := m.operator.asked
	m.operator.asked, m.operator.paused = nil, nil
	i := slices.IndexFunc(m.processes, func(p *process) bool { return p.member && p.ready })
	if i >= 0 {
		m.note(history.NoteAbsent, m.processes[i], "the admin operation "+d.Do+" on "+m.plan.Workload.Topic+"/"+d.Channel+" timed out")
	}
}

// operatorIdle reports whether no admin operation is in flight or waiting to be undone.
func (m *Machine) operatorIdle() bool { return m.operator.asked == nil && m.operator.paused == nil }
