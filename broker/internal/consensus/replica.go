package consensus

import (
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Replica is this node's state in one Raft group: its copy of the log and its view of the
// leader.
type Replica struct {
	ID    uint32
	Log   *replica.Log
	Group *replica.Group // The Raft state machine; nil until the node may take part.

	Applied     uint64 // Index of the last applied entry.
	appliedTerm uint64 // Term of the last applied entry.
	Chain       uint64 // Running hash of all applied entries. It is equal on nodes that applied the same entries.
	whole       uint64 // After a snapshot, some unfinished messages may be missing until this log index is applied.

	Lead uint64 // ID of the leader; 0 if none is known.
	// Serving is the leader's term once the first entry of that term is applied here, and 0
	// otherwise. After that entry, no entry of an earlier term can be applied. A follower with a full disk
	// may serve a term sooner; see adoptTermIfFull.
	Serving     uint64
	lastServing uint64 // Most recent non-zero value of Serving.
	Leads       bool   // This node is the leader and has applied the first entry of its term.

	Clock           replica.Clock
	Proposed        proposal.List
	admission       admission
	shedding        shedding
	commits         commitSamples
	Streams         map[stream]*proposal.Taken // Forwarded proposals that this leader has handled in its term, by sender.
	Incoming        *incoming                  // Snapshot that is being fetched, or nil.
	laggards        map[uint64]*laggard        // Followers that catch up from a snapshot, by node ID.
	repairs         []*repair
	Quorum          quorumStatus
	probe           proposal.Probe
	appendArrivedAt int64 // Monotonic time at which the oldest unacknowledged entries arrived; 0 if there are none.

	early          []*pb.Message // Appends from the leader that wait for the next journal file, oldest first.
	ahead          ahead
	adoption       adoption
	resignation    resignation
	relief         relief
	room           snapshotRoom
	declinedCommit uint64 // The leader's commit index when this node last declined entries for lack of disk space.
	declinedSince  uint64 // Tick at which declinedCommit last changed.
	neededFor      int    // Consecutive ticks for which this node has been full, and needed in place of an absent voter.

	placed         uint64  // Journal batch that holds this group's last record.
	recordedCommit uint64  // Commit index last recorded in the journal.
	appliedNow     int     // Entries applied in the current step.
	offeredTo      uint64  // The node to which this leader last tried to transfer its leadership in order to leave; 0 if none.
	settled        int     // Consecutive ticks for which the preferred leader has been ready to take over.
	outpaced       int     // Consecutive ticks for which this leader has lagged behind a majority.
	lag            samples // Of the applied index, every lagTicks. A follower below the earlier one is lagging.
	transit        samples // Of the applied index, every transitTicks.

	confBatch      uint64 // Journal batch that records the last membership change as committed.
	confUnrecorded bool   // The last membership change is not recorded as committed yet, because the journal file was full.

	GaveTerm uint64 // Term of the last vote granted to another node since this node started; 0 if none.
	Gave     uint64 // ID of the node that this node voted for in GaveTerm.
}

// Replica returns the node's replica of a group, creating it if necessary.
func (c *Consensus) Replica(id uint32) *Replica {
	for uint32(len(c.Replicas)) <= id {
		s := &Replica{ID: uint32(len(c.Replicas)), Log: &replica.Log{}, Streams: map[stream]*proposal.Taken{}}
		s.Proposed = proposal.List{Gathering: map[uint32]*proposal.Proposal{}}
		if c.Recovered { // The node has just joined the cluster.
			s.Clock = replica.Clock{Log: c.writer.LogTime(c.Now), Mono: c.Now.Mono}
			s.Quorum.State = step.Electing
		}
		c.Replicas = append(c.Replicas, s)
	}
	return c.Replicas[id]
}

// join starts the Raft state machine of a group.
func (c *Consensus) join(s *Replica) {
	group, err := replica.New(replica.Config{
		Node: c.Config.Node, Group: s.ID, Log: s.Log, Applied: s.Applied,
		AppendBytes: c.Config.Thresholds.AppendBytes, MaxInflight: c.Config.Thresholds.MaxInflight, MaxUnanswered: c.Config.Thresholds.MaxUnanswered,
		MaxUncommitted: c.Config.Thresholds.MaxUncommitted, Guards: c.Config.Guards,
		Private: func(kind uint8) bool { return kind == state.KindPublish || kind == state.KindLedger },
	})
	if err != nil {
		panic("consensus: " + err.Error()) // The configuration is built here, so an error is a bug.
	}
	s.Group = group
}

// unplaced is a Raft append whose records are not all in the journal yet.
type unplaced struct {
	*replica.Append
	replica *Replica
	next    int // Position of the next record to write; see nextRecord.
}

// unsynced holds actions that must wait until a journal batch is durable.
type unsynced struct {
	replica   *Replica
	batch     uint64
	upTo      uint64 // Last entry that is durable once the batch is.
	responses []*pb.Message
	installed *pb.Snapshot // Snapshot to install once the batch is durable, or nil.
}

// Run processes the pending Raft output of all groups: it sends messages, queues appends
// and applies committed entries. It reports whether there was any output.
func (c *Consensus) Run(now step.Time, fx *step.Effects) (moved bool) {
	for _, s := range c.Replicas {
		if c.Quarantine != "" {
			return false
		}
		for s.Group != nil && !s.resting() {
			w, ok := s.Group.Next()
			if !ok {
				break
			}
			moved = true
			c.Progressed()
			for _, m := range c.withoutCopies(s, w.Messages) {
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
			c.countApplied(s, len(w.Committed))
			if s.Log.Trim(c.Config.LogBytes, c.trimLimit(s)) {
				fx.Point(step.PointLogTrimmed)
			}
			c.updateLeader(now, s, fx)
		}
		if s.Group != nil && s.Group.Broken() != "" {
			c.EnterQuarantine(fmt.Sprintf("this node's log of group %d contradicts another node's: %s", s.ID, s.Group.Broken()), fx)
			return moved
		}
	}
	if !slices.ContainsFunc(c.Replicas, (*Replica).resting) {
		c.handed = 0
	}
	return moved
}

// closeBehind is the number of entries that a follower may lack and still count as caught
// up. It allows for entries that are in transit or not yet durable on the follower.
const closeBehind = 16

// transitTicks is the least time for which an applied entry may still be in transit to a follower. A
// majority can commit a burst of many entries while a healthy follower is still receiving it.
const transitTicks = 4

// samples holds the last two samples of a log index.
type samples struct{ past, recent uint64 }

func (s *samples) take(index uint64) { s.past, s.recent = s.recent, index }

// trimLimit returns the index up to which entries may be dropped from memory. Entries in
// transit to a follower are kept regardless of their size. Otherwise the follower would
// need a snapshot and could not learn the outcome of its forwarded proposals. For followers
// that lag further but still respond, or that catch up from a snapshot, entries are kept
// up to logLimit.
func (c *Consensus) trimLimit(s *Replica) uint64 {
	upTo := s.Applied
	if s.Lead != c.Config.Node || s.Log.Size() <= c.Config.LogBytes {
		return upTo
	}
	base, _ := s.Log.Base()
	hasRoom := s.Log.Size() <= c.logLimit(s)
	c.Config.Guards.AddIf(guard.CatchUpBytes, !hasRoom)
	for _, p := range s.Group.Peers() {
		has, usesLog := p.Match, p.Match >= base && !c.peers.IsFull(p.Node) // a full follower needs a snapshot; see admitsAppend
		if u := s.laggards[p.Node]; u != nil {
			has, usesLog = max(has, u.index), true
		}
		lacksOnlyRecent := has+closeBehind >= s.Applied || usesLog && has >= s.transit.past
		if c.peers.Active(p.Node) && (lacksOnlyRecent || usesLog && hasRoom) {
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
	s.markApplied(e)
	c.noteEntry(s, &e)
	s.probe.Applied(now, e.Index, fx)
	o := Outcome{Group: s.ID, Kind: e.Kind, index: e.Index, term: e.Term, Payload: e.Payload, where: e.Where}
	if e.Origin.Node == c.Config.Node && e.Origin.Life == c.Config.Salt {
		o.Ticket = e.Origin.Ticket
		if p := s.Proposed.Remove(o.Ticket); p != nil {
			o.Waiting = p.Waiting
			c.noteApplied(s, p)
			c.reclaimBuffer(p)
		}
	}
	switch e.Kind {
	case replica.KindEmpty:
		c.witness(step.FactApplied, s.ID, e.Kind, nil)
	case replica.KindConf:
		fx.Point(step.PointMembersChanged)
		fx.Info("membership changed", step.Int("group", s.ID), step.IDs("voters", s.Log.Conf.Voters), step.IDs("learners", s.Log.Conf.Learners))
		c.recordConf(s)
		if s.ID != 0 {
			c.above.Applied(now, s, o, fx)
		}
	default:
		c.witnessOrigin(s, &e)
		c.writer.BeginEntry(cap(raw.GetData()))
		err := c.apply(now, s, &o)
		c.writer.EndEntry()
		if err != nil {
			c.cannotApply(o, err, fx)
			return
		}
		c.above.Applied(now, s, o, fx)
	}
}

// apply applies an entry to the replicated state.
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
		s.Clock.Follow(now, max(log, c.Group(s.ID).LogTime), o.term) // An entry that records delivery progress may carry an old timestamp.
	}
	return nil
}

// markApplied advances the replica's applied index, term and hash past e.
func (s *Replica) markApplied(e replica.Entry) {
	s.Applied, s.appliedTerm = e.Index, e.Term
	s.Chain = extendChain(s.Chain, e)
}

// extendChain adds e to the running hash of applied entries.
func extendChain(chain uint64, e replica.Entry) uint64 {
	d := state.Digest(chain)
	d.Add(e.Index, e.Term, uint64(e.Kind), uint64(journal.Sum(e.Payload)))
	return uint64(d)
}

// place puts the queued appends into the journal, in order, while the current file has
// room. On a full disk the wait may be long, so other groups overtake an append that does not
// fit. It reports whether any Raft responses were released.
func (c *Consensus) place(fx *step.Effects) (released bool) {
	var blocked []*Replica
	waiting := 0
	for i := 0; i < len(c.queue); i++ {
		p := &c.queue[i]
		mayGo := waiting == 0 || c.writer.Why != "" && !slices.Contains(blocked, p.replica)
		if mayGo && c.placeOne(p, fx, &released) {
			continue
		}
		if mayGo && c.writer.Why != "" {
			blocked = append(blocked, p.replica)
		}
		c.queue[waiting], c.queue[i] = c.queue[i], c.queue[waiting]
		waiting++
	}
	clear(c.queue[waiting:])
	c.queue = c.queue[:waiting]
	return released
}

func (c *Consensus) placeOne(p *unplaced, fx *step.Effects, released *bool) (whole bool) {
	s, w := p.replica, c.writer
	for {
		record, more := c.nextRecord(p)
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
	held := c.runAhead(p)
	if c.whenDurable(unsynced{replica: s, batch: s.placed, upTo: s.Log.Last(), responses: held}, fx) {
		*released = true
	}
	return true
}

// whenDurable postpones the actions in h until their journal batch is durable. If it is
// durable already and no earlier action of the group is waiting, it performs them at once
// and returns true.
func (c *Consensus) whenDurable(h unsynced, fx *step.Effects) (released bool) {
	if c.writer.IsDurable(h.batch) || c.writer.Memory() {
		h.batch = 0
	}
	if h.batch == 0 && !c.hasUnsynced(h.replica) {
		c.release(h, fx)
		return true
	}
	c.unsynced = append(c.unsynced, h)
	return false
}

// hasUnsynced reports whether any action of the group waits for a sync. Later actions must
// not overtake it.
func (c *Consensus) hasUnsynced(s *Replica) bool {
	for i := range c.unsynced {
		if c.unsynced[i].replica == s {
			return true
		}
	}
	return false
}

// uncopiedFrom is the size of an entry from which a write of its own costs less than a copy.
const uncopiedFrom = 128 << 10

// uncopied lets the journal write a large entry straight from the log, whose entries never change.
func uncopied(r journal.Record) journal.Record {
	if len(r.Payload) >= uncopiedFrom {
		r.Rest = [][]byte{r.Payload}
		r.Payload = nil
	}
	return r
}

// nextRecord returns the next journal record of an append, or false if none is left. The
// records come in this order:
//
//   - if there is a snapshot, the applied index and then the snapshot, because the messages
//     applied before the snapshot are kept;
//   - the entries;
//   - the hard state, which comes last because its commit index can refer to the entries.
func (c *Consensus) nextRecord(p *unplaced) (journal.Record, bool) {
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
		return uncopied(replica.ToRecord(p.replica.ID, p.Entries[i])), true
	}
	if i == len(p.Entries) && p.Hard != nil {
		// The append may have waited while a later term committed entries. A restart must not find those under an earlier term.
		return c.hardRecord(p.replica, p.replica.Log.Hard, p.replica.Applied), true
	}
	return journal.Record{}, false
}

func (c *Consensus) placedRecord(p *unplaced, where journal.Position, fx *step.Effects) {
	s, i := p.replica, p.next
	if p.Snapshot != nil {
		switch i {
		case 0:
			s.recordedCommit = s.Applied
			return
		case 1:
			s.Log.Reset(p.Snapshot.GetMetadata().GetIndex(), p.Snapshot.GetMetadata().GetTerm())
			c.whenDurable(unsynced{replica: s, batch: c.writer.Batch, upTo: s.Log.Last(), installed: p.Snapshot}, fx)
			return
		}
		i -= 2
	}
	if i == len(p.Entries) {
		s.recordedCommit = s.Applied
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

// release performs the actions in h: it installs the snapshot, if any, and sends the Raft
// responses.
func (c *Consensus) release(h unsynced, fx *step.Effects) {
	c.Progressed()
	if h.installed != nil {
		c.installSnapshot(h.replica, h.installed, fx)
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

// Synced sends the Raft responses and installs the snapshots that were waiting for a
// journal sync.
func (c *Consensus) Synced(fx *step.Effects) {
	n := 0
	for n < len(c.unsynced) && c.writer.IsDurable(c.unsynced[n].batch) {
		c.release(c.unsynced[n], fx)
		n++
	}
	rest := copy(c.unsynced, c.unsynced[n:])
	clear(c.unsynced[rest:])
	c.unsynced = c.unsynced[:rest]
	for _, s := range c.Replicas {
		c.reportStored(s)
	}
	c.piecesDurable()
}

// Write puts pending records into the journal. It reports whether any Raft responses were
// released.
func (c *Consensus) Write(now step.Time, fx *step.Effects) (released bool) {
	if c.writer.Turn(fx) {
		c.PlaceHead()
	}
	c.recordCommits()
	released = c.place(fx)
	c.placePieces(fx)
	batch := c.writer.Batch
	c.writer.Write(now, len(c.queue) > 0, !released, fx)
	if c.writer.Batch != batch && len(c.line.waiting) > 0 {
		c.Progressed() // The journal has less room now, so the first in line may have to give way.
	}
	return released
}

// PlaceHead writes the records with which every journal file starts: the node's identity,
// the index of the previous file's messages, and each group's checkpoint, hard state and
// unapplied entries.
func (c *Consensus) PlaceHead() {
	w := c.writer
	w.PutHead(c.peers.Identity.Record())
	w.PutListing(c.Indexes)
	for _, s := range c.Replicas {
		w.PutHead(c.stateOf(s).record(state.RecordCheckpoint, s.ID, s.Applied, s.appliedTerm))
		w.PutHead(c.hardRecord(s, s.Log.Hard, s.Applied))
		for i := s.Applied + 1; i <= s.Log.Last(); i++ {
			s.Log.Move(i, w.PutHead(uncopied(s.Log.Record(s.ID, i))))
		}
		s.placed, s.recordedCommit = w.Batch, s.Applied
	}
}

// Indexes yields every message index of the node. Within a group, the indexes fetched for a
// pending snapshot come first.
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

// recordCommits writes each group's commit index to the journal if the oldest file can be
// removed as soon as those records are durable.
func (c *Consensus) recordCommits() {
	w := c.writer
	if !w.Freeable(int64(len(c.Replicas)) * journal.RecordSize(hardSize)) {
		return
	}
	last := uint64(0)
	for _, s := range c.Replicas {
		if s.recordedCommit < s.Applied {
			w.Put(c.hardRecord(s, s.Log.Hard, s.Applied))
			s.placed, s.recordedCommit = w.Batch, s.Applied
		}
		last = max(last, s.placed)
	}
	w.Freed(last)
}

// Pending reports whether any group has Raft output for Run to process.
func (c *Consensus) Pending() bool {
	for _, s := range c.Replicas {
		if c.Quarantine == "" && s.Group != nil && !s.resting() && s.Group.Pending() {
			return true
		}
	}
	return false
}

// Unfinished returns the number of this node's pending proposals plus the appends that are
// not in the journal yet.
func (c *Consensus) Unfinished() (n int) {
	for _, s := range c.Replicas {
		n += s.Proposed.Len()
	}
	return n + len(c.queue)
}

// cannotApply handles a committed entry that fails to apply, which means that this node's
// state has diverged from the proposer's. The node permanently stops taking part in Raft,
// or exits if it has no peers.
func (c *Consensus) cannotApply(o Outcome, err error, fx *step.Effects) {
	why := fmt.Sprintf("entry %d of group %d is committed but cannot be applied: %v", o.index, o.Group, err)
	if c.exitIfUnreadable(why, err, fx) {
		return
	}
	if !c.peers.Exist() {
		c.Exit(fx, why+"; this is a bug or data corruption: keep the data directory and report it")
		return
	}
	c.EnterQuarantine(why, fx)
	for _, w := range slices.Clone(o.Waiting) {
		w.GiveUp(fx)
	}
}

// Idle reports whether the node can stop cleanly: it has no pending proposals or syncs, it
// leads no group that has another voter, and it is not about to become a leader.
func (c *Consensus) Idle() bool {
	for _, s := range c.Replicas {
		if s.Leads && len(s.Log.Conf.Voters) > 1 { // A voter that is silent or behind now may be ready in a moment.
			return false
		}
		if !s.Leads && c.aboutToLead(s) {
			return false
		}
	}
	return c.Unfinished() == 0 && len(c.unsynced) == 0
}
