package replica

import (
	"cmp"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/guard"
)

// Config holds the settings of a Group, which do not change after New.
type Config struct {
	Node  uint64 // This node's ID, at least 1.
	Group uint32
	Log   *Log // The log recovered from the journal. The Group owns it; the caller may still call Put, Move and Trim.

	// Applied is the index of the last entry that the caller has applied.
	Applied uint64

	// The following fields override the limits on replication if they are not 0. See
	// step.Thresholds.
	AppendBytes, MaxInflight, MaxUnanswered, MaxUncommitted int

	Guards *guard.Counts // May be nil.

	// Private reports whether only the proposing node waits for entries of the given kind.
	// Other followers need not learn of their commit at once.
	Private func(kind uint8) bool
}

// window returns the most unacknowledged bytes per follower.
func (cfg *Config) window() int {
	return max(cmp.Or(cfg.AppendBytes, maxMessage), cmp.Or(cfg.MaxUnanswered, maxUnanswered))
}

// Raft timeouts, in ticks.
const (
	ElectionTicks  = 16 // A follower starts an election after one to two times this many ticks without a leader.
	HeartbeatTicks = 3
)

const (
	maxMessage     = 1 << 20 // Maximum bytes of entries in one message to a follower, unless a single entry is larger.
	maxUnanswered  = 4 << 20 // Maximum unacknowledged bytes per follower.
	maxUncommitted = 64 << 20
)

// MaxInflight is the maximum number of unacknowledged messages per follower. A follower with a slow disk
// acknowledges late, but its clients need the entries at once.
const MaxInflight = 1024

// maxApplied is the maximum bytes of committed entries in one Work, unless a single entry is
// larger. It lets the caller pause after a few thousand small entries.
const maxApplied = 128 << 10

// Group is one node's copy of a replicated log.
type Group struct {
	cfg         Config
	node        *raft.RawNode
	applied     uint64
	broken      string
	mayHaveWork bool // Raft was called since Next last found no work. Checking this is cheaper than asking Raft.

	uncommitted int // Bytes of this term's proposals that have not been applied.

	notices []commitNotice // One for each other node.
	wanted  uint64         // Index of the last entry whose commit any node may be waiting for.
}

// Work is the output of a Group, which the caller must process.
type Work struct {
	Messages  []*pb.Message // Messages to send to other nodes immediately.
	Append    *Append       // Data to write to the journal, or nil.
	Committed []*pb.Entry   // Entries to apply, in order.
	done      []*pb.Message
}

// Append is data to write to the journal, after all earlier appends of the same group.
type Append struct {
	Hard      *Hard        // New hard state; nil if the term and the vote are unchanged.
	Snapshot  *pb.Snapshot // Snapshot that replaces all earlier entries, or nil.
	Entries   []*pb.Entry
	Responses []*pb.Message // Messages to deliver once this append and all earlier ones are durable.
}

// New returns a Group that resumes from the end of cfg.Log.
func New(cfg Config) (*Group, error) {
	log := cfg.Log
	log.Hard.Commit = min(max(log.Hard.Commit, cfg.Applied), log.Last())
	g := &Group{cfg: cfg, applied: cfg.Applied, mayHaveWork: true}
	appendBytes := uint64(cmp.Or(cfg.AppendBytes, maxMessage))
	node, err := raft.NewRawNode(&raft.Config{
		ID:                        cfg.Node,
		ElectionTick:              ElectionTicks,
		HeartbeatTick:             HeartbeatTicks,
		Storage:                   storage{log: log, applied: &g.applied},
		Applied:                   cfg.Applied,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             appendBytes,
		MaxCommittedSizePerReady:  min(appendBytes, maxApplied),
		MaxInflightBytes:          uint64(cfg.window()),
		MaxInflightMsgs:           cmp.Or(cfg.MaxInflight, MaxInflight),
		CheckQuorum:               true,
		PreVote:                   true,
		Logger:                    logger{},
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
	})
	if err != nil {
		return nil, fmt.Errorf("group %d: %w", cfg.Group, err)
	}
	g.node = node
	return g, nil
}

// Broken returns the reason why the Group has stopped, or "" if it is healthy. A Group
// stops when its log contradicts a message from another node.
func (g *Group) Broken() string { return g.broken }

// guard runs a call into Raft, unless the group has already failed. If Raft panics over a
// violated invariant, through its logger or with a plain string, guard recovers and marks
// the group as broken.
func (g *Group) guard(do func()) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case violation:
			g.broken = string(p)
		case string:
			g.broken = p
		default:
			panic(p)
		}
	}()
	if g.mayHaveWork = true; g.broken == "" {
		do()
	}
}

// Campaign starts an election immediately.
func (g *Group) Campaign() { g.guard(func() { _ = g.node.Campaign() }) }

// Step passes a message from another node to Raft, which drops stale or unexpected
// messages.
func (g *Group) Step(m *pb.Message) {
	g.guard(func() {
		g.checkAppend(m)
		if !g.rejectsAcknowledged(m) {
			_ = g.node.Step(m)
		}
	})
}

// Respond passes to Raft a message from Append.Responses that is addressed to this node.
func (g *Group) Respond(m *pb.Message) { g.guard(func() { _ = g.node.Step(m) }) }

// Propose proposes a copy of an entry. It returns false if Raft cannot accept the entry now.
//
// One entry may cross the limit on uncommitted bytes. Raft's own limit accepts only what fits,
// so a stream of small entries could keep a large one out forever.
func (g *Group) Propose(data []byte) (ok bool) {
	if g.isAtLimit() {
		return false
	}
	if g.guard(func() { ok = g.node.Propose(data) == nil }); ok {
		g.uncommitted += len(data)
	}
	return ok
}

// TakesProposals reports whether the leader is below its limit on uncommitted bytes, and is not transferring
// its leadership. It spares the caller from encoding an entry that Propose would not accept.
func (g *Group) TakesProposals() bool {
	return !g.isAtLimit() && g.node.BasicStatus().LeadTransferee == 0
}

func (g *Group) isAtLimit() bool {
	return g.cfg.Guards.AddIf(guard.MaxUncommitted, g.uncommitted >= cmp.Or(g.cfg.MaxUncommitted, maxUncommitted))
}

// Uncommitted returns the bytes of this leader's proposals that have not been applied.
func (g *Group) Uncommitted() int { return g.uncommitted }

// Window returns the most bytes that a leader sends to a follower without an acknowledgement.
func (g *Group) Window() int { return g.cfg.window() }

// IsFarAhead reports whether the leader has more uncommitted bytes than it may send to a follower at
// once. Further entries would not commit any sooner, and each new journal file would have to repeat them.
func (g *Group) IsFarAhead() bool {
	return g.uncommitted >= g.cfg.window() && !g.cfg.Log.Conf.isAlone()
}

// ProposeConf proposes a membership change. It returns false if Raft cannot accept the
// change now.
func (g *Group) ProposeConf(change pb.ConfChangeType, node uint64) (ok bool) {
	g.guard(func() {
		ok = g.node.ProposeConfChange(&pb.ConfChangeV2{
			Changes: []*pb.ConfChangeSingle{{Type: change.Enum(), NodeId: new(node)}},
		}) == nil
	})
	return ok
}

// Transfer starts a leadership transfer to another node.
func (g *Group) Transfer(to uint64) { g.guard(func() { g.node.TransferLeader(to) }) }

// Resign makes the leader a follower without a leader. Raft has no call for that, so it is told that the
// given member has a later term.
func (g *Group) Resign(member uint64) {
	g.Step(&pb.Message{Type: pb.MsgHeartbeatResp.Enum(), From: new(member), To: new(g.cfg.Node), Term: new(g.node.BasicStatus().GetTerm() + 1)})
}

// SnapshotFailed tells Raft that a node will not receive the snapshot that was sent to it.
func (g *Group) SnapshotFailed(node uint64) {
	g.guard(func() { g.node.ReportSnapshot(node, raft.SnapshotFailure) })
}

// Pending reports whether Next has work to return.
func (g *Group) Pending() bool { return g.mayHaveWork && g.broken == "" && g.node.HasReady() }

// Next returns the pending work, or false if there is none. The caller must call Applied
// before it calls Next again.
func (g *Group) Next() (w Work, ok bool) {
	if !g.mayHaveWork {
		return w, false
	}
	g.guard(func() {
		if ok = g.node.HasReady(); ok {
			w = g.work(g.node.Ready())
		}
	})
	g.mayHaveWork = ok
	return w, ok && g.broken == ""
}

func (g *Group) work(rd raft.Ready) Work {
	var w Work
	for _, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			w.Append = g.append(m)
		case raft.LocalApplyThread:
			w.Committed, w.done = m.GetEntries(), m.GetResponses()
		default:
			if !g.delayIfCommitOnly(m) {
				w.Messages = append(w.Messages, m)
			}
		}
	}
	return w
}

func (g *Group) append(m *pb.Message) *Append {
	a := &Append{Entries: m.GetEntries(), Responses: m.GetResponses()}
	for _, e := range a.Entries {
		g.recordWaiters(e)
	}
	log := g.cfg.Log
	if m.Term != nil {
		hard := Hard{Term: m.GetTerm(), Vote: m.GetVote(), Commit: m.GetCommit()}
		if hard.Term != log.Hard.Term || hard.Vote != log.Hard.Vote {
			a.Hard = &hard
		}
		if hard.Term != log.Hard.Term {
			g.uncommitted = 0
		}
		log.Hard = hard
	}
	if !raft.IsEmptySnap(m.GetSnapshot()) {
		a.Snapshot = m.GetSnapshot()
	}
	return a
}

// Applied tells Raft that the caller has applied w.Committed.
func (g *Group) Applied(w Work) {
	for _, e := range w.Committed {
		g.applied, g.uncommitted = e.GetIndex(), max(0, g.uncommitted-len(e.GetData()))
	}
	for _, m := range w.done {
		g.Respond(m)
	}
}

// Installed tells the Group that the caller has installed snapshot s.
func (g *Group) Installed(s *pb.Snapshot) {
	g.applied = s.GetMetadata().GetIndex()
	g.cfg.Log.Conf = ConfOf(s.GetMetadata().GetConfState())
}

// Decode converts a committed Raft entry to an Entry.
func (g *Group) Decode(e *pb.Entry) (Entry, error) { return g.cfg.Log.Entry(e.GetIndex()) }

// ApplyConf applies a committed membership change.
func (g *Group) ApplyConf(e Entry) error {
	change, err := decodeConf(e.Payload)
	if err == nil {
		err = g.cfg.Log.ApplyConf(e)
	}
	if err != nil {
		return fmt.Errorf("group %d, entry %d: %w", g.cfg.Group, e.Index, err)
	}
	g.guard(func() {
		if got := ConfOf(g.node.ApplyConfChange(change)); !got.equal(g.cfg.Log.Conf) {
			panic(violation(fmt.Sprintf("Raft has the membership %+v, but the journal has %+v", got, g.cfg.Log.Conf)))
		}
	})
	return nil
}

// Status is the current Raft state of a Group.
type Status struct {
	Term    uint64
	Vote    uint64 // ID of the node that this node voted for in Term; 0 if none.
	Lead    uint64 // ID of the leader; 0 if none is known.
	Leader  bool   // This node is the leader.
	Elects  bool   // This node is a candidate or pre-candidate.
	Learner bool
	Commit  uint64
	Applied uint64
	Last    uint64 // Index of the last entry put into the journal.
	Moving  bool   // A leadership transfer is in progress.
}

// Status returns the current Raft state of the Group.
func (g *Group) Status() Status {
	s := g.node.BasicStatus()
	learner := false
	for _, id := range g.cfg.Log.Conf.Learners {
		learner = learner || id == g.cfg.Node
	}
	return Status{
		Term: s.GetTerm(), Vote: s.GetVote(), Lead: s.Lead, Leader: s.RaftState == raft.StateLeader,
		Elects:  s.RaftState == raft.StateCandidate || s.RaftState == raft.StatePreCandidate,
		Learner: learner, Commit: s.GetCommit(), Applied: g.applied, Last: g.cfg.Log.Last(),
		Moving: s.LeadTransferee != 0,
	}
}

// Peer is the leader's view of another node's replication progress.
type Peer struct {
	Node    uint64
	Match   uint64
	Learner bool
	Behind  bool // The peer is being sent a snapshot.
}

// Peers returns the replication progress of the other nodes, ordered by ID. The result is
// meaningful only on the leader.
func (g *Group) Peers() []Peer {
	var list []Peer
	for _, id := range g.memberIDs() {
		if id != g.cfg.Node {
			list = append(list, Peer{Node: id})
		}
	}
	g.node.WithProgress(g.progressVisitor(list))
	return list
}

// logger discards Raft's log output. It turns Fatal and Panic calls into a panic with a
// violation.
type logger struct{}

// violation is the panic value for a violated Raft invariant.
type violation string

func (logger) Debug(...any)            {}
func (logger) Debugf(string, ...any)   {}
func (logger) Info(...any)             {}
func (logger) Infof(string, ...any)    {}
func (logger) Warning(...any)          {}
func (logger) Warningf(string, ...any) {}
func (logger) Error(...any)            {}
func (logger) Errorf(string, ...any)   {}

func (logger) Fatal(v ...any)                 { panic(violation(fmt.Sprint(v...))) }
func (logger) Fatalf(format string, v ...any) { panic(violation(fmt.Sprintf(format, v...))) }
func (logger) Panic(v ...any)                 { panic(violation(fmt.Sprint(v...))) }
func (logger) Panicf(format string, v ...any) { panic(violation(fmt.Sprintf(format, v...))) }
