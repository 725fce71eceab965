package core

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/consensus"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/replica"
	"pestle/broker/state"
)

// Salvage finds what a journal still has of its messages when a node cannot start
// from it: what is damaged costs itself, and that some others in its file are
// taken for unfinished that are not.
//
//	var s core.Salvage
//	for each journal file, in ascending order { s.Feed(number, salts, content) }
//	for _, t := range s.Topics() { … } // the bodies of their messages are still in the files
type Salvage struct {
	groups  map[uint32]*salvagedGroup
	damages []string
	logTime int64
}

// salvagedGroup is a data group as far as it can be followed.
type salvagedGroup struct {
	state *state.Group // nil: a gap hides what became of it, until the next checkpoint
	index uint64       // of the last entry
	last  *state.Group // the last state there was
	loose []SalvagedMessage
	ahead map[uint32][]state.Copy // by partition: for a snapshot to come
}

// SalvagedTopic is what is left of a topic.
type SalvagedTopic struct {
	Name     string
	Channels []string          // but for ephemeral ones
	Messages []SalvagedMessage // that some channel has not finished, as far as can be told, in their order
}

// SalvagedMessage says where a message is.
type SalvagedMessage struct {
	Delay int64 // ns from the journal's end until it is to be delivered; 0: at once
	Where journal.Position
	Size  int64
	Sum   uint32 // journal.Sum of its body

	partition uint32
	due       int64
}

// Feed takes the whole content of one file. Salts are those of the other files.
func (s *Salvage) Feed(file uint64, salts []uint64, data []byte) {
	if s.groups == nil {
		s.groups = map[uint32]*salvagedGroup{}
	}
	for _, run := range journal.Salvage(file, salts, data) {
		const first = journal.FileHeaderSize + journal.BatchHeaderSize + journal.RecordHeaderSize
		if len(run) == 0 {
			s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged where it ends", file))
		} else if run[0].At != first {
			s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged before offset %d", file, run[0].At-journal.RecordHeaderSize))
		}
		s.lose()
		for _, r := range run {
			s.record(file, r)
		}
	}
}

// lose gives up on following the groups: some entry is missing.
func (s *Salvage) lose() {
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
		s.checkpoint(g, r)
	case state.RecordMessages:
		if partition, list, err := state.DecodeCopies(r.Payload, at, nil); err == nil {
			g.found(partition, list)
		}
	case state.KindPublish, state.KindLedger, state.KindPartitionOpen, state.KindChannelOpen, state.KindChannelClose, state.KindControl:
		if e, err := replica.ReadRecord(r, at); err == nil {
			s.entry(g, e)
		}
	}
}

// checkpoint goes on from the state that a file begins with. What it says of
// messages is in the files before.
func (s *Salvage) checkpoint(g *salvagedGroup, r journal.Record) {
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
		g.found(id, ahead[id])
	}
}

func (s *Salvage) entry(g *salvagedGroup, e replica.Entry) {
	if e.Index <= g.index {
		return // a file repeats what was not applied yet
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
			g.loose = append(g.loose, SalvagedMessage{partition: x.Partition, due: x.Due(), Where: where, Size: int64(len(m.Body)), Sum: m.Sum})
		}
	}
}

// found takes messages that were written without their publish, or once more.
func (g *salvagedGroup) found(id uint32, list []state.Copy) {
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

// Damages says what could not be read, one line each.
func (s *Salvage) Damages() []string { return s.damages }

// Topics returns what is left. A topic of which nothing tells the name, or that it
// was deleted, is not there.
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
