package consensus

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/index"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/flow"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// incoming is a snapshot that this node is fetching: first the group's state, then the
// queued messages that the node lacks.
//
// The node requests the messages in chunks ("pieces"), a window at a time; see requests.go.
// Partitions that lack only a few messages are requested together, so that they share a round trip
// and a sync.
type incoming struct {
	needed  *pb.Message // The MsgSnap that announced the snapshot.
	source  uint64      // ID of the node from which messages are requested.
	waited  int         // Ticks since the last request or response.
	asked   int         // Time for which requests for messages got no response, in units of fetchTicks.
	cramped int         // Number of times that the complete state has not fitted in the journal.

	index, term uint64 // Last log entry that the snapshot includes; 0 until its first chunk arrives.
	size        uint64 // Total size of the encoded state in bytes, including the part not yet received.
	groupState
	parts []*state.Partition // Partitions of the received state.
	at    int                // Index into a.parts of the first partition that may still lack messages.

	Fetched   map[uint32]*fetchedPart // Messages fetched so far, by partition ID.
	requested requests
	pieces    []piece // Received snapshot chunks that are not in the journal yet.
	batch     uint64  // Journal batch that holds the last snapshot chunk; 0 once it is durable.
	batchSize uint64  // Bytes of snapshot chunks in that batch.
	lacking   lacking
	window    flow.Window
	timeout   fetchTimeout
	record    *journal.Record // Journal record of the complete snapshot; nil until the snapshot is passed to Raft.
}

// fetchedPart holds the messages fetched so far for one partition.
type fetchedPart struct {
	Log  index.Index
	next uint64 // Next offset to request.
}

// piece is one chunk of a snapshot's messages, as received from another node.
type piece struct {
	partition uint32
	upTo      uint64 // The chunk covers all requested offsets below this one.
	payload   []byte // Messages encoded by state.AppendCopies; nil if there are none.
}

// snapshotNeeded handles a MsgSnap. It starts to fetch a snapshot, or continues a fetch in
// progress with the leader that sent m.
func (c *Consensus) snapshotNeeded(s *Replica, m *pb.Message, fx *step.Effects) {
	if c.Installing(s) {
		return
	}
	if m.GetSnapshot().GetMetadata().GetIndex() <= s.Applied || m.GetTerm() < s.Log.Hard.Term {
		s.Group.Step(m) // Raft responds that the snapshot is not needed.
		return
	}
	fx.Point(step.PointSnapshotReceived)
	if a := s.Incoming; a != nil {
		if a.record == nil && a.needed.GetTerm() != m.GetTerm() {
			// Fetch the snapshot's state again. The new term's leader may not have the
			// partly fetched one, even if it is the same node after a restart.
			a.requested, a.index, a.size, a.State = requests{}, 0, 0, nil
		}
		a.needed = m
		return
	}
	s.Incoming = &incoming{needed: m, source: m.GetFrom(), groupState: groupState{whole: s.whole}, Fetched: map[uint32]*fetchedPart{}}
	c.fetchNext(s)
}

// confirmSnapshotAgain repeats the response to a snapshot if a heartbeat shows that the leader
// lacks it, because it was lost or this node restarted before sending it. Raft responds only once,
// and the leader would send no entries until it announces the snapshot again. The response is safe with
// any leader of the current term, because the log's base is committed and durable.
func (c *Consensus) confirmSnapshotAgain(s *Replica, heartbeat *pb.Message, fx *step.Effects) {
	base, _ := s.Log.Base()
	if heartbeat.GetCommit() >= base || base != s.Log.Last() || base <= c.firstIndex() || s.Incoming != nil || c.hasUnsynced(s) || heartbeat.GetTerm() != s.Group.Status().Term {
		return
	}
	c.sendRaft(s, &pb.Message{Type: pb.MsgAppResp.Enum(), From: heartbeat.To, To: heartbeat.From, Term: heartbeat.Term, Index: new(base)}, fx)
}

// Installing reports whether a snapshot of the group is being written to the journal and is
// not durable yet.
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

// abandon cancels the incoming snapshot and discards the messages fetched for it.
func (c *Consensus) abandon(s *Replica) {
	for _, id := range slices.Sorted(maps.Keys(s.Incoming.Fetched)) {
		c.writer.Forget(&s.Incoming.Fetched[id].Log, 0, index.End)
	}
	s.Incoming = nil
}

// complete reports whether the whole state has been received.
func (a *incoming) complete() bool { return a.index != 0 && uint64(len(a.State)) == a.size }

// fetchNext requests the next snapshot chunk, unless the transfer waits for the
// journal. Once it has all messages, it asks the leader
// whether a newer state is needed. An empty response means no: the leader's log continues
// where the snapshot ends.
func (c *Consensus) fetchNext(s *Replica) {
	a := s.Incoming
	a.waited = 0
	if c.awaitsJournal(a) || a.record != nil {
		return
	}
	if _, from, to := c.missing(s); from < to {
		c.requestMessages(s)
		return
	}
	a.requested = requests{}
	if a.storing() {
		return
	}
	c.peers.Send(a.needed.GetFrom(), cluster.AskState, codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), a.index), uint64(len(a.State))))
}

// awaitsJournal reports whether received messages hold up the next request. A transfer that pipelines
// goes on until half a window waits behind the sync in progress.
func (c *Consensus) awaitsJournal(a *incoming) bool {
	if !c.pipelines(a) || len(a.pieces) > 0 {
		return a.storing()
	}
	behindSync := a.batch != 0 && !c.writer.IsDurable(a.batch-1)
	return behindSync && a.batchSize >= c.windowBytes(a)/2
}

// storing reports whether received messages have yet to become durable.
func (a *incoming) storing() bool { return len(a.pieces) > 0 || a.batch != 0 }

// lossy reports whether the node should accept a snapshot's messages without their bodies.
// It does so after many failed requests, which suggest that no peer can read the bodies;
// otherwise it could never catch up. A missing body is requested again when its message is
// due for delivery.
func (a *incoming) lossy() bool { return a.asked >= fetchAsks }

// missing returns the next range of message offsets that the incoming snapshot needs and
// this node lacks. If nothing is missing, it returns an empty range.
func (c *Consensus) missing(s *Replica) (partition uint32, from, to uint64) {
	a := s.Incoming
	for ; a.complete() && a.at < len(a.parts); a.at++ {
		p := a.parts[a.at]
		if from := c.nextMissing(s, p); from < p.Next {
			return p.ID, from, p.Next
		}
	}
	return 0, 0, 0
}

// nextMissing returns the first offset in partition p that the incoming snapshot needs and
// this node lacks.
func (c *Consensus) nextMissing(s *Replica, p *state.Partition) (from uint64) {
	if own := c.Group(s.ID).Partition(p.ID); own != nil {
		from = own.Next
	}
	if f := s.Incoming.Fetched[p.ID]; f != nil {
		from = max(from, f.next)
	}
	return p.NextNeeded(from)
}

// receiveState handles a chunk of a snapshot's state. It accepts chunks only from the
// leader that announced the snapshot, because a former leader's state may refer to messages
// that no other node has.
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
		if _, from, to := c.missing(s); from < to || a.storing() {
			return nil // The response is stale.
		}
		record := groupState{conf: a.conf, chain: a.chain, whole: a.whole, shared: [][]byte{a.State}}.record(state.RecordSnapshot, group, a.index, a.term)
		if !c.takeRoomForSnapshot(s, record.Size(), fx) {
			a.waitForRoom()
			return nil
		}
		a.record = &record
		s.Group.Step(a.message())
		return nil
	case index == a.index && at == uint64(len(a.State)):
	case at == 0:
		g.whole, a.requested = a.whole, requests{}
		a.index, a.term, a.size = index, term, size
		a.groupState, a.parts, a.at = g, nil, 0
	default:
		return nil
	}
	a.State = append(a.State, d.In...)
	if group != 0 {
		a.keys.Read(a.State, c.writer)
	}
	if a.complete() {
		if err := a.parseState(group); err != nil {
			a.index, a.size, a.State = 0, 0, nil
			if errors.Is(err, state.ErrUnreadableSetting) { // Fetching the snapshot again would not help.
				c.exitIfUnreadable(fmt.Sprintf("the snapshot of group %d from node %d cannot be installed: %v", group, from, err), err, fx)
			}
			return fmt.Errorf("decode the snapshot of group %d: %w", group, err)
		}
	}
	c.fetchNext(s)
	return nil
}

// waitForRoom is called when the complete snapshot does not fit in the journal. The last request is
// repeated after fetchTicks. After roomTicks it asks for a newer state, which may free more messages.
func (a *incoming) waitForRoom() {
	a.timeout = fetchTimeout{}
	a.cramped++
	if a.cramped%(roomTicks/fetchTicks) == 0 {
		a.index, a.size, a.State = 0, 0, nil
	}
}

// parseState validates the completely received state and extracts its partitions.
func (a *incoming) parseState(group uint32) error {
	if group == 0 {
		_, err := state.LoadMetadata(a.State)
		return err
	}
	g, err := a.keys.LoadGroup(a.State, nil)
	if err == nil {
		a.parts = g.Partitions
	}
	return err
}

// message returns the MsgSnap to pass to Raft, as if the leader had sent the fetched state
// in one message.
func (a *incoming) message() *pb.Message {
	return &pb.Message{
		Type: pb.MsgSnap.Enum(), From: new(a.needed.GetFrom()), To: new(a.needed.GetTo()), Term: new(a.needed.GetTerm()),
		Snapshot: replica.Snapshot(a.index, a.term, a.conf),
	}
}

// receiveMessages handles fetched messages. They belong either to an incoming snapshot or
// to the repair of a message that this node, as leader, cannot read.
func (c *Consensus) receiveMessages(sender uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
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
			return fmt.Errorf("message %d of partition %d was not requested or fails its checksum", x.Offset, partition)
		}
	}
	if a == nil {
		for _, x := range list {
			c.finishRepair(s, partition, x, fx)
		}
		return nil
	}
	x := piece{partition: partition, upTo: upTo}
	if len(list) > 0 {
		x.payload = d.In
	}
	request, ok := a.requested.answer(from, x, len(list))
	if a.requested.unanswered > 0 {
		a.waited = 0 // The other responses may be right behind this one.
	}
	if !ok || a.record != nil {
		return nil // The response is stale.
	}
	if sender == request.source {
		a.timeout.noteResponse(c.Ticks-request.sent, len(x.payload))
	}
	if request.repeated && sender != a.source { // The response was only late.
		a.source = sender
		a.requested.awaitOverdue()
	}
	a.whole = max(a.whole, whole)
	a.asked = min(a.asked, fetchAsks-fetchAsksNext)
	a.pieces = append(a.pieces, a.requested.parts[partition].takeReady()...)
	c.noteResponse(a, request, len(x.payload), len(list))
	if a.requested.unanswered == 0 {
		c.fetchNext(s) // A gap may keep every received chunk from the journal.
	}
	return nil
}

// placePieces writes the received snapshot chunks to the journal.
func (c *Consensus) placePieces(fx *step.Effects) {
	for _, s := range c.Replicas {
		for s.Incoming != nil && len(s.Incoming.pieces) > 0 && c.placePiece(s, fx) {
			c.fetchIfDue(s)
		}
	}
}

// fetchIfDue calls fetchNext if the transfer pipelines, or all its requests are answered.
func (c *Consensus) fetchIfDue(s *Replica) {
	if a := s.Incoming; a.requested.unanswered == 0 || c.pipelines(a) {
		c.fetchNext(s)
	}
}

// placePiece writes a group's oldest received chunk to the journal. It returns false if the
// chunk has to wait for the next file.
func (c *Consensus) placePiece(s *Replica, fx *step.Effects) bool {
	a, w := s.Incoming, c.writer
	x := a.pieces[0]
	if size := journal.RecordSize(len(x.payload)) + w.ForSnapshots; !w.SparesHalfOfReserve(size) || c.wouldWasteRoom(s) {
		if s.standsIn() {
			w.ExtendFor(size, fx)
		}
		c.awaitFileFor(x, fx)
		return false
	}
	f := a.Fetched[x.partition]
	if f == nil {
		f = &fetchedPart{}
		a.Fetched[x.partition] = f
	}
	if x.payload != nil {
		where, ok := w.Put(journal.Record{Group: s.ID, Kind: state.RecordMessages, Payload: x.payload})
		if !ok {
			c.awaitFileFor(x, fx)
			return false
		}
		_, c.copies, _ = state.DecodeCopies(x.payload, where, c.copies) // The payload was validated on arrival.
		for _, m := range c.copies {
			f.Log.Put(m.Message)
			w.Pin(m.Message)
		}
		clear(c.copies)
		c.copies = c.copies[:0]
		fx.Point(step.PointBodiesFetched)
		s.placed = w.Batch
		if a.batch != w.Batch {
			a.batchSize = 0
		}
		a.batchSize += uint64(len(x.payload))
		if !w.Memory() {
			a.batch = w.Batch
		}
	}
	f.next, a.pieces = x.upTo, a.pieces[1:]
	return true
}

// awaitFileFor ends the current journal file, and asks for a next one in which a chunk fits. A file of the usual
// size may not do, because it repeats the entries that cannot be applied before the snapshot.
func (c *Consensus) awaitFileFor(x piece, fx *step.Effects) {
	c.writer.WantsFile = true
	if c.writer.Why == "" {
		c.writer.AwaitRoom(journal.RecordSize(len(x.payload))+c.carried(), fx)
	}
}

// piecesDurable continues the snapshot transfers that waited for a sync.
func (c *Consensus) piecesDurable() {
	for _, s := range c.Replicas {
		a := s.Incoming
		if a == nil || a.batch == 0 {
			continue
		}
		if c.writer.IsDurable(a.batch) {
			a.batch = 0
		}
		c.fetchIfDue(s)
	}
}

const (
	pieceShare      = 8   // A snapshot chunk is at most 1/pieceShare of a journal file, unless it is a single larger message.
	piecePartitions = 256 // Maximum number of partitions whose messages are requested at once, unless the transfer pipelines.
	fetchTicks      = 12  // Fewest ticks before an unanswered request is retried with another node.
	roomTicks       = 120 // Ticks for which a snapshot chunk may wait for room in the journal.

	// fetchAsks is how many times fetchTicks a snapshot chunk may go unanswered (about one
	// minute) before this node also accepts a chunk in which message bodies are missing.
	fetchAsks = 200
	// fetchAsksNext is how many more of them each later chunk of the snapshot
	// gets once fetchAsks has been reached, so that it does not wait another minute.
	fetchAsksNext = 10
)

// fetchAgain retries a timed-out snapshot request with another node. It abandons the
// snapshot if the log has caught up with it.
func (c *Consensus) fetchAgain(s *Replica, fx *step.Effects) {
	a := s.Incoming
	if a == nil || c.Installing(s) {
		return
	}
	if a.record = nil; s.Applied >= a.needed.GetSnapshot().GetMetadata().GetIndex() {
		c.abandon(s)
		return
	}
	a.waited++
	if c.peers.IsArriving(s.stateStream()) || c.peers.IsArriving(s.messageStream()) {
		a.waited = 0
	}
	if len(a.pieces) > 0 && a.waited >= roomTicks { // Start over: a newer snapshot may not need the chunk that does not fit.
		a.pieces, a.requested, a.index, a.size, a.State = nil, requests{}, 0, 0, nil
		c.fetchNext(s)
	}
	if a.waited < a.timeout.ticks() || a.storing() {
		return
	}
	if a.needed.GetTerm() < s.Log.Hard.Term {
		// Raft would ignore this snapshot. The present leader's announcement may be lost, and the
		// leader repeats it only if this node makes no requests.
		return
	}
	fx.Point(step.PointFetchedAgain)
	a.requested.markOverdue()
	if c.peers.Active(a.source) {
		a.asked += a.timeout.ticks() / fetchTicks
	}
	if a.lossy() {
		a.requested = requests{} // One response may cover many ranges, each of which would wait by itself.
	}
	a.timeout.noteExpiry()
	a.source = c.nextVoter(a.needed.GetSnapshot().GetMetadata().GetConfState().GetVoters(), a.source)
	c.fetchNext(s)
}

// nextVoter returns the next voter in round-robin order, starting after the given node ID
// and skipping this node. It returns 0 if there is no other voter.
func (c *Consensus) nextVoter(voters []uint64, after uint64) uint64 {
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
