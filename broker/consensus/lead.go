package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/proposal"
	"pestle/broker/replica"
	"pestle/broker/step"
)

const (
	firstTicks  = 4   // between two attempts to become the first leader of all
	memberTicks = 20  // between two looks at who should be a member
	settleTicks = 120 // the node that should lead has to keep up for so long before it does
	nearlyThere = 64  // entries that a learner may lack and get the vote, once it has some: else it may hear nothing
	lagTicks    = 40  // a follower that lacks what was applied so long ago, or up to twice as long, does not keep up

	// hangTicks is how long a leader waits for its disk: no longer than the others
	// would for a leader that is silent.
	hangTicks = 3 * replica.ElectionTicks / 2
)

// noteLead sees who leads a group now, and opens or ends this node's own
// term as leader.
func (c *Consensus) noteLead(now step.Time, s *Replica, fx *step.Effects) {
	st := s.Group.Status()
	open := uint64(0)
	if st.Lead != 0 && s.appliedTerm == st.Term {
		open = st.Term
	}
	if s.Leads && (!st.Leader || open != s.Serving) {
		s.Leads, s.probe, s.repairs = false, proposal.Probe{}, nil
		fx.Point(step.PointLeadLost)
		fx.Log(step.Info, "group %d: this node leads it no longer", s.ID)
		c.above.Lost(s, fx)
	}
	if st.Lead != s.Lead && st.Lead != 0 {
		fx.Point(step.PointLeaderKnown)
	}
	if s.Lead, s.Serving = st.Lead, open; s.Lead != c.Config.Node {
		s.laggards = nil
	}
	if open != 0 && open != s.last {
		s.last = open
		clear(s.Streams)
		s.Proposed.NewTerm(open)
	}
	if st.Leader && open != 0 && !s.Leads {
		s.Leads = true
		fx.Point(step.PointLeadGained)
		fx.LogLead(s.ID, open)
		s.settled, s.past, s.recent = 0, 0, 0
		if s.ID != 0 {
			s.Clock.Lead(now, c.Group(s.ID).LogTime, open)
		}
		c.above.Gained(now, s)
	}
}

// tickTimer is due at each tick while the node has others to watch.
type tickTimer struct{ c *Consensus }

func (t tickTimer) Expire(now step.Time, fx *step.Effects) {
	c := t.c
	if now.Mono > c.ticker.At+replica.ElectionTicks*c.Config.Tick {
		c.woke = now.Mono
	}
	c.SetTick(now)
	if c.Quarantine != "" {
		return
	}
	c.Ticks++
	c.Birth(fx)
	c.peers.Introduce()
	if c.Retired(c.Config.Node) { // nobody speaks to it any more
		c.leave("", fx)
		return
	}
	for _, s := range c.Replicas {
		if s.Group == nil {
			continue
		}
		for _, m := range s.Group.Tick() {
			c.sendRaft(s, m, fx)
		}
		if s.Applied == replica.FirstIndex && s.Lead == 0 && c.Ticks%firstTicks == 0 && c.preferred(s) == c.Config.Node {
			s.Group.Campaign() // nobody else has been there long enough to do it
		}
		c.repeat(s, fx)
		c.watch(now, s, fx)
		c.fetchAgain(s, fx)
		c.repairAgain(s)
		c.watchLaggards(s, fx)
		if s.Leads {
			c.oversee(s, fx)
		} else if c.Hangs() > 0 && s.Group.Status().Leader { // the others have elected it, and its first entry waits for the disk
			c.handOver(s, s.Group.Peers(), fx)
		}
	}
}

// SetTick makes the next tick due, while there are other nodes.
func (c *Consensus) SetTick(now step.Time) {
	if c.peers.Exist() {
		c.Deadlines.Set(&c.ticker, now.Mono+c.Config.Tick, tickTimer{c})
	}
}

// oversee is what a leader looks after.
func (c *Consensus) oversee(s *Replica, fx *step.Effects) {
	peers := s.Group.Peers()
	if c.Ticks%memberTicks == 0 {
		c.reconcile(s, peers, fx)
	}
	c.handOver(s, peers, fx)
}

// reconcile takes the next step that brings the members of a group nearer to
// those that the metadata ask for: whoever is new learns first, then gets the
// vote, and only for one who has it somebody who has left is removed. One that does
// not come, or takes long, holds up nobody else.
func (c *Consensus) reconcile(s *Replica, peers []replica.Peer, fx *step.Effects) {
	conf := s.Log.Conf
	if len(conf.VotersOutgoing) > 0 {
		return
	}
	stay := 0
	for _, m := range c.Meta.Members {
		if m.Retired {
			continue
		}
		if stay++; slices.Contains(conf.Voters, m.ID) {
			continue
		}
		if !slices.Contains(conf.Learners, m.ID) {
			fx.Point(step.PointLearnerAsked)
			s.Group.ProposeConf(pb.ConfChangeAddLearnerNode, m.ID)
			return
		}
		for _, p := range peers {
			if p.Node == m.ID && c.peers.Active(p.Node) && !p.Behind && p.Match > 0 && p.Match+nearlyThere >= s.Applied {
				fx.Point(step.PointVoterAsked)
				s.Group.ProposeConf(pb.ConfChangeAddNode, m.ID)
				return
			}
		}
	}
	for _, m := range c.Meta.Members {
		if !m.Retired || !conf.Has(m.ID) || len(conf.Voters) <= stay && slices.Contains(conf.Voters, m.ID) {
			continue
		}
		if m.ID != c.Config.Node {
			fx.Point(step.PointRemovalAsked)
			s.Group.ProposeConf(pb.ConfChangeRemoveNode, m.ID)
			return
		}
		if to := c.successor(s, peers); to != 0 { // a leader does not remove itself
			s.Group.Transfer(to)
		}
		return
	}
}

// handOver gives the lead to the node that should have it, once that has kept
// up for a while.
func (c *Consensus) handOver(s *Replica, peers []replica.Peer, fx *step.Effects) {
	want, leaving := c.preferred(s), c.leaving(c.Config.Node) || c.peers.IsFull(c.Config.Node) && 2*c.peers.Others(s.Log.Conf.Voters, c.peers.Full) > len(s.Log.Conf.Voters)
	if leaving {
		if to := c.successor(s, peers); to != 0 && !s.Group.Status().Moving {
			if hangs := c.Hangs(); hangs > 0 {
				fx.Log(step.Warn, "group %d: the disk has not answered for %d ms: node %d is to lead", s.ID, hangs/step.Millisecond, to)
			}
			fx.Point(step.PointLeadMoved)
			s.Group.Transfer(to)
		}
		return
	}
	ready := false
	for _, p := range peers {
		ready = ready || p.Node == want && c.keepsUp(s, p) && p.Match+nearlyThere >= s.Applied
	}
	if want == c.Config.Node || !ready {
		s.settled = 0
		return
	}
	if s.settled++; s.settled >= settleTicks {
		s.settled = 0
		fx.Point(step.PointLeadMoved)
		s.Group.Transfer(want)
	}
}

// keepsUp reports, at a leader, that another node has all that was applied a
// while ago. How many entries it lacks says little: under load hundreds are
// applied while they are on their way to it.
func (c *Consensus) keepsUp(s *Replica, p replica.Peer) bool {
	return c.peers.Active(p.Node) && !p.Behind && p.Match >= s.past
}

// preferred is the voter that should lead a group, so that the groups are spread over
// the nodes; 0: whoever does.
func (c *Consensus) preferred(s *Replica) uint64 {
	places := c.Meta.Places()
	if len(places) == 0 { // the cluster begins
		places = slices.Sorted(slices.Values(s.Log.Conf.Voters))
	}
	if len(places) == 0 {
		return 0
	}
	id := places[int(s.ID)%len(places)]
	if c.leaving(id) || c.peers.IsFull(id) || !slices.Contains(s.Log.Conf.Voters, id) {
		return 0
	}
	return id
}

// leaving reports that a node is not to lead: it is drained, replaced, or this
// one, which is stopping or has a disk that hangs.
func (c *Consensus) leaving(node uint64) bool {
	if node == c.Config.Node && (c.Stopping != step.Serving || c.Hangs() > 0) {
		return true
	}
	m := c.Meta.Member(node)
	return m != nil && (m.Draining || m.Retired)
}

// Hangs returns for how long the disk has not answered, in ns; 0 while that is
// no longer than a slow one may take.
func (c *Consensus) Hangs() int64 {
	if waits := c.writer.Waits(); waits >= hangTicks*c.Config.Tick {
		return waits
	}
	return 0
}

// aboutToLead reports that this node stands for election or has won it, and that the others
// are a majority without it.
func (c *Consensus) aboutToLead(s *Replica) bool {
	if s.Group == nil || c.Quarantine != "" {
		return false
	}
	st, voters := s.Group.Status(), s.Log.Conf.Voters
	return (st.Elects || st.Leader) && 2*c.peers.Others(voters, nil) > len(voters)
}

// successorOf is the voter that has come furthest, of those that may lead; 0:
// none.
func (c *Consensus) successorOf(s *Replica) uint64 { return c.successor(s, s.Group.Peers()) }

func (c *Consensus) successor(s *Replica, peers []replica.Peer) (best uint64) {
	match := uint64(0)
	for _, p := range peers {
		if c.peers.Active(p.Node) && !p.Learner && !p.Behind && p.Match > match && !c.leaving(p.Node) && (!c.peers.IsFull(p.Node) || c.leaving(c.Config.Node)) {
			best, match = p.Node, p.Match
		}
	}
	return best
}
