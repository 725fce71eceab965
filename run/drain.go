package run

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/workload"
)

const (
	emptyPolls = 2 // consecutive status polls needed to prove a channel empty
	stuckPolls = 5 // consecutive polls in which a broker must lag to count as stuck; brief lag is normal under load
)

// Emptiness tracks the proof that all published messages have been drained. Each producer
// sends one last message, every channel delivers all of those, and then the target reports
// an empty backlog in two consecutive polls. Messages deferred until long after the run are
// ignored.
type Emptiness struct {
	producers int
	channels  []channel
	last      []string // ids of the producers' last messages
}

type channel struct {
	name     string
	consumed map[string]bool // set of consumed message ids
	seen     int             // consecutive status polls that showed the channel empty
	left     int64           // backlog in the latest poll that reported this channel
	reported bool            // at least one poll has reported this channel
	current  bool            // the latest poll has reported this channel
}

// NewEmptiness returns an Emptiness for the given number of producers and the given
// channels.
func NewEmptiness(producers int, channels []string) *Emptiness {
	e := &Emptiness{producers: producers}
	for _, name := range channels {
		e.channels = append(e.channels, channel{name: name, consumed: map[string]bool{}})
	}
	return e
}

// channelsOf lists the channels of a workload, each once.
func channelsOf(load scenarios.Workload) (names []string) {
	for _, c := range load.Consumers {
		if !slices.Contains(names, c.Channel) {
			names = append(names, c.Channel)
		}
	}
	return names
}

// Observe records the producers' last messages and the consumed ids from a history line.
func (e *Emptiness) Observe(line history.Event) {
	switch {
	case line.Ev == history.Note && line.What == history.NoteSentinel, line.What == history.NoteGaveUp && line.Text == workload.NoSentinel:
		e.last = append(e.last, line.ID)
	case line.Ev == history.Consume:
		for i := range e.channels {
			if c := &e.channels[i]; c.name == line.Channel {
				c.consumed[line.ID] = true
			}
		}
	}
}

// Look processes one status poll and returns the channels that it newly proves empty. It
// takes each channel's backlog, and the number of messages that may remain because they are
// deferred until after the run.
func (e *Emptiness) Look(left map[string]int64, far int64) (proven []string) {
	for i := range e.channels {
		c := &e.channels[i]
		n, reported := left[c.name]
		if c.current = reported; reported {
			c.left, c.reported = n, true
		}
		switch {
		case c.seen >= emptyPolls:
		case !reported || n > far || len(e.last) < e.producers || slices.ContainsFunc(e.last, func(id string) bool { return !c.consumed[id] }):
			c.seen = 0
		default:
			if c.seen++; c.seen == emptyPolls {
				proven = append(proven, c.name)
			}
		}
	}
	return proven
}

// Done reports whether every channel is proven empty. Without channels, it is enough that the
// producers have finished.
func (e *Emptiness) Done() bool {
	return e.producersAreDone() && !slices.ContainsFunc(e.channels, func(c channel) bool { return c.seen < emptyPolls })
}

// producersAreDone reports whether each producer has had its last message acknowledged, or given it up.
func (e *Emptiness) producersAreDone() bool { return len(e.last) >= e.producers }

// Rest calls the given function for every channel that is not proven empty, with a
// description of its backlog.
func (e *Emptiness) Rest(each func(channel, text string)) {
	for _, c := range e.channels {
		switch {
		case c.seen >= emptyPolls:
		case !c.reported:
			each(c.name, "no leader of the topic reported its backlog")
		default:
			each(c.name, fmt.Sprintf("%d messages left", c.left))
		}
	}
}

// beginDrain makes each producer stop after one last acknowledged message. It extends the
// drain's timeout by the boot time, which indicates how busy the machine is, and by the rest of a known stall.
func (m *Machine) beginDrain() {
	m.stages[m.stage].timeout += m.boot + m.afterStalls(m.activeTime()) - m.activeTime()
	m.drain = NewEmptiness(len(m.plan.Workload.Producers), channelsOf(m.plan.Workload))
	for _, p := range m.processes {
		if p.Role == faults.Producer {
			m.do(Effect{Kind: Drain, Process: p.Name})
		}
	}
}

// pollStatus requests a status poll of the target unless one is in flight.
func (m *Machine) pollStatus() {
	if !m.polling {
		m.polling, m.nextPoll = true, m.now+surveyEvery
		needsLag := m.operation != nil && m.operation.catchingUp || m.episodes.current.repair.asksForLag
		m.do(Effect{Kind: Look, Replicas: needsLag})
	}
}

// handleStatus processes the result of a status poll.
func (m *Machine) handleStatus(s history.Survey) {
	m.polling, m.survey = false, &s
	m.episodes.leader = s.Leader
	m.episodes.latestLeader = cmp.Or(s.Leader, m.episodes.latestLeader)
	m.episodes.current.repair.noteStatus(s)
	if m.operation != nil {
		m.operation.polls++
	}
	for _, p := range m.processes {
		if why := s.Apart[p.Name]; why != "" {
			m.quarantined(p, why)
		}
		if p.lagPolls++; !p.running || p.retired || p.joining || p.leaving || s.Apart[p.Name] != "" || !slices.Contains(s.Behind, p.Name) {
			p.lagPolls = 0
		}
	}
	if m.drain != nil {
		for _, channel := range m.drain.Look(s.Left, m.far) {
			e := history.Event{Ev: history.Note, What: history.NoteDrained, Topic: m.plan.Workload.Topic, Channel: channel}
			if n := s.Left[channel]; n > 0 {
				e.Text = fmt.Sprintf("%d messages left", n)
			}
			m.record(e)
		}
	}
}

// drained reports whether every channel is proven empty and no broker lags behind the
// others. A lagging broker could lose data in the next failure.
func (m *Machine) drained() bool {
	if !m.polling && !m.plan.Target.Absent() && m.reached(m.nextPoll) {
		m.pollStatus()
	}
	if !m.drain.Done() {
		return m.awaitsLostMessages()
	}
	return !slices.ContainsFunc(m.processes, func(p *process) bool { return p.lagPolls > 0 })
}

// statusIsSlow reports whether the latest status poll was slow. A broker that seems to lag may then
// only have answered late.
func (m *Machine) statusIsSlow() bool {
	return m.slowPoll || m.quiet.realTime && m.polling && m.now > m.nextPoll+second
}

// drainTimedOut writes the lagging brokers and the remaining backlog to the history. From
// these the checker sees that the channels were not proven empty.
func (m *Machine) drainTimedOut() {
	slow := m.statusIsSlow()
	m.fresh.isUncounted = !slow && !slices.ContainsFunc(m.drain.channels, func(c channel) bool { return c.reported })
	if slow {
		m.record(history.Event{Ev: history.Note, What: history.NoteSlowStatus})
		for i := range m.drain.channels {
			c := &m.drain.channels[i]
			c.reported = c.reported && c.current
		}
	}
	for _, p := range m.processes {
		if p.lagPolls >= stuckPolls && !slow {
			m.note(history.NoteAbsent, p, "it did not catch up with the other brokers")
		}
	}
	m.drain.Rest(func(channel, text string) {
		m.record(history.Event{Ev: history.Note, What: history.NoteBacklog, Topic: m.plan.Workload.Topic, Channel: channel, Text: text})
	})
}
