package run

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

const (
	enough = 2 // surveys in a row prove a channel empty
	stuck  = 5 // and so many that a broker does not catch up: under load each is behind now and then
)

// Emptiness is the proof that nothing is left of what producers have sent: each
// sends one last message, every channel delivers all of these, and then the
// target says twice in a row that it holds nothing more, but for what is due long
// after the run.
type Emptiness struct {
	producers int
	channels  []channel
	last      []string // ids of the producers' last messages
}

type channel struct {
	name     string
	consumed map[string]bool // ids
	seen     int             // surveys in a row that showed nothing left
	left     int64           // in the last one that told
	told     bool            // one has
}

// NewEmptiness returns a proof that has not begun, for so many producers.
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

// Observe sees a history line.
func (e *Emptiness) Observe(line history.Event) {
	switch {
	case line.Ev == history.Note && line.What == history.NoteSentinel:
		e.last = append(e.last, line.ID)
	case line.Ev == history.Consume:
		for i := range e.channels {
			if c := &e.channels[i]; c.name == line.Channel {
				c.consumed[line.ID] = true
			}
		}
	}
}

// Look takes the next survey, and returns the channels that it proves empty but for so
// many messages that are far from due.
func (e *Emptiness) Look(left map[string]int64, far int64) (proven []string) {
	for i := range e.channels {
		c := &e.channels[i]
		n, told := left[c.name]
		if told {
			c.left, c.told = n, true
		}
		switch {
		case c.seen >= enough:
		case !told || n > far || len(e.last) < e.producers || slices.ContainsFunc(e.last, func(id string) bool { return !c.consumed[id] }):
			c.seen = 0
		default:
			if c.seen++; c.seen == enough {
				proven = append(proven, c.name)
			}
		}
	}
	return proven
}

// Done tells whether every channel is proven empty.
func (e *Emptiness) Done() bool {
	return !slices.ContainsFunc(e.channels, func(c channel) bool { return c.seen < enough })
}

// Rest says of each channel that is not proven empty what is left.
func (e *Emptiness) Rest(each func(channel, text string)) {
	for _, c := range e.channels {
		switch {
		case c.seen >= enough:
		case !c.told:
			each(c.name, "no broker that leads the topic gave statistics")
		default:
			each(c.name, fmt.Sprintf("%d messages left", c.left))
		}
	}
}

// beginDrain stops the producers, each after one last message that was acked. What the
// first start took tells how busy the machine is: the drain may take so much longer.
func (m *Machine) beginDrain() {
	m.stages[m.stage].within += m.boot
	m.drain = NewEmptiness(len(m.plan.Workload.Producers), channelsOf(m.plan.Workload))
	for _, p := range m.processes {
		if p.Role == faults.Producer {
			m.do(Effect{Kind: Drain, Process: p.Name})
		}
	}
}

// look has the target asked, unless it is being asked already.
func (m *Machine) look() {
	if !m.looking {
		m.looking, m.lookNext = true, m.now+surveyEvery
		m.do(Effect{Kind: Look})
	}
}

// surveyed takes what the target says of itself.
func (m *Machine) surveyed(s history.Survey) {
	m.looking, m.survey = false, &s
	for _, p := range m.processes {
		if why := s.Apart[p.Name]; why != "" {
			m.quarantined(p, why)
		}
		if p.behind++; !p.running || p.out || s.Apart[p.Name] != "" || !slices.Contains(s.Behind, p.Name) {
			p.behind = 0
		}
	}
	if m.drain != nil {
		for _, channel := range m.drain.Look(s.Left, m.far) {
			e := history.Event{Ev: history.Note, What: history.NoteDrained, Topic: m.plan.Workload.Topic, Channel: channel}
			if n := s.Left[channel]; n > 0 {
				e.Text = fmt.Sprintf("%d messages left", n)
			}
			m.say(e)
		}
	}
}

// drained tells whether every channel has delivered all and holds nothing, and
// every broker has all that the others have: the next failure would find it out.
func (m *Machine) drained() bool {
	if !m.looking && m.reached(m.lookNext) {
		m.look()
	}
	return m.drain.Done() && !slices.ContainsFunc(m.processes, func(p *process) bool { return p.behind > 0 })
}

// undrained notes what is left. The checker sees that the drain was not proven.
func (m *Machine) undrained() {
	for _, p := range m.processes {
		if p.behind >= stuck {
			m.note(history.NoteAbsent, p, "it has not caught up with the other brokers")
		}
	}
	m.drain.Rest(func(channel, text string) {
		m.say(history.Event{Ev: history.Note, What: history.NoteBacklog, Topic: m.plan.Workload.Topic, Channel: channel, Text: text})
	})
}
