package model

import (
	"cmp"
	"slices"
	"sort"

	"pestle/history/queue"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
	// never is later than every event. A few times and durations can be added to it.
	never = int64(1) << 62
)

// Excuse is a set of the checker's causes of excuses. 0 is the empty set.
type Excuse uint64

// Period is a time in which an excuse applied. Times are in ns.
type Period struct {
	From, To int64
	Excuse   Excuse
}

// Environment is what the checker knows about a run besides the records.
type Environment struct {
	Exact     bool // time is simulated
	Incidents []Incident
	Elected   Excuse // the excuse for a change of leader
	// WrongClock returns the faults that may have shortened a wait by the given amount.
	WrongClock func(from, to, amount int64) Excuse
	// Restarted returns why a broker may have started from an older state of any age between two
	// times, and Withdrawn why it may no longer have followed its cluster.
	Restarted, Withdrawn func(broker string, from, to int64) Excuse

	FormatTime, FormatDuration func(int64) string
}

// span is an interval of time that includes both ends.
type span struct{ from, to int64 }

func (s span) overlaps(o span) bool { return s.from <= o.to && o.from <= s.to }

// periods is a sorted list of disjoint periods.
type periods []Period

// merge returns the union of some periods, each of which is first extended at both ends.
func merge(list []Period, before, after int64) (merged periods) {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b Period) int { return cmp.Compare(a.From, b.From) })
	for _, p := range list {
		p.From, p.To = p.From-before, min(p.To, never-after)+after
		if last := len(merged) - 1; last >= 0 && p.From <= merged[last].To {
			merged[last].To, merged[last].Excuse = max(merged[last].To, p.To), merged[last].Excuse|p.Excuse
		} else {
			merged = append(merged, p)
		}
	}
	return merged
}

// within returns the periods that overlap an interval.
func (l periods) within(from, to int64) periods {
	l = l[sort.Search(len(l), func(i int) bool { return l[i].To >= from }):]
	return l[:sort.Search(len(l), func(i int) bool { return l[i].From > to })]
}

func (l periods) touches(from, to int64) bool { return len(l.within(from, to)) > 0 }

// during returns the excuse of the first period that overlaps an interval.
func (l periods) during(from, to int64) Excuse {
	if l = l.within(from, to); len(l) > 0 {
		return l[0].Excuse
	}
	return 0
}

// after returns when a length of time outside the periods has passed since t.
func (l periods) after(t, length int64) int64 {
	for _, p := range l.within(t, never) {
		if p.From > t+length {
			break
		}
		t, length = p.To, length-max(0, p.From-t)
	}
	return min(t+length, never)
}

// before is the reverse of after.
func (l periods) before(t, length int64) int64 {
	for _, p := range slices.Backward(l.within(-never, t)) {
		if p.To < t-length {
			break
		}
		t, length = p.From, length-max(0, t-p.To)
	}
	return t - length
}

// gaps returns the parts of an interval that lie outside the periods.
func (l periods) gaps(from, to int64) (list []span) {
	for _, p := range l.within(from, to) {
		if p.From > from {
			list = append(list, span{from, p.From})
		}
		from = p.To
	}
	if from < to {
		list = append(list, span{from, to})
	}
	return list
}

// timing answers how early or late something may have happened.
type timing struct {
	Environment
	unrest        // of the whole cluster
	lingers int64 // how long after its end a fault may be felt

	// The longest times that healthy brokers take.
	transit  int64 // between a client and a partition's leader, in either direction
	wakeUp   int64 // for a timer to fire and its effect to travel
	commit   int64 // until all brokers have applied a consumer's answer
	patience int64 // to give a waiting message to an idle consumer
	overdue  int64 // beyond transit, for a delivery in a run whose network is slower than that or loses packets
}

// newTiming returns the timing of a run. Its measured delays may be nil.
func newTiming(e Environment, measured *queue.Delays) timing {
	t := timing{Environment: e, transit: 500 * millisecond, commit: second, patience: 3 * second, lingers: 2 * second}
	early := second // how long before its record a fault may be felt
	if e.Exact {
		t.transit, t.commit, t.patience, t.lingers, early = 100*millisecond, 500*millisecond, second, second, 0
	}
	if t.wakeUp = t.transit; measured != nil {
		t.shrinkTo(*measured)
	}
	t.unrest = unrestOf(e.Incidents, early, t.lingers)
	return t
}

// shrinkTo lowers the allowances to what the steps of a broker take if each has its longest delay.
// Only reads can raise them, because a plan's disk may be too slow for its workload. A network that
// exceeds them explains only that a delivery comes from an older state.
func (t *timing) shrinkTo(d queue.Delays) {
	const (
		handling    = 2 * millisecond   // in the queues of the brokers' event loops
		ledgerDelay = 20 * millisecond  // for which a leader gathers answers
		heartbeat   = 75 * millisecond  // after which the followers learn of a commit at the latest
		creditMoves = 250 * millisecond // to the partition or connection at which messages wait
	)
	entry := 3*d.Write + 2*d.Peer // it may wait for the previous sync and for a new file
	reads := 2 * d.Read           // of an index page and of a message
	trip := handling + d.Client + 2*d.Peer
	t.overdue = max(0, trip-t.transit)
	t.transit = min(t.transit, trip) + reads
	t.wakeUp = min(t.wakeUp+reads, t.transit+d.Timer)
	commit := t.wakeUp + ledgerDelay + 2*entry // a channel has one uncommitted entry at a time
	if d.Peer > 0 {
		commit += heartbeat
	}
	t.commit = min(t.commit+reads, commit)
	t.patience = min(t.patience, creditMoves+2*t.commit) + 2*reads // a small cache may evict a page before its use
}

// settledBy returns when all brokers know the effect of something that was sent at the given time,
// if it ever has one.
func (t *timing) settledBy(at int64) int64 { return t.disturbances.after(at, t.commit) }

// knownFrom returns the time of the oldest state that some broker may have at the given time.
func (t *timing) knownFrom(at int64) int64 { return t.disturbances.before(at, t.commit) }

// earliest returns the first time at which a broker may think that a wait is over.
func (t *timing) earliest(from, wait int64) int64 {
	amount := 2 * millisecond // delays are rounded to milliseconds
	for amount < wait && t.WrongClock(from, from+wait, amount) != 0 {
		amount *= 2
	}
	return min(never, from+max(0, wait-amount))
}

// latest returns the time by which every broker thinks that a wait is over. A group's clock may
// stand still while the brokers are disturbed, and may go back after it was wrong.
func (t *timing) latest(from, wait int64) int64 {
	const jump = 60 * second // more than any drift
	end := t.disturbances.after(from, wait+t.wakeUp)
	if t.WrongClock(from, end, jump) != 0 {
		return never
	}
	return end
}
