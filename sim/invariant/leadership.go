package invariant

import "slices"

const (
	// steadyAfter is a duration in ns. Once a leader has been connected to a majority for
	// this long, any new election is a violation. It exceeds the longest election timeout.
	steadyAfter = 1_200_000_000
	// transferGrace is how long a leadership transfer message may be in transit, in ns.
	transferGrace = 5_000_000_000
)

// stableLeader describes a period in which a leader can reach a majority.
type stableLeader struct {
	node          uint64 // the leader's node ID; 0 if there is no such leader
	since         int64
	transferredAt int64 // time of the group's last leadership transfer, plus 1; 0 if there was none
}

// Reigns records that node leads a group and has a healthy connection to a majority. A node
// of 0 means that there is no such leader, or that it is unknown.
func (w *Watch) Reigns(number uint32, node uint64) {
	if r := &w.group(number).stable; r.node != node {
		r.node, r.since = node, w.Now
	}
}

// ChangesMembers records a change of the members. The new majority may need a node that is cut off, so no
// leader counts as connected until Reigns says so again.
func (w *Watch) ChangesMembers() {
	for i := range w.groups {
		w.groups[i].stable.node = 0
	}
}

// stuckAfter is how long a lagging follower may make no progress, in ns. It leaves time for
// a snapshot transfer to start.
const stuckAfter = 5_000_000_000

// lag tracks how far a follower is behind its leader in one group.
type lag struct {
	applied, wanted uint64 // applied indexes of the follower and of its leader when the observation began
	since           int64
}

// Follows checks that a lagging follower makes progress. It takes the applied indexes of
// the follower and of its leader. The leader's is 0 if no leader is known and reachable.
func (w *Watch) Follows(node uint64, number uint32, applied, leader uint64) *Breach {
	l := &w.group(number).broker(node).lag
	if leader == 0 || applied >= l.wanted || applied > l.applied {
		*l = lag{applied, leader, w.Now}
	}
	if w.Now <= l.since+stuckAfter {
		return nil
	}
	return violation(CatchesUp, "%s: follower is stuck at applied index %d; its leader reached %d at least %d ms ago, and no fault explains that",
		place{node: node, group: number}, applied, l.wanted, (w.Now-l.since)/1_000_000)
}

// GetsOn records that a broker has made progress in catching up.
func (w *Watch) GetsOn(node uint64) {
	for i := range w.groups {
		w.groups[i].broker(node).lag.since = w.Now
	}
}

// HandsOver records that a broker is transferring its leadership to another broker.
func (w *Watch) HandsOver(node uint64) {
	for i := range w.groups {
		if g := &w.groups[i]; g.broker(node).last.Leads {
			g.stable.transferredAt = w.Now + 1
		}
	}
}

// checkStableLeader returns a violation if a leader with a healthy majority is replaced or
// steps down, because publishes would then wait for a needless election. v is the new Raft
// state of broker b.
func (g *group) checkStableLeader(who place, now int64, b *broker, v View) *Breach {
	before, r := g.term, g.stable
	g.term = max(g.term, v.Term)
	steady := r.node != 0 && now >= r.since+steadyAfter && (r.transferredAt == 0 || now >= r.transferredAt+transferGrace)
	switch {
	case !steady:
	case v.Term > before:
		return violation(SteadyLead, "%s: started term %d although the leader, broker-%d, had been connected to a majority for %d ms", who, v.Term, r.node, (now-r.since)/1_000_000)
	case r.node == who.node && b.alive && b.last.Leads && !v.Leads && v.Term == b.last.Term:
		return violation(SteadyLead, "%s: stepped down in term %d although it had been connected to a majority for %d ms", who, v.Term, (now-r.since)/1_000_000)
	}
	return nil
}

// maxVoterLag is how many entries a broker may lack when it becomes a voter. It allows for
// entries in transit and for those appended since the leader proposed the promotion.
const maxVoterLag = 256

// Votes records the voters of a group as known at an applied index, and checks that each
// new voter has nearly all applied entries, and that enough voters remain.
func (w *Watch) Votes(number uint32, applied uint64, voters []uint64) *Breach {
	g := w.group(number)
	if applied <= g.votedAt {
		return nil // a lagging broker reports an outdated membership
	}
	known, first := g.voters, g.votedAt == 0
	g.voters, g.votedAt = slices.Clone(voters), applied
	if len(voters) > 0 && (len(g.sizes) == 0 || g.sizes[len(g.sizes)-1].voters != len(voters)) {
		g.sizes = append(g.sizes, groupSize{applied, len(voters)})
	}
	for _, node := range voters {
		b := g.broker(node)
		if !first && !slices.Contains(known, node) && b.alive && b.last.Last+maxVoterLag < applied {
			return violation(VoteWithData, "%s: became a voter with a log that ends at index %d while the group has applied %d; until it catches up, one more failure would stop the group",
				place{node: node, group: number}, b.last.Last, applied)
		}
	}
	return w.checkVoterCount(number, known, voters)
}

// groupSize records that a Raft group has had this many voters since a given log index.
type groupSize struct {
	from   uint64
	voters int
}

// FewestVoters returns the smallest number of voters that the Raft group can have had when
// it committed its latest applied entry. A membership change takes effect only when
// applied, so an earlier size may still count. The last argument is the group's initial
// size.
func (w *Watch) FewestVoters(number uint32, initial int) int {
	g, fewest := w.group(number), initial
	for _, s := range g.sizes {
		if s.voters < fewest || s.from+maxVoterLag < g.applied {
			fewest = s.voters
		}
	}
	return fewest
}
