package core

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/consensus"
	"pestle/broker/index"
	"pestle/broker/internal/journalv1"
	"pestle/broker/journal"
	"pestle/broker/replica"
	"pestle/broker/state"
)

// Salvage extracts the surviving messages from a journal that is too damaged for a node to
// start. The damaged records are lost, and some finished messages in the same file may be
// reported as unfinished.
//
//	var s core.Salvage
//	for each journal file, in ascending order { s.Feed(number, salts, content) }
//	for _, t := range s.Topics() { … } // the message bodies are still in the files
type Salvage struct {
	groups  map[uint32]*salvagedGroup
	damages []string
	logTime int64
}

// salvagedGroup is the part of a data group's state that can be reconstructed.
type salvagedGroup struct {
	state *state.Group // Current state; nil from a gap in the journal until the next checkpoint.
	index uint64       // Index of the last entry seen.
	last  *state.Group // Most recent non-nil value of state.
	loose []SalvagedMessage
	ahead map[uint32][]state.Copy // Messages fetched for a snapshot that comes later in the journal, by partition.
}

// SalvagedTopic is the surviving data of a topic.
type SalvagedTopic struct {
	Name     string
	Channels []string          // Names of the channels, excluding ephemeral ones.
	Messages []SalvagedMessage // Messages that are not known to be finished by every channel, in order.
}

// SalvagedMessage locates a message in the journal files.
type SalvagedMessage struct {
	Delay int64 // Deferral remaining at the end of the journal, in ns; 0 for none.
	Where journal.Position
	Size  int64
	Sum   uint32 // Checksum of the body (journal.Sum).

	partition uint32
	due       int64
}

// Feed processes the whole content of one journal file. The salts argument holds the salts
// of the other files.
func (s *Salvage) Feed(file uint64, salts []uint64, data []byte) {
	if s.groups == nil {
		s.groups = map[uint32]*salvagedGroup{}
	}
	for _, run := range journal.Salvage(file, salts, data) {
		const first = journal.FileHeaderSize + journal.BatchHeaderSize + journal.RecordHeaderSize
		if len(run) == 0 {
			s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged at its end", file))
		} else if run[0].At != first {
			s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged before offset %d", file, run[0].At-journal.RecordHeaderSize))
		}
		s.markGap()
		for _, r := range run {
			for file, r := range journalv1.Upgrade(file, r) {
				s.record(file, r)
			}
		}
	}
}

// markGap marks the state of every group as unknown, because entries may be missing.
func (s *Salvage) markGap() {
	for _, id := range slices.Sorted(maps.Keys(s.groups)) {
		s.groups[id].state = nil
	}
}

func (s *Salvage) record(file uint64, r journal.Record) {
	if r.Group == 0 || r.Group > state.MaxGroups {
		return
	}
	g := s.groups[r.Group]
	if g == nil {
		g = &salvagedGroup{}
		s.groups[r.Group] = g
	}
	at := journal.Position{File: file, Offset: r.At}
	switch r.Kind {
	case state.RecordCheckpoint, state.RecordSnapshot:
		s.loadCheckpoint(g, r)
	case state.RecordMessages:
		if partition, list, err := state.DecodeCopies(r.Payload, at, nil); err == nil {
			g.addCopies(partition, list)
		}
	case state.KindPublish, state.KindLedger, state.KindPartitionOpen, state.KindChannelOpen, state.KindChannelClose, state.KindControl:
		if e, err := replica.ReadRecord(r, at); err == nil {
			s.entry(g, e)
		}
	}
}

// loadCheckpoint continues from the state in a checkpoint or snapshot record. The record
// holds no messages, so they are carried over from the previous state.
func (s *Salvage) loadCheckpoint(g *salvagedGroup, r journal.Record) {
	st, err := consensus.DecodeGroupState(r.Payload)
	if err != nil {
		return
	}
	shared, err := state.LoadGroup(st.State, state.Nowhere{})
	if err != nil {
		return
	}
	if old := g.last; old != nil {
		for _, p := range shared.Partitions {
			if before := old.Partition(p.ID); before != nil {
				before.Messages.Each(func(m index.Message) {
					if m.Offset < p.Next && p.Needs(m.Offset) {
						p.Messages.Put(m)
					}
				})
			}
		}
	}
	g.state, g.last, g.index = shared, shared, r.Index
	ahead := g.ahead
	g.ahead = nil
	for _, id := range slices.Sorted(maps.Keys(ahead)) {
		g.addCopies(id, ahead[id])
	}
}

func (s *Salvage) entry(g *salvagedGroup, e replica.Entry) {
	if e.Index <= g.index {
		return // A new file repeats the entries that were not applied yet.
	}
	g.index = e.Index
	s.logTime = max(s.logTime, state.StampOf(e.Kind, e.Payload))
	if g.state != nil {
		if _, err := g.state.Apply(e.Kind, e.Payload, e.Where); err == nil {
			return
		}
		g.state = nil
	}
	if x, err := state.DecodePublish(e.Payload); e.Kind == state.KindPublish && err == nil {
		for m := range x.Messages {
			where := journal.Position{File: e.Where.File, Offset: e.Where.Offset + int64(m.At)}
			g.loose = append(g.loose, SalvagedMessage{partition: x.Partition, due: m.Due, Where: where, Size: int64(len(m.Body)), Sum: m.Sum})
		}
	}
}

// addCopies adds messages that were copied into the journal outside their publish entry, by
// a snapshot or by compaction.
func (g *salvagedGroup) addCopies(id uint32, list []state.Copy) {
	var p *state.Partition
	if g.last != nil {
		p = g.last.Partition(id)
	}
	for _, x := range list {
		switch {
		case p == nil || x.Offset >= p.Next:
			if g.ahead == nil {
				g.ahead = map[uint32][]state.Copy{}
			}
			g.ahead[id] = append(g.ahead[id], x)
		case p.Needs(x.Offset):
			p.Messages.Put(x.Message)
		}
	}
}

// Damages returns one line of description for each damaged region.
func (s *Salvage) Damages() []string { return s.damages }

// Topics returns the salvaged topics. It omits a topic if no surviving record gives its
// name, or if a record shows that it was deleted.
func (s *Salvage) Topics() (list []SalvagedTopic) {
	for _, id := range slices.Sorted(maps.Keys(s.groups)) {
		g := s.groups[id]
		if g.last == nil {
			continue
		}
		for _, p := range g.last.Partitions {
			t := SalvagedTopic{Name: p.Topic}
			waits := g.state == nil || len(p.Channels) == 0
			for _, ch := range p.Channels {
				if !state.IsEphemeral(ch.Name) {
					t.Channels = append(t.Channels, ch.Name)
				}
				waits = waits || ch.Floor() < p.Next
			}
			add := func(x SalvagedMessage) {
				x.Delay = max(0, x.due-s.logTime)
				t.Messages = append(t.Messages, x)
			}
			p.Messages.Each(func(m index.Message) {
				if p.Needs(m.Offset) {
					add(SalvagedMessage{due: m.Due, Where: m.Where, Size: int64(m.Size), Sum: m.Sum})
				}
			})
			for _, x := range g.loose {
				if waits && x.partition == p.ID {
					add(x)
				}
			}
			list = append(list, t)
		}
	}
	return list
}
