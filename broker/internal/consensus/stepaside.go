package consensus

import (
	"slices"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A node that lags behind the others also serves the groups that it leads slowly, so it steps aside: it
// transfers them. It does so only if the current nodes form a majority. Otherwise every commit needs a
// node that lags, whichever one leads, and an election would only add to the load.
//
// The node may catch up just because it no longer leads. It therefore goes on telling the others that it
// is behind for a while, and for twice as long each time that it has to step aside again.

const (
	outpacedTicks    = 80    // Ticks for which a leader must lag behind a majority before it steps aside.
	firstAsideTicks  = 200   // Ticks for which it then stays aside after it has caught up.
	lastAsideTicks   = 3200  // Limit on the doubling of that time.
	forgetAsideTicks = 12000 // Ticks without stepping aside after which the doubling starts anew.
)

// aside is the time in which a node that has stepped aside declines to lead, in ticks.
type aside struct{ until, length uint64 }

func (a *aside) lasts(now uint64) bool { return now < a.until }

// extend restarts the time, if it has not ended.
func (a *aside) extend(now uint64) {
	if a.lasts(now) {
		a.until = now + a.length
	}
}

// begin starts the time, and reports whether it did. It does nothing while the time lasts.
func (a *aside) begin(now uint64) bool {
	if a.lasts(now) {
		return false
	}
	if now >= a.until+forgetAsideTicks {
		a.length = 0
	}
	a.length = min(max(2*a.length, firstAsideTicks), lastAsideTicks)
	a.until = now + a.length
	return true
}

// stepAside runs on every tick of a leader. It transfers the group if this node has lagged behind the
// others for long enough, and reports whether it is doing so.
func (c *Consensus) stepAside(s *Replica, peers []replica.Peer, fx *step.Effects) bool {
	if !c.isOutpaced(s) {
		s.outpaced = 0
		return false
	}
	s.outpaced++
	if s.outpaced < outpacedTicks {
		return false
	}
	if s.Group.Status().Moving {
		return true
	}
	cannotServe := func(p replica.Peer) bool { return c.peers.IsBehind(p.Node) || !c.keepsUp(s, p) }
	to := c.nextOffer(s, slices.DeleteFunc(slices.Clone(peers), cannotServe))
	if to == 0 {
		return false
	}
	if c.aside.begin(c.Ticks) {
		fx.Warn("this node lags behind the others; transferring leadership", step.Advice("check its disk, its CPU and the links to it"))
	}
	s.offeredTo = to
	fx.Point(step.PointLeadMoved)
	s.Group.Transfer(to)
	return true
}

// isOutpaced reports whether this node is behind in some group, while a majority of the voters of s is
// behind in none. Frames arrive in bursts on a slow link, so a voter need not be active.
func (c *Consensus) isOutpaced(s *Replica) bool {
	if !c.lags() {
		return false
	}
	current := 0
	for _, id := range s.Log.Conf.Voters {
		if id != c.Config.Node && c.peers.Reachable(id) && !c.peers.IsBehind(id) {
			current++
		}
	}
	return 2*current > len(s.Log.Conf.Voters)
}
