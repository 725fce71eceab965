package core

import (
	"cmp"
	"maps"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/policy"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// salvagedGroup replays what is left of one group's log in a damaged journal.
//
// While no entry is missing, it applies entries as a node does. After a gap in the log, the
// offsets of new messages are unknown, so they are kept in a separate list ("loose"), and
// entries that finish or discard messages are ignored. The next checkpoint ends the gap,
// and determines the offsets of the messages that were published after the gap.
type salvagedGroup struct {
	meta  *state.Metadata // Set only for group 0.
	state *state.Group

	applied uint64          // Index of the last entry that was applied or skipped.
	pending []replica.Entry // Entries that a later leader may still replace, sorted by index.
	gap     bool            // An entry since the last checkpoint is missing.
	settled int             // Number of damaged ranges of unknown content that had been found at the last checkpoint.

	// The next three maps are indexed by partition.
	copies   map[uint32]*index.Index // Messages that compaction or a snapshot wrote, and that g.state does not have yet.
	loose    map[uint32][]*stretch
	sinceGap map[uint32]*stretch // Messages published since the last missing log entry, whose offsets are unknown.
	closed   map[uint32]bool     // IDs of the channels that were deleted after a missing log entry.
}

// stretch holds salvaged messages of one partition. Their exact offsets are unknown, but
// lie within a known range.
type stretch struct {
	state.Span // Range of possible offsets; it has no upper bound until the next checkpoint.
	messages   []index.Message
}

// unknownTopic is the name of a topic whose creation was destroyed. It is not a valid name.
const unknownTopic = "?"

// newSalvagedGroup returns a group whose first surviving record is in the given file.
func newSalvagedGroup(id uint32, file uint64) *salvagedGroup {
	g := &salvagedGroup{
		state: &state.Group{Keep: state.Nowhere{}}, copies: map[uint32]*index.Index{},
		loose: map[uint32][]*stretch{}, sinceGap: map[uint32]*stretch{}, closed: map[uint32]bool{},
	}
	if id == 0 {
		g.meta = state.NewMetadata()
	}
	if file == 1 {
		g.applied = replica.FirstIndex // Even without its checkpoint, the group is known to start empty.
	}
	return g
}

// find returns the position in g.pending at which an entry is, or would be inserted.
func (g *salvagedGroup) find(index uint64) (int, bool) {
	return slices.BinarySearchFunc(g.pending, index, func(e replica.Entry, index uint64) int { return cmp.Compare(e.Index, index) })
}

// append adds an intact entry to the log. If stray is set, the entry may be left over from
// a torn write.
func (g *salvagedGroup) append(e replica.Entry, stray bool) {
	i, found := g.find(e.Index)
	switch {
	case e.Index <= g.applied:
	case found && g.pending[i].Term == e.Term:
		g.pending[i] = e // A new file repeats the entries that were not applied yet.
	case found && stray && g.pending[i].Term > e.Term:
	case found || i < len(g.pending) && g.pending[i].Term < e.Term:
		g.pending = append(g.pending[:i], e) // A new leader replaced entries that were never committed.
	default:
		g.pending = slices.Insert(g.pending, i, e)
	}
}

// applyUpTo applies the pending entries up to an index.
func (g *salvagedGroup) applyUpTo(index uint64) {
	n, _ := g.find(index + 1)
	for _, e := range g.pending[:n] {
		if e.Index != g.applied+1 {
			g.startGap()
		}
		g.applied = e.Index
		g.apply(e)
	}
	g.pending = slices.Delete(g.pending, 0, n)
}

func (g *salvagedGroup) startGap() {
	g.gap = true
	clear(g.sinceGap)
}

func (g *salvagedGroup) apply(e replica.Entry) {
	var err error
	switch {
	case e.Kind == replica.KindEmpty, e.Kind == replica.KindConf:
	case g.meta != nil && g.gap: // Skip: after a missing entry, new topics and channels would get the wrong IDs.
	case g.meta != nil:
		_, err = g.meta.Apply(e.Kind, e.Payload)
	case g.gap:
		g.applyInGap(e)
	default:
		_, err = g.state.Apply(e.Kind, e.Payload, e.Where)
	}
	if err != nil {
		g.startGap()
	}
}

// applyInGap applies as much of an entry as is safe when earlier entries are missing.
func (g *salvagedGroup) applyInGap(e replica.Entry) {
	g.state.LogTime = max(g.state.LogTime, state.StampOf(e.Kind, e.Payload))
	id, list := state.Additions(e.Kind, e.Payload, e.Where)
	if p := g.partition(id, unknownTopic); p != nil && len(list) > 0 {
		if g.sinceGap[id] == nil {
			g.sinceGap[id] = g.newStretch(id, p.Next)
		}
		for _, x := range list {
			g.sinceGap[id].messages = append(g.sinceGap[id].messages, x.Message)
		}
	}
	safe := e.Kind == state.KindPartitionOpen || e.Kind == state.KindChannelOpen
	if e.Kind == state.KindControl {
		x, err := state.DecodeControl(e.Payload)
		safe = err == nil && x.Verb != state.ControlEmpty
	}
	if e.Kind == state.KindSetting {
		name := state.SettingOf(e.Payload).Name
		safe = name == policy.Name || name == state.RetentionSetting
	}
	if safe {
		_, _ = g.state.Apply(e.Kind, e.Payload, e.Where) // An invalid entry has no effect.
	} else if e.Kind == state.KindChannelClose {
		g.closed[state.ClosedChannel(e.Payload)] = true
	}
}

// partition returns a partition, which it opens for the given topic if necessary. It returns
// nil if the ID is 0 or the partition was deleted.
func (g *salvagedGroup) partition(id uint32, topic string) *state.Partition {
	if p := g.state.Partition(id); p != nil || id == 0 {
		return p
	}
	done, _ := g.state.Apply(state.KindPartitionOpen, state.PartitionOpen{Partition: id, Topic: topic}.Encode(), journal.Position{}) // The entry is valid.
	return done.Partition
}

func (g *salvagedGroup) newStretch(partition uint32, from uint64) *stretch {
	x := &stretch{Span: state.Span{Lo: from, Hi: index.End}}
	g.loose[partition] = append(g.loose[partition], x)
	return x
}

// addCopies adds messages that a snapshot or compaction wrote outside their publish entry.
func (g *salvagedGroup) addCopies(payload []byte, at journal.Position) error {
	id, list, err := state.DecodeCopies(payload, at, nil)
	if err != nil {
		return err
	}
	if g.copies[id] == nil {
		g.copies[id] = &index.Index{}
	}
	for _, x := range list {
		g.copies[id].Put(x.Message)
	}
	return nil
}

// mergeCopies moves the copies of the messages that the state knows into their partitions.
// The others belong to a snapshot or to entries that come later.
func (g *salvagedGroup) mergeCopies() {
	for _, p := range g.state.Partitions {
		if copies := g.copies[p.ID]; copies != nil {
			copies.From(0, func(m index.Message) bool {
				if m.Offset < p.Next && p.Needs(m.Offset) {
					p.Messages.Put(m)
				}
				return m.Offset < p.Next
			})
			copies.Forget(0, p.Next, nil, nil)
		}
	}
}

// loadCheckpoint continues from the state in a checkpoint or snapshot record. The record
// holds no messages, so they are carried over from the previous state.
func (g *salvagedGroup) loadCheckpoint(r journal.Record) error {
	st, err := consensus.DecodeGroupState(r.Payload)
	if err != nil {
		return err
	}
	meta, next := g.meta, g.state
	if meta != nil {
		meta, err = state.LoadMetadata(st.State)
	} else {
		next, err = state.LoadGroup(st.State, state.Nowhere{})
	}
	if err != nil {
		return err
	}
	if g.applyUpTo(r.Index); g.applied != r.Index || r.Kind == state.RecordSnapshot {
		clear(g.sinceGap)
	}
	if r.Kind == state.RecordSnapshot {
		g.pending = nil
	}
	old := g.state
	for _, p := range old.Partitions {
		if next.Partition(p.ID) == nil {
			delete(g.copies, p.ID)
			delete(g.loose, p.ID)
		}
	}
	g.meta, g.state, g.applied, g.gap = meta, next, r.Index, false
	for _, p := range next.Partitions {
		if before := old.Partition(p.ID); before != nil {
			p.Messages = before.Messages
		}
		g.placeLoose(p)
		p.Unneeded(0, index.End, func(lo, hi uint64) { p.Messages.Forget(lo, hi, nil, nil) })
	}
	clear(g.sinceGap)
	g.mergeCopies()
	return nil
}

// placeLoose handles the salvaged messages whose offsets are unknown because log entries
// are missing. It uses a checkpoint of their partition to assign offsets to the newest
// ones, and to drop those that must be finished.
func (g *salvagedGroup) placeLoose(p *state.Partition) {
	if x := g.sinceGap[p.ID]; x != nil && x.Lo+uint64(len(x.messages)) <= p.Next {
		for i, m := range x.messages {
			m.Offset = p.Next - uint64(len(x.messages)-i)
			p.Messages.Put(m)
		}
		x.messages = nil
	}
	if list := g.loose[p.ID]; list != nil {
		g.loose[p.ID] = slices.DeleteFunc(list, func(x *stretch) bool {
			x.Hi = min(x.Hi, p.Next)
			return len(x.messages) == 0 || p.NextNeeded(x.Lo) >= x.Hi
		})
	}
}

// absorb uses a damaged record like an intact one, if that is safe, and reports whether it
// did. The last argument is the number of intact messages in the record.
func (g *salvagedGroup) absorb(r journal.Record, at journal.Position, found int) bool {
	if r.Kind == state.RecordMessages {
		_, list, err := state.DecodeCopies(r.Payload, at, nil)
		return err == nil && onlyBodiesDamaged(list, found) && g.addCopies(r.Payload, at) == nil
	}
	e, err := replica.ReadRecord(r, at)
	if r.Kind >= state.RecordCheckpoint || err != nil {
		return false
	}
	last := g.applied
	if n := len(g.pending); n > 0 {
		last = g.pending[n-1].Index
	}
	i, repeated := g.find(e.Index)
	_, list := state.Additions(e.Kind, e.Payload, e.Where)
	switch {
	case repeated:
		return g.pending[i].Term == e.Term && g.pending[i].Kind == e.Kind && len(g.pending[i].Payload) == len(e.Payload)
	case e.Index != last+1:
		return false
	case e.Kind == state.KindLedger && found == 0:
		e.Kind = replica.KindEmpty // Dropping the entry is safe: at worst, its messages stay unfinished.
	case !onlyBodiesDamaged(list, found):
		return false
	}
	g.pending = append(g.pending, e)
	return true
}

// onlyBodiesDamaged reports whether a record's damage is confined to individual message
// bodies, so that the decoded list has the right number of messages. The second argument is
// the number of intact messages that a byte-by-byte search of the record found.
func onlyBodiesDamaged(list []state.Copy, found int) bool {
	intact, afterDamaged := 0, false
	for _, x := range list {
		damaged := !x.Matches(x.Content)
		if x.Size == 0 || damaged && afterDamaged {
			return false
		}
		if afterDamaged = damaged; !damaged {
			intact++
		}
	}
	return intact == found && intact < len(list)
}

// addFragment keeps the messages found in a damaged record, without offsets. It returns
// false if the record does not say to which partition they belong.
func (g *salvagedGroup) addFragment(r journal.Record, at journal.Position, found []index.Message) bool {
	var id uint32
	var logTime, due int64
	from, ok := uint64(0), false
	if r.Kind == state.RecordMessages {
		d := state.NewDecoder(r.Payload)
		id, ok = d.Uint32(), d.Err == nil
	} else if e, err := replica.ReadRecord(r, at); err == nil && e.Kind == state.KindPublish {
		id, due, ok = state.PublishTarget(e.Payload)
		logTime = g.lastStamp() // The record's own timestamp may be damaged, and this one is only used for ordering.
		if p := g.state.Partition(id); p != nil {
			from = p.Next
		}
	}
	if !ok || id == 0 || len(found) == 0 {
		return false
	}
	for i := range found {
		found[i].LogTime, found[i].Due = logTime, due
	}
	g.newStretch(id, from).messages = found
	return true
}

// lastStamp returns the timestamp of the latest publish in the log.
func (g *salvagedGroup) lastStamp() int64 {
	for _, e := range slices.Backward(g.pending) {
		if e.Kind == state.KindPublish {
			return state.StampOf(e.Kind, e.Payload)
		}
	}
	return g.state.LogTime
}

// finish applies the remaining entries. It also creates the partitions that are known only
// from the metadata or from salvaged messages.
func (g *salvagedGroup) finish(id uint32, meta *state.Metadata) {
	g.applyUpTo(index.End)
	g.mergeCopies()
	for _, t := range meta.Topics {
		for _, x := range t.Placements {
			if x.Group != id {
				continue
			}
			if p := g.partition(x.Partition, t.Name); p != nil {
				p.Topic = t.Name
			}
		}
	}
	for _, partition := range slices.Concat(slices.Sorted(maps.Keys(g.copies)), slices.Sorted(maps.Keys(g.loose))) {
		g.partition(partition, unknownTopic)
	}
}

// topic returns what was salvaged of a partition. The second result reports that some
// messages are missing at their offsets, but may be among those that were found without an
// offset.
func (g *salvagedGroup) topic(p *state.Partition, meta *state.Metadata) (t SalvagedTopic, uncertain bool) {
	t = SalvagedTopic{Name: p.Topic, Paused: p.Paused}
	to := audience{partition: p}
	addChannel := func(id uint32, name string, paused bool) {
		if state.IsEphemeral(name) || g.closed[id] || g.state.Ended(state.Deletion{Partition: p.ID, Channel: id}) {
			return
		}
		to.channels = append(to.channels, state.ChannelInfo{ID: id, Name: name})
		if t.Channels = append(t.Channels, name); paused {
			t.PausedChannels = append(t.PausedChannels, name)
		}
	}
	for _, ch := range p.Channels {
		addChannel(ch.ID, ch.Name, ch.Paused)
	}
	if known := meta.ByName[p.Topic]; known != nil && known.Owns(p.ID) {
		for _, info := range known.Channels {
			if p.Channel(info.ID) == nil {
				addChannel(info.ID, info.Name, false)
			}
		}
	}
	var loose []index.Message
	lacks := p.Lacks()
	t.Missing = lacks
	for _, x := range g.loose[p.ID] {
		if loose = append(loose, x.messages...); x.Lo < p.Next {
			t.Missing = max(0, t.Missing-int64(len(x.messages)))
		}
	}
	slices.SortStableFunc(loose, comparePublished)
	add := func(m index.Message) {
		for ; len(loose) > 0 && comparePublished(loose[0], m) < 0; loose = loose[1:] {
			t.Messages = append(t.Messages, salvagedMessage(loose[0], g.state.LogTime))
		}
		x, needed := salvagedMessage(m, g.state.LogTime), false
		if x.Only, needed = to.of(m.Offset); needed {
			t.Messages = append(t.Messages, x)
		}
	}
	p.Messages.Each(add)
	if copies := g.copies[p.ID]; copies != nil {
		copies.Each(add)
	}
	for _, m := range loose {
		t.Messages = append(t.Messages, salvagedMessage(m, g.state.LogTime))
	}
	return t, lacks > t.Missing
}

// comparePublished orders messages by their timestamp, and then by their position.
func comparePublished(a, b index.Message) int {
	return cmp.Or(cmp.Compare(a.LogTime, b.LogTime), cmp.Compare(a.Where.File, b.Where.File), cmp.Compare(a.Where.Offset, b.Where.Offset))
}
