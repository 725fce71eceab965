package core

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/journalv1"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Salvage extracts the surviving messages from a journal that is too damaged for a node to
// start. Where the damage hides whether a message was finished, it counts as unfinished.
//
//	var s core.Salvage
//	for each journal file, in ascending order { err := s.Feed(number, salts, content) }
//	found := s.Finish() // the message bodies are still in the files
type Salvage struct {
	groups    map[uint32]*salvagedGroup
	anonymous []index.Message // Intact messages in damaged records that do not say where they belong.
	damages   []string
	doubts    int              // Number of damaged ranges so far whose content is unknown.
	end       journal.Position // End of the last file that has data.
	tail      []byte           // Bytes of that file after its last valid batch.
	last      uint64           // Number of the last file that was fed.
	lastSize  int              // Size of that file in bytes.
	newer     error            // Set if a record was written by a newer release.
}

// Salvaged is the result of a Salvage.
type Salvaged struct {
	Topics   []SalvagedTopic
	Policies []SalvagedPolicy
	Unknown  []SalvagedMessage // Intact messages whose topic is not known. Some may be finished.
	Damages  []string          // One line of description for each damaged range.
	// Uncertain means that the damage may have destroyed messages that nothing else in the
	// journal refers to, so that they cannot be counted.
	Uncertain bool
}

// SalvagedTopic is the surviving data of a topic.
type SalvagedTopic struct {
	Name           string
	Partitions     int      // Number of partitions; 0 if there is only one, or the metadata is lost.
	Channels       []string // Names of the channels, excluding ephemeral ones.
	Paused         bool
	PausedChannels []string
	Retention      []byte            // The body for POST /topic/retention; nil if the topic has no limits.
	Messages       []SalvagedMessage // Messages that are not known to be finished by every channel, in order within each partition.
	Missing        int64             // Lower bound on the unfinished messages that were not found.
}

// SalvagedMessage locates a message in the journal files. Its body may be damaged.
type SalvagedMessage struct {
	Delay int64 // Deferral remaining at the end of the journal, in ns; 0 for none.
	Where journal.Position
	Size  int64
	Sum   uint32 // Checksum of the stored bytes; see index.Intact.

	Partition int // Number of the message's partition within its topic.
	// Only has the names of the channels that still need the message, separated by spaces. It is
	// empty if all of them do, or may do.
	Only string
}

// Feed processes the whole content of one journal file. The salts argument holds the salts
// of the other files. The content must not change afterwards. Feed returns an error if the
// file was written by a newer release.
func (s *Salvage) Feed(file uint64, salts []uint64, data []byte) error {
	s.last, s.lastSize = file, len(data)
	remains := journal.Salvage(file, salts, data)
	if remains.End == 0 {
		s.end.File = cmp.Or(s.end.File, file) // A blank file is damage if a used one follows.
		return nil
	}
	s.checkContinuity(file, remains.Follows)
	s.end, s.tail = journal.Position{File: file, Offset: remains.End}, data[min(remains.End, int64(len(data))):]
	if remains.BadHeader {
		s.damages = append(s.damages, fmt.Sprintf("journal file %d has a damaged header", file))
	}
	from := int64(-1) // Start of the damaged range that is not reported yet; -1 if there is none.
	for i, part := range remains.Parts {
		s.part(file, part)
		if part.Condition == journal.Intact {
			continue
		}
		if from < 0 {
			from = part.From
		}
		if next := remains.Parts[i+1:]; len(next) == 0 || next[0].Condition == journal.Intact {
			s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged between offsets %d and %d", file, from, part.To))
			from = -1
		}
	}
	if s.newer != nil {
		return fmt.Errorf("cannot read journal file %d: %w; run the salvage command of that release", file, s.newer)
	}
	return nil
}

// checkContinuity reports damage if data is missing between the previous journal file and
// this one. The last argument is where the previous file ended according to this file.
func (s *Salvage) checkContinuity(file uint64, follows journal.Position) {
	switch {
	case s.end.File != 0 && file > s.end.File+1:
		s.damages = append(s.damages, fmt.Sprintf("journal files %d to %d are missing or empty", s.end.File+1, file-1))
	case s.end.File != 0 && s.end.Before(follows):
		s.damages = append(s.damages, fmt.Sprintf("journal file %d is damaged between offsets %d and %d", s.end.File, s.end.Offset, follows.Offset))
		s.anonymous = append(s.anonymous, state.FindMessages(s.tail[:max(0, min(follows.Offset-s.end.Offset, int64(len(s.tail))))], s.end)...)
	default:
		return
	}
	s.doubts++
}

// checkEnd reports damage if the files after the last used one show that newer data is gone.
// A node prepares only one file ahead, and gives it its name only once it has its full size.
func (s *Salvage) checkEnd() {
	switch {
	case s.end.Offset == 0:
		s.damages = append(s.damages, "no journal file has any data")
	case s.last > s.end.File+1:
		s.damages = append(s.damages, fmt.Sprintf("journal files %d to %d are missing or empty", s.end.File+1, s.last-1))
	case s.lastSize == 0:
		s.damages = append(s.damages, fmt.Sprintf("journal file %d is empty", s.last))
	default:
		return
	}
	s.doubts++
}

func (s *Salvage) part(file uint64, part journal.Part) {
	at := journal.Position{File: file, Offset: part.At}
	switch part.Condition {
	case journal.Intact, journal.Repaired:
		for file, r := range journalv1.Upgrade(file, part.Record) {
			s.record(file, r, part.Stray)
		}
	case journal.Fragment:
		s.fragment(part.Record, at)
	case journal.Unreadable:
		s.doubts++
		s.anonymous = append(s.anonymous, state.FindMessages(part.Payload, at)...)
	case journal.LostHeader:
	}
}

func (s *Salvage) group(id uint32, file uint64) *salvagedGroup {
	if s.groups == nil {
		s.groups = map[uint32]*salvagedGroup{}
	}
	if s.groups[id] == nil {
		s.groups[id] = newSalvagedGroup(id, file)
	}
	return s.groups[id]
}

// record processes an intact record.
func (s *Salvage) record(file uint64, r journal.Record, stray bool) {
	g, at := s.group(r.Group, file), journal.Position{File: file, Offset: r.At}
	var err error
	switch {
	case r.Kind == state.RecordIdentity:
		_, err = cluster.DecodeIdentity(r.Payload)
	case r.Kind == state.RecordCheckpoint, r.Kind == state.RecordSnapshot:
		if err = g.loadCheckpoint(r); err == nil {
			g.settled = s.doubts
		}
	case r.Kind == state.RecordMessages:
		err = g.addCopies(r.Payload, at)
	case r.Kind < state.RecordCheckpoint:
		var e replica.Entry
		if e, err = replica.ReadRecord(r, at); err == nil {
			g.append(e, stray)
		}
	}
	if errors.Is(err, state.ErrNewer) {
		s.newer = err
	}
}

// fragment recovers the intact messages of a damaged record, whose payload is at the given
// position.
func (s *Salvage) fragment(r journal.Record, at journal.Position) {
	found := state.FindMessages(r.Payload, at)
	g := s.groups[r.Group]
	if g != nil && r.Group != 0 && g.absorb(r, at, len(found)) {
		return
	}
	s.doubts++
	if g == nil || r.Group == 0 || !g.addFragment(r, at, found) {
		s.anonymous = append(s.anonymous, found...)
	}
}

// Finish returns what was found. Entries that are not known to be committed count too.
func (s *Salvage) Finish() Salvaged {
	s.checkEnd()
	found := Salvaged{Damages: s.damages, Uncertain: s.doubts > 0 && len(s.groups) < 2}
	meta := s.group(0, 0)
	meta.applyUpTo(index.End)
	for _, t := range meta.meta.Topics {
		for _, x := range t.Placements {
			s.group(x.Group, 0)
		}
	}
	missing := false
	wide := map[string]int{} // Position in found.Topics of each topic that has several partitions, by name.
	limits := newSalvagedLimits(meta.meta)
	for _, id := range slices.Sorted(maps.Keys(s.groups))[1:] {
		g := s.groups[id]
		g.finish(id, meta.meta)
		limits.takeFrom(g.state)
		found.Uncertain = found.Uncertain || g.gap || g.settled < s.doubts
		for _, p := range g.state.Partitions {
			t, uncertain := g.topic(p, meta.meta)
			missing, found.Uncertain = missing || t.Missing > 0, found.Uncertain || uncertain
			switch known := meta.meta.TopicOf(p.ID); {
			case t.Name == unknownTopic:
				found.Unknown = append(found.Unknown, t.Messages...)
			case known == nil || known.Width() == 1:
				found.Topics = append(found.Topics, t)
			default:
				if _, listed := wide[known.Name]; !listed {
					wide[known.Name] = len(found.Topics)
					found.Topics = append(found.Topics, SalvagedTopic{Name: t.Name, Partitions: known.PublishWidth()})
				}
				found.Topics[wide[known.Name]].addPartition(known.NumberOf(p.ID), t)
			}
		}
	}
	if found.Uncertain || missing { // If no message can be missing, those of unknown topic are all finished or have another copy.
		for _, m := range s.anonymous {
			found.Unknown = append(found.Unknown, salvagedMessage(m, 0))
		}
	}
	for i, t := range found.Topics {
		found.Topics[i].Retention = limits.of(t.Name)
	}
	found.Policies = s.policies(meta.meta, slices.Sorted(maps.Keys(s.groups))[1:])
	slices.SortStableFunc(found.Topics, func(a, b SalvagedTopic) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// addPartition adds what was salvaged of one partition to its topic. A channel that exists or
// is paused on any partition counts as such.
func (t *SalvagedTopic) addPartition(number int, part SalvagedTopic) {
	union := func(list, more []string) []string {
		if slices.Equal(list, more) {
			return list
		}
		for _, name := range more {
			if !slices.Contains(list, name) {
				list = append(list, name)
			}
		}
		return list
	}
	t.Channels, t.PausedChannels = union(t.Channels, part.Channels), union(t.PausedChannels, part.PausedChannels)
	t.Paused, t.Missing = t.Paused || part.Paused, t.Missing+part.Missing
	for _, m := range part.Messages {
		m.Partition = number % t.Partitions // A dead-letter topic can have partitions that publishes do not reach.
		t.Messages = append(t.Messages, m)
	}
}

// salvagedMessage describes m, with its remaining delay measured from the given time on its
// group's clock.
func salvagedMessage(m index.Message, now int64) SalvagedMessage {
	return SalvagedMessage{Delay: max(0, m.Due-now), Where: m.Where, Size: int64(m.Size), Sum: m.Sum}
}
