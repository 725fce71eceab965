package consensus

import "slices"

// Every journal file begins by repeating the entries that are not applied yet. So that those of all leaders fit
// in a file of the usual size, each node limits the uncommitted bytes of the groups that it leads. The proposers
// that find the limit reached stand in line, and append one entry each in their turn.

// minUncommitted is the least limit, in bytes. It applies with very small journal files.
const minUncommitted = 128 << 10

// line lists the proposers that wait for the limit, in the order of their turns.
type line struct{ waiting []place }

// place stands for the next proposal of one node to one group.
type place struct {
	group    uint32
	node     uint64
	hasAsked bool // The proposer has asked in this round, so it still waits.
}

func (l *line) find(group uint32, node uint64) int {
	return slices.IndexFunc(l.waiting, func(p place) bool { return p.group == group && p.node == node })
}

func (l *line) has(group uint32, node uint64) bool { return l.find(group, node) >= 0 }

// pass reports whether a proposer may go, which it may only if there is room. Otherwise it stands in line.
func (l *line) pass(group uint32, node uint64, hasRoom bool) bool {
	at := l.find(group, node)
	switch {
	case hasRoom && len(l.waiting) == 0:
		return true
	case hasRoom && at == 0:
		l.waiting = slices.Delete(l.waiting, 0, 1)
		return true
	case at < 0:
		l.waiting = append(l.waiting, place{group, node, true})
	default:
		l.waiting[at].hasAsked = true
	}
	return false
}

// beginRound begins a round in which every proposer that still waits must ask again.
func (l *line) beginRound() {
	for i := range l.waiting {
		l.waiting[i].hasAsked = false
	}
}

// endRound removes the proposers that have not asked, and reports whether there were any.
func (l *line) endRound() bool {
	before := len(l.waiting)
	l.waiting = slices.DeleteFunc(l.waiting, func(p place) bool { return !p.hasAsked })
	return len(l.waiting) < before
}

// mayAppend reports whether this leader may now append an entry of the given size that a node has proposed.
// A small entry never waits.
func (c *Consensus) mayAppend(s *Replica, node uint64, size int) bool {
	voters := int64(len(s.Log.Conf.Voters))
	if size <= smallEntry || voters < 2 {
		return true
	}
	uncommitted := 0
	for _, led := range c.Replicas {
		if led.Leads {
			uncommitted += led.Group.Uncommitted()
		}
	}
	limit := max(c.Config.FileSize*3/4/voters, minUncommitted)
	return c.line.pass(s.ID, node, int64(uncommitted) < limit)
}
