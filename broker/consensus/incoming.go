package consensus

import (
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/cluster"
	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// incoming is a snapshot on its way in: first the state, then the messages that
// this node lacks for it. One piece is asked for at a time, and the next when it is
// durable. Pieces are small, because publishes wait behind them. After a few there is a pause
// as long as they took: clients' traffic has most of the link, of the disks and of the processors.
type incoming struct {
	needed *pb.Message // that a snapshot is needed (MsgSnap)
	source uint64      // node that is asked for messages
	waited int         // ticks since something was asked for
	asked  int         // times that messages were asked for in vain, see lossy

	index, term uint64 // of the entry that the state goes up to; 0: none yet
	size        uint64 // of the state; as much of it is here as state has
	groupState
	parts []*state.Partition // that the state has …
	at    int                // … of which those before this one lack nothing

	Fetched    map[uint32]*fetchedPart // by partition
	piece      *piece                  // waits for its place in the journal
	batch      uint64                  // that the last piece is in; 0: it is durable
	sincePause int                     // bytes of messages that came since the last pause …
	busy       int                     // … and the ticks that they took
	pause      int                     // ticks that are left of one
	record     *journal.Record         // of the whole, once raft has it; nil before
}

// fetchedPart is what was fetched of a partition.
type fetchedPart struct {
	Log  index.Index
	next uint64 // offset to go on from
}

// piece is an answer with messages.
type piece struct {
	partition uint32
	upTo      uint64 // there are no others below this offset
	payload   []byte // see AppendCopies; nil: no messages
}

// snapshotNeeded begins to fetch a snapshot, or goes on, with what it has, under
// the leader that tells of it.
func (c *Consensus) snapshotNeeded(s *Replica, m *pb.Message, fx *step.Effects) {
	if c.Installing(s) {
		return
	}
	if m.GetSnapshot().GetMetadata().GetIndex() <= s.Applied || m.GetTerm() < s.Log.Hard.Term {
		s.Group.Step(m) // which answers that it is not needed
		return
	}
	fx.Point(step.PointSnapshotReceived)
	if a := s.Incoming; a != nil {
		if a.record == nil && a.needed.GetTerm() != m.GetTerm() {
			a.index, a.size, a.State = 0, 0, nil // this leader may not have all of it, nor what it had itself before a restart
		}
		a.needed = m
		return
	}
	s.Incoming = &incoming{needed: m, source: m.GetFrom(), groupState: groupState{whole: s.whole}, Fetched: map[uint32]*fetchedPart{}}
	c.fetchNext(s)
}

// Installing reports that a snapshot of the group is on its way into the
// journal.
func (c *Consensus) Installing(s *Replica) bool {
	for i := range c.queue {
		if c.queue[i].replica == s && c.queue[i].Snapshot != nil {
			return true
		}
	}
	for i := range c.unsynced {
		if c.unsynced[i].replica == s && c.unsynced[i].installed != nil {
			return true
		}
	}
	return false
}

// abandon gives up on a snapshot and on what was kept for it.
func (c *Consensus) abandon(s *Replica) {
	for _, id := range slices.Sorted(maps.Keys(s.Incoming.Fetched)) {
		c.writer.Forget(&s.Incoming.Fetched[id].Log, 0, index.End)
	}
	s.Incoming = nil
}

// complete reports that the whole state is here.
func (a *incoming) complete() bool { return a.index != 0 && uint64(len(a.State)) == a.size }

// fetchNext asks for the next piece, if none is on its way into the journal.
// When nothing is missing it asks for what follows the state: the leader answers
// with nothing when its log does.
func (c *Consensus) fetchNext(s *Replica) {
	a := s.Incoming
	a.waited = 0
	if a.piece != nil || a.batch != 0 || a.pause > 0 || a.record != nil {
		return
	}
	if partition, from, to := c.missing(s); from < to {
		body := codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), uint64(partition))
		body = codec.AppendUint(codec.AppendUint(body, from), to)
		body = codec.AppendUint(body, uint64(min(pieceBytes, c.Config.FileSize/pieceShare)))
		if a.lossy() {
			body = append(body, 1)
		}
		c.peers.Send(a.source, cluster.Fetch, body)
		return
	}
	c.peers.Send(a.needed.GetFrom(), cluster.AskState, codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), a.index), uint64(len(a.State))))
}

// lossy reports that messages are taken without their bodies, which nobody can read. This node
// would never be one of the cluster else. A node that has them again will be asked when they
// are to be delivered.
func (a *incoming) lossy() bool { return a.asked >= fetchAsks }

// missing returns the next offsets of a partition that the state needs and this
// node has not got; from is not below to: there are none.
func (c *Consensus) missing(s *Replica) (partition uint32, from, to uint64) {
	a := s.Incoming
	for ; a.complete() && a.at < len(a.parts); a.at++ {
		p := a.parts[a.at]
		if own := c.Group(s.ID).Partition(p.ID); own != nil {
			from = own.Next
		}
		if f := a.Fetched[p.ID]; f != nil {
			from = max(from, f.next)
		}
		if from = p.NextNeeded(from); from < p.Next {
			return p.ID, from, p.Next
		}
		from = 0
	}
	return 0, 0, 0
}

// receiveState takes a piece of the state, from the leader that was asked: what one that is
// gone has sent may hold messages that nobody else has.
func (c *Consensus) receiveState(from uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
	index, term := d.Uint(), d.Uint()
	g := groupState{conf: replica.DecodeConf(d), chain: d.Fixed64()}
	size, at := d.Uint(), d.Uint()
	if d.Err != nil || group >= uint32(len(c.Replicas)) {
		return d.Err
	}
	s := c.Replicas[group]
	a := s.Incoming
	if a == nil || a.record != nil || index == 0 || from != a.needed.GetFrom() {
		return nil
	}
	switch {
	case index == a.index && a.complete() && at == a.size:
		if _, from, to := c.missing(s); from < to || a.piece != nil || a.batch != 0 {
			return nil // an answer of long ago
		}
		record := a.groupState.record(state.RecordSnapshot, group, a.index, a.term)
		a.record = &record
		s.Group.Step(a.message())
		return nil
	case index == a.index && at == uint64(len(a.State)):
	case at == 0:
		g.whole = a.whole
		a.index, a.term, a.size = index, term, size
		a.groupState, a.parts, a.at = g, nil, 0
	default:
		return nil
	}
	a.State = append(a.State, d.In...)
	if a.complete() {
		if err := a.read(group); err != nil {
			a.index, a.size, a.State = 0, 0, nil
			return fmt.Errorf("the state of group %d: %w", group, err)
		}
	}
	c.fetchNext(s)
	return nil
}

// read looks at a state that is complete.
func (a *incoming) read(group uint32) error {
	if group == 0 {
		_, err := state.LoadMetadata(a.State)
		return err
	}
	g, err := state.LoadGroup(a.State, nil)
	if err == nil {
		a.parts = g.Partitions
	}
	return err
}

// message is what raft is told: as if the leader had sent the state as it is now.
func (a *incoming) message() *pb.Message {
	return &pb.Message{
		Type: pb.MsgSnap.Enum(), From: new(a.needed.GetFrom()), To: new(a.needed.GetTo()), Term: new(a.needed.GetTerm()),
		Snapshot: replica.Snapshot(a.index, a.term, a.conf),
	}
}

// receiveMessages takes messages: for a snapshot, or one that this node, which
// leads, cannot read.
func (c *Consensus) receiveMessages(group uint32, d *codec.Decoder, fx *step.Effects) error {
	from, upTo, whole := d.Uint(), d.Uint(), d.Uint()
	if d.Err != nil || group == 0 || group >= uint32(len(c.Replicas)) {
		return d.Err
	}
	partition, list, err := state.DecodeCopies(d.In, journal.Position{}, c.copies)
	if c.copies = list[:0]; err != nil {
		return err
	}
	s := c.Replicas[group]
	a := s.Incoming
	for _, x := range list {
		if x.Offset < from || x.Offset >= upTo || !x.Matches(x.Content) && (a == nil || !a.lossy()) {
			return fmt.Errorf("message %d of partition %d is not what was asked for", x.Offset, partition)
		}
	}
	if a == nil {
		for _, x := range list {
			c.repaired(s, partition, x, fx)
		}
		return nil
	}
	if a.piece != nil || a.batch != 0 || a.record != nil {
		return nil
	}
	if wants, next, to := c.missing(s); wants != partition || next != from || upTo <= from || upTo > to {
		return nil // an answer of long ago
	}
	a.whole = max(a.whole, whole)
	a.asked = min(a.asked, fetchAsks-fetchAsksNext)
	a.piece = &piece{partition: partition, upTo: upTo}
	if len(list) > 0 {
		a.piece.payload = d.In
	}
	return nil
}

// placePieces puts the messages that arrived into the journal.
func (c *Consensus) placePieces(fx *step.Effects) {
	for _, s := range c.Replicas {
		if s.Incoming == nil || s.Incoming.piece == nil {
			continue
		}
		a, w := s.Incoming, c.writer
		x := a.piece
		if !w.Fits(journal.RecordSize(len(x.payload)), 1) {
			w.WantsFile = true
			continue
		}
		f := a.Fetched[x.partition]
		if f == nil {
			f = &fetchedPart{}
			a.Fetched[x.partition] = f
		}
		if x.payload != nil {
			where, ok := w.Put(journal.Record{Group: s.ID, Kind: state.RecordMessages, Payload: x.payload})
			if !ok {
				w.WantsFile = true
				continue
			}
			_, c.copies, _ = state.DecodeCopies(x.payload, where, c.copies) // it could be read when it came
			for _, m := range c.copies {
				f.Log.Put(m.Message)
				w.Pin(m.Message)
			}
			clear(c.copies)
			c.copies = c.copies[:0]
			fx.Point(step.PointBodiesFetched)
			s.placed = w.Batch
			if !w.Memory() {
				a.batch = w.Batch
			}
		}
		f.next, a.piece, a.sincePause = x.upTo, nil, a.sincePause+len(x.payload)
		c.fetchNext(s)
	}
}

// piecesDurable asks for what follows the pieces that are durable now.
func (c *Consensus) piecesDurable() {
	for _, s := range c.Replicas {
		if a := s.Incoming; a != nil && a.batch != 0 && c.writer.IsDurable(a.batch) {
			if a.batch, a.busy = 0, a.busy+a.waited; a.sincePause >= burstBytes {
				a.sincePause, a.busy, a.pause = 0, 0, min(a.busy, fetchTicks)+1
			}
			c.fetchNext(s)
		}
	}
}

// burstBytes is how much comes between two pauses: three pieces, which are seldom full.
const burstBytes = 5 * pieceBytes / 2

const (
	pieceShare    = 8   // a piece takes no more than this part of a journal file, but for one larger message
	fetchTicks    = 12  // until a piece is asked for again, of another node
	roomTicks     = 400 // that a piece waits for room in the journal
	fetchAsks     = 200 // times that nodes which are there are asked for messages, in a minute, until those are lost that cannot be read …
	fetchAsksNext = 10  // … and for the next ones
)

// fetchAgain asks somebody else for what does not come. A snapshot that the log
// has overtaken is let go.
func (c *Consensus) fetchAgain(s *Replica, fx *step.Effects) {
	a := s.Incoming
	if a == nil || c.Installing(s) {
		return
	}
	if a.record = nil; s.Applied >= a.needed.GetSnapshot().GetMetadata().GetIndex() {
		c.abandon(s)
		return
	}
	if a.waited++; a.pause > 0 {
		if a.pause--; a.pause == 0 {
			c.fetchNext(s)
		}
		return
	}
	if a.piece != nil && a.waited >= roomTicks { // a later state may do without it
		a.piece, a.index, a.size, a.State = nil, 0, 0, nil
		c.fetchNext(s)
	}
	if a.waited < fetchTicks || a.piece != nil || a.batch != 0 {
		return
	}
	fx.Point(step.PointFetchedAgain)
	if c.peers.Active(a.source) {
		a.asked++
	}
	a.source = c.nextOf(a.needed.GetSnapshot().GetMetadata().GetConfState().GetVoters(), a.source)
	c.fetchNext(s)
}

// nextOf is the next voter but this node, round and round; 0: there is none.
func (c *Consensus) nextOf(voters []uint64, after uint64) uint64 {
	others := slices.DeleteFunc(slices.Sorted(slices.Values(voters)), func(id uint64) bool { return id == c.Config.Node })
	if len(others) == 0 {
		return 0
	}
	at, there := slices.BinarySearch(others, after)
	if there {
		at++
	}
	return others[at%len(others)]
}
