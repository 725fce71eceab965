package consensus

import (
	"cmp"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

const (
	firstTicks  = 4   // Ticks between attempts to become a new group's first leader.
	memberTicks = 20  // Ticks between membership checks.
	settleTicks = 120 // Ticks for which a group's preferred leader must keep up before leadership returns to it.
	// maxPromotionLag is the number of entries that a node may lack and still be promoted
	// to voter or leader. A learner must also have at least one entry, which proves that it
	// receives messages.
	maxPromotionLag = 64
	// lagTicks is the interval at which the leader samples its applied index. A follower
	// counts as lagging if it has not reached the previous sample.
	lagTicks = 40
)

// updateLeader refreshes the replica's view of the leader, and starts or ends this node's
// own leadership.
func (c *Consensus) updateLeader(now step.Time, s *Replica, fx *step.Effects) {
	st := s.Group.Status()
	open := uint64(0)
	if st.Lead != 0 && (s.appliedTerm == st.Term || s.adoption.term == st.Term) {
		open = st.Term
	}
	if s.Leads && (!st.Leader || open != s.Serving) {
		s.Leads, s.probe, s.repairs = false, proposal.Probe{}, nil
		fx.Point(step.PointLeadLost)
		fx.Info("lost leadership", step.Int("group", s.ID))
		c.above.Lost(s, fx)
	}
	if st.Lead != s.Lead && st.Lead != 0 {
		fx.Point(step.PointLeaderKnown)
	}
	if s.Lead, s.Serving = st.Lead, open; s.Lead != c.Config.Node {
		s.laggards = nil
	}
	if open != 0 && open != s.lastServing {
		s.lastServing = open
		clear(s.Streams)
		s.Proposed.NewTerm(open)
	}
	if st.Leader && open != 0 && !s.Leads {
		s.Leads = true
		fx.Point(step.PointLeadGained)
		fx.LogLead(s.ID, open)
		s.settled, s.outpaced, s.lag, s.offeredTo = 0, 0, samples{}, 0
		if s.ID != 0 {
			s.Clock.Lead(now, c.Group(s.ID).LogTime, open)
		}
		c.above.Gained(now, s)
	}
}

// tickTimer runs the periodic work of all groups. It fires on every tick while the node has
// peers.
type tickTimer struct{ c *Consensus }

func (t tickTimer) Expire(now step.Time, fx *step.Effects) {
	c := t.c
	if now.Mono > c.ticker.At+replica.ElectionTicks*c.Config.Tick {
		c.resumedAt = now.Mono
		c.Absences++
	}
	if late := now.Mono - c.ticker.At; late > c.Config.Tick {
		c.writer.Discount(late)
	}
	c.SetTick(now)
	if c.Quarantine != "" {
		return
	}
	c.Ticks++
	c.Birth(fx)
	c.peers.Introduce(fx)
	c.tickMembership()
	if c.mayLeave() { // This node was removed. It must notice that itself, because no peer sends to it any more.
		c.leave("", fx)
		return
	}
	c.watchOwnLag()
	c.peers.TickLinks()
	for _, s := range c.Replicas {
		if s.Group == nil {
			continue
		}
		for _, m := range s.Group.Tick() {
			c.sendRaft(s, m, fx)
		}
		if s.Applied == c.firstIndex() && s.Lead == 0 && c.Ticks%firstTicks == 0 && c.preferred(s) == c.Config.Node {
			s.Group.Campaign() // No other node has run long enough to start an election.
		}
		c.resendForwards(s, fx)
		c.updateQuorum(now, s, fx)
		c.fetchAgain(s, fx)
		c.retryRepairs(s)
		c.watchLaggards(s, fx)
		c.resignIfStuck(s, fx)
		c.adoptTermIfFull(now, s, fx)
		c.watchAbsentVoters(s)
		if s.Leads {
			c.tickLeader(s, fx)
		} else if c.Hangs() > 0 && s.Group.Status().Leader { // The node was elected, but its first entry is stuck on the disk.
			c.handOver(s, s.Group.Peers(), fx)
		}
	}
}

// TickIfDue runs the tick now if it is due, ahead of deadlines that passed earlier.
func (c *Consensus) TickIfDue(now step.Time, fx *step.Effects) {
	if c.ticker.IsSet() && c.ticker.At <= now.Mono {
		c.Deadlines.Cancel(&c.ticker)
		tickTimer{c}.Expire(now, fx)
	}
}

// SetTick schedules the next tick if the node has peers.
func (c *Consensus) SetTick(now step.Time) {
	if c.peers.Exist() {
		c.Deadlines.Set(&c.ticker, now.Mono+c.Config.Tick, tickTimer{c})
	}
}

// tickLeader does a leader's periodic work: membership changes and leadership transfer.
func (c *Consensus) tickLeader(s *Replica, fx *step.Effects) {
	peers := s.Group.Peers()
	if c.Ticks%memberTicks == 0 {
		c.reconcile(s, peers, fx)
	}
	if s.ID != 0 && c.Ticks%lagTicks == 0 {
		c.relieveFullFollowers(s, peers, fx)
	}
	c.handOver(s, peers, fx)
}

// reconcile takes one step to bring a group's Raft membership closer to the membership in
// the metadata. A new node is first added as a learner and then promoted to voter. A
// retired voter is removed only after all new nodes can vote, and only while a majority of
// the remaining voters is active. A new node that is slow or never starts does not block
// the promotion of others.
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
		if c.Meta.Successor(m.ID) == 0 {
			stay++
		}
		if slices.Contains(conf.Voters, m.ID) {
			continue
		}
		if !slices.Contains(conf.Learners, m.ID) {
			fx.Point(step.PointLearnerAsked)
			s.Group.ProposeConf(pb.ConfChangeAddLearnerNode, m.ID)
			return
		}
		for _, p := range peers {
			if p.Node == m.ID && c.peers.Active(p.Node) && s.mayPromote(p) {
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
			if !c.survivesRemoval(s, m.ID) || s.ID == 0 && c.inDataGroup(m.ID) {
				continue
			}
			fx.Point(step.PointRemovalAsked)
			s.Group.ProposeConf(pb.ConfChangeRemoveNode, m.ID)
			return
		}
		if to := c.heir(s, peers); to != 0 { // A leader does not remove itself; it transfers leadership first.
			s.Group.Transfer(to)
		}
		return
	}
}

// mayPromote reports whether a learner is close enough to vote. A busy group always has more than
// maxPromotionLag entries in transit to a distant node, so reaching the latest sample also counts.
func (s *Replica) mayPromote(p replica.Peer) bool {
	if p.Behind || p.Match == 0 {
		return false
	}
	reachedSample := s.lag.recent != 0 && p.Match >= s.lag.recent
	return reachedSample || p.Match+maxPromotionLag >= s.Applied
}

// handOver transfers leadership if necessary. If this node should not lead, it transfers at
// once to the best successor. If it lags, it may step aside. Otherwise it transfers to the
// preferred leader once that node has kept up with all groups for settleTicks.
func (c *Consensus) handOver(s *Replica, peers []replica.Peer, fx *step.Effects) {
	want, leaving := c.preferred(s), c.leaving(c.Config.Node) || c.peers.IsFull(c.Config.Node) && 2*c.peers.Others(s.Log.Conf.Voters, c.peers.Full) > len(s.Log.Conf.Voters)
	if leaving {
		if to := c.nextOffer(s, peers); to != 0 && !s.Group.Status().Moving {
			s.offeredTo = to
			if hangs := c.Hangs(); hangs > 0 {
				fx.Warn("disk is unresponsive; transferring leadership", step.Int("group", s.ID), step.Int("waited_ms", hangs/step.Millisecond), step.Int("peer", to))
			}
			fx.Point(step.PointLeadMoved)
			s.Group.Transfer(to)
		}
		return
	}
	if c.stepAside(s, peers, fx) {
		return
	}
	ready := false
	for _, p := range peers {
		ready = ready || p.Node == want && c.keepsUp(s, p) && p.Match+maxPromotionLag >= s.Applied
	}
	mayTimeOut := c.peers.IsCongested(want) || c.writer.IsBusy()
	if want == c.Config.Node || !ready || c.peers.IsBehind(want) || mayTimeOut {
		s.settled = 0
		return
	}
	if s.settled++; s.settled >= settleTicks {
		s.settled = 0
		fx.Point(step.PointLeadMoved)
		s.Group.Transfer(want)
	}
}

// keepsUp reports whether a follower has all entries that the leader had applied at least
// lagTicks ago. The number of missing entries would be a poor measure: under load, hundreds
// are applied while they are in transit to the follower.
func (c *Consensus) keepsUp(s *Replica, p replica.Peer) bool {
	return c.peers.Active(p.Node) && !p.Behind && p.Match >= s.lag.past
}

// preferred returns the voter that should lead a group so that leadership is spread over
// the nodes. It returns 0 if there is no preference.
func (c *Consensus) preferred(s *Replica) uint64 {
	places := c.Meta.Places()
	if len(places) == 0 { // The cluster is new.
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

// leaving reports whether a node should not lead: it is drained or replaced, or it is this
// node and is stopping or has a hung disk.
func (c *Consensus) leaving(node uint64) bool {
	if node == c.Config.Node && (c.Stopping != step.Serving || c.Hangs() > 0) {
		return true
	}
	m := c.Meta.Member(node)
	return m != nil && (m.Draining || m.Retired)
}

// Hangs returns how long the disk has been unresponsive, in ns. It returns 0 while the disk may only be slow.
func (c *Consensus) Hangs() int64 {
	if c.writer.Hangs() {
		return c.writer.Waits()
	}
	return 0
}

// aboutToLead reports whether this node has won an election and has a possible successor, or is a
// candidate while the other active voters form a majority without it.
func (c *Consensus) aboutToLead(s *Replica) bool {
	if s.Group == nil || c.Quarantine != "" {
		return false
	}
	st, voters := s.Group.Status(), s.Log.Conf.Voters
	others := c.peers.Others(voters, nil)
	return st.Leader && others > 0 || st.Elects && 2*others > len(voters)
}

// nextOffer returns the node to which a leader that should not lead transfers next, or 0. It avoids
// the one that has not taken the last offer, which may be stopping too. A node that stops settles
// for a drained voter, because the election would choose one anyway.
func (c *Consensus) nextOffer(s *Replica, peers []replica.Peer) uint64 {
	choose := c.successor
	if c.Stopping != step.Serving {
		choose = func(peers []replica.Peer) uint64 { return c.heir(s, peers) }
	}
	others := slices.DeleteFunc(slices.Clone(peers), func(p replica.Peer) bool { return p.Node == s.offeredTo })
	return cmp.Or(choose(others), choose(peers))
}

// successor returns the eligible voter with the most complete log, or 0 if there is none. It prefers
// one that is not behind in any group.
func (c *Consensus) successor(peers []replica.Peer) uint64 {
	current := slices.DeleteFunc(slices.Clone(peers), func(p replica.Peer) bool { return c.peers.IsBehind(p.Node) })
	return cmp.Or(c.mostComplete(current), c.mostComplete(peers))
}

func (c *Consensus) mostComplete(peers []replica.Peer) (best uint64) {
	match := uint64(0)
	for _, p := range peers {
		if c.peers.Active(p.Node) && !p.Learner && !p.Behind && p.Match > match && !c.leaving(p.Node) && (!c.peers.IsFull(p.Node) || c.leaving(c.Config.Node)) {
			best, match = p.Node, p.Match
		}
	}
	return best
}
