package sim

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/history/queue"
	"pestle/run/generator"
	"pestle/sim/internal/network"
	"pestle/sim/internal/simdir"
)

// layout is what the current round's history says about the leaders, the partitions and the delays.
// The reference model uses it to allow no more than the run needs.
type layout struct {
	leaders          []recordedLeader // by group
	placedUpTo       uint32           // the highest partition ID that has been looked at
	measured, stated queue.Delays
}

type recordedLeader struct {
	queue.Leader
	term uint64
}

// noticeLossWithin is how long a broker takes to send a lost packet's content again.
const noticeLossWithin = 100 * millisecond

// Note records an event of the generator, after what has changed in the layout.
func (s *sideClients) Note(e history.Event) {
	raise(&s.layout.measured.Client, maxCallLatency) // of an HTTP request
	s.recordLeaders()
	s.recordPlacements()
	if l := &s.layout; l.measured != l.stated {
		l.stated = l.measured
		s.world.note(queue.Encode(&l.stated))
	}
	if s.world.note(e); queue.EndsRound(e.What) {
		s.layout = layout{}
	}
}

func (s *sideClients) recordLeaders() {
	if s.layout.leaders == nil {
		s.layout.leaders = make([]recordedLeader, s.groups())
	}
	for group := range s.groups() {
		known := &s.layout.leaders[group]
		now := recordedLeader{queue.Leader{Group: int(group)}, known.term}
		for _, b := range s.brokers {
			if b.core == nil || group >= groupsOf(b.core) {
				continue
			}
			if v := b.core.View(group); v.Leads && v.Term >= now.term {
				now.Broker, now.Voters, now.term = b.name, len(b.core.Voters(group)), v.Term
			}
		}
		if now != *known {
			*known = now
			s.world.note(queue.Encode(&known.Leader))
		}
	}
}

func (s *sideClients) recordPlacements() {
	for _, b := range s.brokers {
		if b.core == nil || b.core.Meta.Partitions <= s.layout.placedUpTo {
			continue
		}
		for _, t := range b.core.Meta.Topics {
			for _, p := range t.Placements {
				if p.Partition > s.layout.placedUpTo && generator.Owns(t.Name) {
					s.world.note(queue.Encode(&queue.Placement{Topic: t.Name, Partition: int(p.Partition), Group: int(p.Group)}))
				}
			}
		}
		s.layout.placedUpTo = b.core.Meta.Partitions
	}
}

// measurePacket is network.Network.Timed.
func (s *sideClients) measurePacket(from, to network.Host, took int64) {
	d := &s.layout.measured
	switch {
	case from == s.host || to == s.host:
		raise(&d.Client, took)
	case took == network.Lost:
		raise(&d.Peer, noticeLossWithin)
	case s.processes[from].role == faults.Broker && s.processes[to].role == faults.Broker:
		raise(&d.Peer, took)
	}
}

// measureDisk notes how long a system call of a broker takes.
func (b *broker) measureDisk(w simdir.Worker, took int64) {
	switch {
	case b.side == nil, slices.ContainsFunc(b.active, func(f faults.Fault) bool { return f.Kind == faults.DiskSlow && f.Target == b.name }):
	case w == simdir.Writer || w == simdir.Maker:
		raise(&b.side.layout.measured.Write, took)
	case b.plan.Simulation.ReadTime > 0: // reads take turns, so the last one waits for all others
		raise(&b.side.layout.measured.Read, max(took, b.plan.Simulation.ReadTime)*b.reads)
	default:
		raise(&b.side.layout.measured.Read, took)
	}
}

// measureTimer notes how late a timer is.
func (p *process) measureTimer(late int64) {
	if p.side != nil && p.role == faults.Broker {
		raise(&p.side.layout.measured.Timer, late)
	}
}

// raise keeps a maximum in whole milliseconds, so that it changes rarely.
func raise(longest *int64, took int64) {
	if took > *longest {
		*longest = (took/millisecond + 1) * millisecond
	}
}
