package run

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// This file leaves a backlog after the faults have ended, and has it read on each replica. The
// consumers keep running and only hold back their answers. A restart would bring back the messages
// that a broker has stranded, and so hide them from the drain.
//
// An episode with a repair has them read too; see repair.go.
//
// The read also covers the earlier messages, if the topic keeps them or unread.go adds a channel that does.

const (
	// The backlog is complete after this many acks, or after this time.
	backlogAcks   = 20
	backlogWithin = 5 * second

	// ReadReplicasWithin is how long a host may take for the effect ReadReplicas, in ns.
	ReadReplicasWithin = 70 * second
)

// Replica is what a host has found on one replica of the workload's topic.
type Replica struct {
	Node    string
	Channel string   // "" if all channels share the replica
	Part    string   // the partition, or ""
	IDs     []string // the workload's messages
	Unread  string   // why the replica could not be read, or is not current; "" if it was read
}

// replicaReading is the state of the two stages.
type replicaReading struct {
	// finishedOn has the messages that some channel has not finished, with the channels that have.
	// The history lists only these on a replica that need not keep the others.
	finishedOn map[string][]string
	channels   int

	keeps     bool   // the topic, or its channel keptIn, keeps every message
	keptIn    string // unreadChannel or ""
	announced bool   // the history says so

	agreed map[string]bool // the messages that every replica had in the latest read

	acksBefore int64
	asked      bool // a read has no answer yet
	isLast     bool // it is the read after the faults
}

func newReplicaReading(c Config) replicaReading {
	if !c.Plan.Phases.ReadReplicas {
		return replicaReading{}
	}
	r := replicaReading{finishedOn: map[string][]string{}, channels: len(channelsOf(c.Plan.Workload)), keeps: c.KeepsFinished}
	if !r.keeps && mayAddUnreadChannel(c.Plan) {
		r.keeps, r.keptIn = true, unreadChannel
	}
	return r
}

// withUnread returns the channels, and the one that nobody reads if the run has it.
func (r *replicaReading) withUnread(channels []string) []string {
	if r.keptIn == "" {
		return channels
	}
	return append(channels, r.keptIn)
}

// lists reports whether the history lists a message that is on a replica. Between the episodes, it leaves
// out the finished messages on which the replicas agree as before.
func (r *replicaReading) lists(replica Replica, id string, isOnAll bool) bool {
	_, unfinished := r.finishedOn[id]
	isNews := r.isLast || !isOnAll || !r.agreed[id]
	return unfinished || r.keepsAll(replica) && isNews
}

func (r *replicaReading) keepsAll(replica Replica) bool {
	return r.keeps && replica.Channel == r.keptIn
}

// onAll returns the messages that each keeping replica of their partition has.
func (r *replicaReading) onAll(replicas []Replica) map[string]bool {
	type copyOf struct{ part, id string }
	sizes, copies := map[string]int{}, map[copyOf]int{}
	for _, replica := range replicas {
		if !r.keepsAll(replica) {
			continue
		}
		sizes[replica.Part]++
		for _, id := range slices.Compact(slices.Sorted(slices.Values(replica.IDs))) {
			copies[copyOf{replica.Part, id}]++
		}
	}
	found := map[string]bool{}
	for _, replica := range replicas {
		for _, id := range replica.IDs {
			found[id] = found[id] || copies[copyOf{replica.Part, id}] == sizes[replica.Part] && r.keepsAll(replica)
		}
	}
	return found
}

// announceKeeping tells the checker which replicas keep every message, before the first one is sent.
func (m *Machine) announceKeeping() {
	if r := &m.replicas; r.keeps && !r.announced {
		r.announced = true
		m.record(history.Event{Ev: history.Note, What: history.NoteReplicasKeep, Topic: m.plan.Workload.Topic, Channel: r.keptIn})
	}
}

func (r *replicaReading) observe(e *history.Event) {
	if r.finishedOn == nil {
		return
	}
	channels, open := r.finishedOn[e.ID]
	switch {
	case e.Ev == history.Attempt && !open:
		r.finishedOn[e.ID] = nil
	case e.Ev != history.Finish || !open || slices.Contains(channels, e.Channel):
	case len(channels)+1 == r.channels:
		delete(r.finishedOn, e.ID)
	default:
		r.finishedOn[e.ID] = append(channels, e.Channel)
	}
}

func (m *Machine) skipsReplicas() bool { return !m.plan.Phases.ReadReplicas || !m.WarmedUp() }

// backlogStage returns the stage in which the consumers begin to hold their deliveries.
func (m *Machine) backlogStage() stage {
	return stage{
		skip: m.skipsReplicas, timeout: backlogWithin,
		enter: func() {
			m.replicas.acksBefore = m.acks
			m.tellAll(faults.Consumer, Effect{Kind: Hold})
		},
		done: func() bool { return m.acks >= m.replicas.acksBefore+backlogAcks },
	}
}

// replicasStage returns the stage that reads the replicas. The producers stay idle until the drain,
// so that a slow read does not build a backlog for which the drain is too short.
func (m *Machine) replicasStage() stage {
	const timeout = ReadReplicasWithin + 10*second
	return stage{
		skip: m.skipsReplicas, timeout: timeout,
		enter: func() {
			m.tellAll(faults.Producer, Effect{Kind: Hush, Until: m.now + 4*timeout}) // its one message is due halfway
			m.replicas.isLast = true
			m.askForReplicas()
		},
		done:      func() bool { return !m.replicas.asked },
		onTimeout: func() { m.replicasRead(&Event{Text: "the read did not end in time"}) },
	}
}

// askForReplicas begins a read.
func (m *Machine) askForReplicas() {
	m.replicas.asked = true
	asked := history.Event{Ev: history.Note, What: history.NoteReplicasAsked, Topic: m.plan.Workload.Topic}
	kind, _ := m.plan.Target.Describe() // the plan was validated
	if kind.ReadMovesLeaders {
		asked.Text = history.MovesLeaders
	}
	m.record(asked)
	// An ephemeral channel need not keep anything.
	unowed := func(channel string) bool {
		return m.awaitsCreation(channel) || strings.HasSuffix(channel, scenarios.Ephemeral)
	}
	m.do(Effect{Kind: ReadReplicas, Channels: m.replicas.withUnread(slices.DeleteFunc(channelsOf(m.plan.Workload), unowed))})
}

// tellAll gives an effect to each client of a role that can take commands.
func (m *Machine) tellAll(role faults.Role, e Effect) {
	for _, p := range m.processes {
		if p.Role == role && p.ready && !p.asked {
			e.Process = p.Name
			m.do(e)
		}
	}
}

// replicasRead records the result of a read. After the last one, it lets the consumers answer.
func (m *Machine) replicasRead(ev *Event) {
	if !m.replicas.asked {
		return
	}
	onAll := m.replicas.onAll(ev.Replicas)
	note := func(e history.Event) {
		e.Ev, e.Topic = history.Note, m.plan.Workload.Topic
		m.record(e)
	}
	for _, r := range ev.Replicas {
		for _, id := range r.IDs {
			if m.replicas.lists(r, id, onAll[id]) {
				note(history.Event{What: history.NoteReplicaHas, Target: r.Node, Channel: r.Channel, ID: id})
			}
		}
		note(history.Event{What: history.NoteReplicaRead, Target: r.Node, Channel: r.Channel, Pos: r.Part, Text: r.Unread})
	}
	note(history.Event{What: history.NoteReplicasDone, Text: ev.Text})
	m.replicas.asked, m.replicas.agreed = false, onAll
	if m.replicas.isLast {
		m.replicas = replicaReading{}
		m.tellAll(faults.Consumer, Effect{Kind: Release})
	}
}
