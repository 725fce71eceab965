package delivery

import (
	"slices"

	"pestle/broker/step"
)

// redrivePace keeps a redriver to its share of the rate. The groups that are not done share the
// rate equally. Every node has the progress of all groups, so their leaders need not agree on it.
type redrivePace struct {
	nextAt    int64 // monotonic time at which the next message may be proposed
	interval  int64 // time between two of this group's messages
	countedAt int64 // monotonic time at which interval was computed
	turn      int64 // how long after the start the group's first message is due
	begun     bool  // that time has come
}

// keepPace passes the pace of a stopped redriver, which may be nil, to the one that continues its
// redrive. Otherwise each seek would let a message through at once.
func (c *Delivery) keepPace(old *redriver) {
	if old == nil {
		return
	}
	if r := c.redrivers[old.key()]; r != nil && r.revision == old.revision {
		r.pace = old.pace
	}
}

// countSharers updates the redriver's pace, unless it has done so recently.
func (r *redriver) countSharers() {
	c, pace := r.core, &r.pace
	if pace.interval != 0 && c.Now.Mono < pace.countedAt+moveRetry {
		return
	}
	sharers := []uint32{r.group}
	var earlier []uint32 // the groups whose turn comes first
	if t := c.Meta.TopicOf(r.partition); t != nil {
		for _, at := range t.Placements {
			progress := c.RedriveProgress(at, r.channel, r.revision)
			if !progress.Done && !slices.Contains(sharers, at.Group) {
				sharers = append(sharers, at.Group)
			}
			moves := !progress.Done || c.PartitionAt(at).Channel(r.channel).Redriven > progress.Base
			if moves && at.Group < r.group && !slices.Contains(earlier, at.Group) {
				earlier = append(earlier, at.Group)
			}
		}
	}
	pace.interval, pace.countedAt = int64(len(sharers))*1000*step.Millisecond/r.job.Rate, c.Now.Mono
	pace.turn = int64(len(earlier)) * 1000 * step.Millisecond / r.job.Rate
}

// untilTurn returns how long the group must still wait before its first message. If all groups
// began at once, they would exceed a low rate.
func (p *redrivePace) untilTurn(now int64) int64 {
	if !p.begun && now >= p.nextAt+p.turn {
		p.nextAt, p.begun = p.nextAt+p.turn, true
	}
	if p.begun {
		return 0
	}
	return p.nextAt + p.turn - now
}
