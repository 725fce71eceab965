package consensus

import (
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/proposal"
	"pestle/broker/replica"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/broker/storage"
)

// Replica is this node's place in one group: its copy of the group's log, and
// what it knows of who leads it.
type Replica struct {
	ID    uint32
	Log   *replica.Log
	Group *replica.Group // nil until the node may take part

	Applied     uint64 // index up to which the state goes …
	appliedTerm uint64 // … and the term of the entry there
	Chain       uint64 // hash over everything applied: nodes that have applied the same have the same
	whole       uint64 // see groupState

	Lead    uint64 // node that leads; 0: none known
	Serving uint64 // term of lead, when its first entry is applied here: nothing of an earlier one can follow; 0: none
	last    uint64 // what open was last, but for 0
	Leads   bool   // this node leads, in the term open

	Clock    replica.Clock
	Proposed proposal.List
	Streams  map[stream]*proposal.Taken // forwarded proposals taken in the term open, by where they come from
	Incoming *incoming                  // a snapshot on its way in
	laggards map[uint64]*laggard        // by node
	repairs  []*repair
	Quorum   watched
	probe    proposal.Probe
	asked    int64 // monotonic time at which entries came that are not answered yet; 0: none

	halted   uint64 // commit index of the leader when entries were declined last, see takes …
	haltedAt uint64 // … and the tick since which it is that

	placed  uint64 // batch that has the last record of this group
	noted   uint64 // commit index that the journal holds
	settled int    // ticks in a row in which the node that should lead could
	past    uint64 // what applied was lagTicks to 2*lagTicks ago, while this node leads …
	recent  uint64 // … and since

	GaveTerm uint64 // of the last vote that was given to another node in this life; 0: none was …
	Gave     uint64 // … which one that is
}

// Replica returns the node's place in a group; it is made when it is not there.
func (c *Consensus) Replica(id uint32) *Replica {
	for uint32(len(c.Replicas)) <= id {
		s := &Replica{ID: uint32(len(c.Replicas)), Log: &replica.Log{}, Streams: map[stream]*proposal.Taken{}}
		s.Proposed = proposal.List{Gathering: map[uint32]*proposal.Proposal{}}
		if c.Recovered { // of a node that has just joined
			s.Clock = replica.Clock{Log: c.writer.LogTime(c.Now), Mono: c.Now.Mono}
			s.Quorum.State = step.Electing
		}
		c.Replicas = append(c.Replicas, s)
	}
	return c.Replicas[id]
}

// join lets the node take part in a group.
func (c *Consensus) join(s *Replica) {
	group, err := replica.New(replica.Config{
		Node: c.Config.Node, Group: s.ID, Log: s.Log, Applied: s.Applied,
		Private: func(kind uint8) bool { return kind == state.KindPublish || kind == state.KindLedger },
	})
	if err != nil {
		panic("consensus: " + err.Error()) // the configuration is ours
	}
	s.Group = group
}

// unplaced is an append that waits for its place in the journal.
type unplaced struct {
	*replica.Append
	replica *Replica
	next    int // record that comes next
}

// unsynced is what has to wait until a batch is durable.
type unsynced struct {
	replica   *Replica
	batch     uint64
	upTo      uint64 // last entry that is durable then
	responses []*pb.Message
	installed *pb.Snapshot // takes effect then
}

// Run carries out what the groups want, and reports whether that was
// anything.
func (c *Consensus) Run(now step.Time, fx *step.Effects) (moved bool) {
	for _, s := range c.Replicas {
		if c.Quarantine != "" {
			return false
		}
		for s.Group != nil {
			w, ok := s.Group.Next()
			if !ok {
				break
			}
			moved = true
			for _, m := range w.Messages {
				c.sendRaft(s, m, fx)
			}
			if w.Append != nil {
				if s.Leads {
					s.probe.Follow(now, w.Append.Entries)
				}
				c.queue = append(c.queue, unplaced{Append: w.Append, replica: s})
				for _, e := range w.Append.Entries {
					c.queued += journal.RecordSize(len(e.GetData()))
				}
			}
			for _, e := range w.Committed {
				if c.applyEntry(now, s, e, fx); c.Quarantine != "" || c.Exited {
					return moved
				}
			}
			s.Group.Applied(w)
			if s.Log.Trim(c.Config.LogBytes, c.unneeded(s)) {
				fx.Point(step.PointLogTrimmed)
			}
			c.noteLead(now, s, fx)
		}
		if s.Group != nil && s.Group.Broken() != "" {
			c.EnterQuarantine(fmt.Sprintf("what this node has of group %d contradicts what another node has: %s", s.ID, s.Group.Broken()), fx)
			return moved
		}
	}
	c.handed = 0
	return moved
}

// closeBehind is how many entries a follower that keeps up may lack: what is on
// its way to it, and not durable there yet.
const closeBehind = 16

// unneeded is the index up to which entries may leave memory. Those that are on
// their way to a follower stay, however large they are: else it would be sent a
// snapshot, and could not tell the outcome of what it had handed in. For nodes
// that catch up behind a snapshot stay lessonBytes more.
func (c *Consensus) unneeded(s *Replica) uint64 {
	upTo := s.Applied
	if s.Lead != c.Config.Node || s.Log.Size() <= c.Config.LogBytes {
		return upTo
	}
	for _, p := range s.Group.Peers() {
		has, within := p.Match, int64(0)
		if u := s.laggards[p.Node]; u != nil {
			has, within = max(has, u.index), c.Config.LogBytes+catchUpBytes
		}
		if c.peers.Active(p.Node) && (has+closeBehind >= s.Applied || s.Log.Size() <= within) {
			upTo = min(upTo, has)
		}
	}
	return upTo
}

func (c *Consensus) applyEntry(now step.Time, s *Replica, raw *pb.Entry, fx *step.Effects) {
	e, err := s.Group.Decode(raw)
	if err == nil && e.Kind == replica.KindConf {
		err = s.Group.ApplyConf(e)
	}
	if err != nil {
		c.cannotApply(Outcome{Group: s.ID, index: raw.GetIndex()}, err, fx)
		return
	}
	s.note(e)
	s.probe.Applied(now, e.Index, fx)
	o := Outcome{Group: s.ID, Kind: e.Kind, index: e.Index, term: e.Term, Payload: e.Payload, where: e.Where}
	if e.Origin.Node == c.Config.Node && e.Origin.Life == c.Config.Salt {
		o.Ticket = e.Origin.Ticket
		if p := s.Proposed.Remove(o.Ticket); p != nil {
			o.Waiting = p.Waiting
		}
	}
	switch e.Kind {
	case replica.KindEmpty:
	case replica.KindConf:
		fx.Point(step.PointMembersChanged)
		fx.Log(step.Info, "group %d: its members are %v now, and it teaches %v", s.ID, s.Log.Conf.Voters, s.Log.Conf.Learners)
		c.writer.PutUrgent(c.hardRecord(s, s.Log.Hard, s.Applied)) // or a restart would bring back the members before
	default:
		if err := c.apply(now, s, &o); err != nil {
			c.cannotApply(o, err, fx)
			return
		}
		c.above.Applied(now, s, o, fx)
	}
}

// apply makes an entry part of the state.
func (c *Consensus) apply(now step.Time, s *Replica, o *Outcome) (err error) {
	if s.ID == 0 {
		o.Topic, err = c.Meta.Apply(o.Kind, o.Payload)
		return err
	}
	if o.Done, err = c.Group(s.ID).Apply(o.Kind, o.Payload, o.where); err != nil {
		return err
	}
	if s.Leads {
		return nil
	}
	if log := state.StampOf(o.Kind, o.Payload); log != 0 {
		s.Clock.Follow(now, max(log, c.Group(s.ID).LogTime), o.term) // a ledger entry may have waited for long
	}
	return nil
}

// note moves the seat over an entry.
func (s *Replica) note(e replica.Entry) {
	s.Applied, s.appliedTerm = e.Index, e.Term
	s.Chain = link(s.Chain, e)
}

// link extends the hash over what was applied.
func link(chain uint64, e replica.Entry) uint64 {
	d := state.Digest(chain)
	d.Add(e.Index, e.Term, uint64(e.Kind), uint64(journal.Sum(e.Payload)))
	return uint64(d)
}

// place gives appends their places, in their order, as far as the file has
// room.
func (c *Consensus) place(fx *step.Effects) (released bool) {
	n := 0
	for n < len(c.queue) && c.placeOne(&c.queue[n], fx, &released) {
		n++
	}
	rest := copy(c.queue, c.queue[n:])
	clear(c.queue[rest:])
	c.queue = c.queue[:rest]
	return released
}

func (c *Consensus) placeOne(p *unplaced, fx *step.Effects, released *bool) (whole bool) {
	s, w := p.replica, c.writer
	for {
		record, more := c.recordOf(p)
		if !more {
			break
		}
		where, ok := w.Put(record)
		if !ok {
			return false
		}
		c.placedRecord(p, where, fx)
		s.placed = w.Batch
		p.next++
	}
	if c.whenDurable(unsynced{replica: s, batch: s.placed, upTo: s.Log.Last(), responses: p.Responses}, fx) {
		*released = true
	}
	return true
}

// whenDurable keeps something back until its batch is durable, or hands it on at once
// when that is so.
func (c *Consensus) whenDurable(h unsynced, fx *step.Effects) (released bool) {
	if c.writer.IsDurable(h.batch) || c.writer.Memory() {
		h.batch = 0
	}
	if h.batch == 0 && !c.waits(h.replica) {
		c.release(h, fx)
		return true
	}
	c.unsynced = append(c.unsynced, h)
	return false
}

// waits reports whether something of the group is held: what comes later must
// not overtake it.
func (c *Consensus) waits(s *Replica) bool {
	for i := range c.unsynced {
		if c.unsynced[i].replica == s {
			return true
		}
	}
	return false
}

// recordOf returns the next record of an append: first a snapshot, behind a note
// of what was applied before it, since messages of that stay; then the entries,
// and last the vote, whose commit index they carry.
func (c *Consensus) recordOf(p *unplaced) (journal.Record, bool) {
	i := p.next
	if p.Snapshot != nil {
		switch i {
		case 0:
			return c.hardRecord(p.replica, p.replica.Log.Hard, p.replica.Applied), true
		case 1:
			return *p.replica.Incoming.record, true
		}
		i -= 2
	}
	if i < len(p.Entries) {
		return replica.ToRecord(p.replica.ID, p.Entries[i]), true
	}
	if i == len(p.Entries) && p.Hard != nil {
		return c.hardRecord(p.replica, *p.Hard, p.replica.Applied), true
	}
	return journal.Record{}, false
}

func (c *Consensus) placedRecord(p *unplaced, where journal.Position, fx *step.Effects) {
	s, i := p.replica, p.next
	if p.Snapshot != nil {
		switch i {
		case 0:
			s.noted = s.Applied
			return
		case 1:
			s.Log.Reset(p.Snapshot.GetMetadata().GetIndex(), p.Snapshot.GetMetadata().GetTerm())
			c.whenDurable(unsynced{replica: s, batch: c.writer.Batch, upTo: s.Log.Last(), installed: p.Snapshot}, fx)
			return
		}
		i -= 2
	}
	if i == len(p.Entries) {
		s.noted = s.Applied
		return
	}
	e := p.Entries[i]
	c.queued -= journal.RecordSize(len(e.GetData()))
	if e.GetIndex() <= s.Log.Last() {
		fx.Point(step.PointTailTruncated)
	}
	if err := s.Log.Put(e, where); err != nil {
		panic(fmt.Sprintf("consensus: group %d: %v", s.ID, err))
	}
}

// release hands on what was held.
func (c *Consensus) release(h unsynced, fx *step.Effects) {
	if h.installed != nil {
		c.installed(h.replica, h.installed, fx)
	}
	h.replica.probe.Synced(c.Now, h.upTo, fx)
	for _, m := range h.responses {
		if m.GetTo() == c.Config.Node {
			h.replica.Group.Respond(m)
			continue
		}
		c.sendRaft(h.replica, m, fx)
	}
}

// Synced hands on what is durable now.
func (c *Consensus) Synced(fx *step.Effects) {
	n := 0
	for n < len(c.unsynced) && c.writer.IsDurable(c.unsynced[n].batch) {
		c.release(c.unsynced[n], fx)
		n++
	}
	rest := copy(c.unsynced, c.unsynced[n:])
	clear(c.unsynced[rest:])
	c.unsynced = c.unsynced[:rest]
	c.piecesDurable()
}

// Write puts what waits into the journal.
func (c *Consensus) Write(now step.Time, fx *step.Effects) (released bool) {
	if c.writer.Turn(fx) {
		c.PlaceHead()
	}
	c.noteCommits()
	released = c.place(fx)
	c.placePieces(fx)
	c.writer.Write(now, len(c.queue) > 0, !released, fx)
	return released
}

// PlaceHead puts what the node knows at the beginning of a journal file.
func (c *Consensus) PlaceHead() {
	w := c.writer
	w.PutHead(c.peers.Identity.Record())
	w.PutListing(c.Indexes)
	for _, s := range c.Replicas {
		w.PutHead(c.stateOf(s).record(state.RecordCheckpoint, s.ID, s.Applied, s.appliedTerm))
		w.PutHead(c.hardRecord(s, s.Log.Hard, s.Applied))
		for i := s.Applied + 1; i <= s.Log.Last(); i++ {
			s.Log.Move(i, w.PutHead(s.Log.Record(s.ID, i)))
		}
		s.placed, s.noted = w.Batch, s.Applied
	}
}

// Indexes yields all that the node has, those for a snapshot to come first.
func (c *Consensus) Indexes(yield func(storage.Key, *index.Index) bool) {
	more := true
	for _, s := range c.Replicas[1:] {
		if s.Incoming != nil {
			for _, id := range slices.Sorted(maps.Keys(s.Incoming.Fetched)) {
				more = more && yield(storage.KeyOf(s.ID, id), &s.Incoming.Fetched[id].Log)
			}
		}
		for _, p := range c.Group(s.ID).Partitions {
			more = more && yield(storage.KeyOf(s.ID, p.ID), &p.Messages)
		}
	}
}

// noteCommits writes down how far the groups are committed, when a file can be
// removed as soon as that is durable.
func (c *Consensus) noteCommits() {
	w := c.writer
	if !w.Freeable(int64(len(c.Replicas)) * journal.RecordSize(hardSize)) {
		return
	}
	last := uint64(0)
	for _, s := range c.Replicas {
		if s.noted < s.Applied {
			w.Put(c.hardRecord(s, s.Log.Hard, s.Applied))
			s.placed, s.noted = w.Batch, s.Applied
		}
		last = max(last, s.placed)
	}
	w.Freed(last)
}

// Pending reports that a group wants something.
func (c *Consensus) Pending() bool {
	for _, s := range c.Replicas {
		if c.Quarantine == "" && s.Group != nil && s.Group.Pending() {
			return true
		}
	}
	return false
}

// Unfinished is how many entries of this node are on their way.
func (c *Consensus) Unfinished() (n int) {
	for _, s := range c.Replicas {
		n += len(s.Proposed.All)
	}
	return n + len(c.queue)
}

// cannotApply ends the part of a node whose state is another than that of the
// node that proposed an entry.
func (c *Consensus) cannotApply(o Outcome, err error, fx *step.Effects) {
	why := fmt.Sprintf("entry %d of group %d is committed and cannot be applied: %v", o.index, o.Group, err)
	if !c.peers.Exist() {
		c.Exit(fx, why+"; this program cannot have written it: keep the data directory and report it")
		return
	}
	c.EnterQuarantine(why, fx)
	for _, w := range slices.Clone(o.Waiting) {
		w.GiveUp(fx)
	}
}

// Idle reports that nothing of this node's is on its way, and that nobody else
// could lead what it leads, or is about to.
func (c *Consensus) Idle() bool {
	for _, s := range c.Replicas {
		if s.Leads && c.peers.Exist() && c.successorOf(s) != 0 {
			return false
		}
		if !s.Leads && c.aboutToLead(s) {
			return false
		}
	}
	return c.Unfinished() == 0 && len(c.unsynced) == 0
}
