package checker

import (
	"math"
	"sort"
)

// An excuse is a reason why the target need not meet an obligation, such as a fault that can
// explain a redelivery. Every excuse has a cause (excuseCause), a scope that it affects, and
// an end. This file is the only place that stores excuses:
//
//   - The code that observes a fault or incident calls scope.grant or scope.open.
//   - A check asks the scopes that its obligation depends on, for the causes that can explain
//     its anomaly, and for the interval in which they would have had to apply. It passes the
//     answer to findings.excuse, which counts it for the verdict.
//   - A check of a deadline uses deadline.go, where an excuse stops the clock.

// scope is something that an excuse can affect: a broker, a client, a link, a channel or a
// partition.
type scope struct {
	coarseJumps bool        // The gaps in the harness's heartbeats are jumps of the clock, and extend no deadline of this scope.
	within      *scope      // A wider scope, which also gets every excuse of this one; nil if none.
	seen        excuseCause // Causes that have ever applied.
	causes      *[excuseCauses]timeline

	silent *fault // Active fault that should stop all activity in the scope; nil if there is none.
}

// timeline holds the times at which one cause applied to one scope.
type timeline struct {
	periods   []period // Sorted and disjoint. The last one may end in the future.
	open      int      // Number of excuses whose end is not known yet.
	openSince int64
}

// period is an interval that includes both of its ends.
type period struct{ from, to int64 }

// keptPeriods bounds the memory of a timeline. When it is reached, the older half of the
// periods is merged into one, which can hide a violation but cannot cause a false one.
const keptPeriods = 4096

func (l *timeline) add(p period) {
	for n := len(l.periods); n > 0 && l.periods[n-1].to >= p.from; n-- {
		p, l.periods = period{min(p.from, l.periods[n-1].from), max(p.to, l.periods[n-1].to)}, l.periods[:n-1]
	}
	if len(l.periods) == keptPeriods {
		l.periods[0].to = l.periods[keptPeriods/2].to
		l.periods = append(l.periods[:1], l.periods[keptPeriods/2+1:]...)
	}
	l.periods = append(l.periods, p)
}

// next returns the first period that ends at or after t. Most questions are about the
// latest period, and take constant time.
func (l *timeline) next(t int64) (period, bool) {
	n := len(l.periods)
	switch {
	case n == 0 || l.periods[n-1].to < t:
		return period{}, false
	case n == 1 || l.periods[n-2].to < t:
		return l.periods[n-1], true
	}
	return l.periods[sort.Search(n, func(i int) bool { return l.periods[i].to >= t })], true
}

func (s *scope) timeline(cause excuseCause) *timeline {
	if s.causes == nil {
		s.causes = new([excuseCauses]timeline)
	}
	s.seen |= cause
	return &s.causes[cause.first()]
}

// ignored returns the causes that do not stop the clock of the scope's deadlines. s may be nil.
func (s *scope) ignored() excuseCause { return machineStall.when(s != nil && s.coarseJumps) }

// grant records an excuse with one cause and a known end.
func (s *scope) grant(cause excuseCause, from, until int64) {
	for ; s != nil; s = s.within {
		s.timeline(cause).add(period{from, until})
	}
}

// excuse is an excuse whose end is not known yet.
type excuse struct {
	cause excuseCause
	on    *scope
	from  int64
}

// open records an excuse with one cause that lasts until it is ended or withdrawn.
func (s *scope) open(cause excuseCause, from int64) *excuse {
	for each := s; each != nil; each = each.within {
		l := each.timeline(cause)
		if l.open++; l.open == 1 {
			l.openSince = from
		}
	}
	return &excuse{cause, s, from}
}

// end ends the excuse. It does nothing if x is nil or has ended.
func (x *excuse) end(at int64) {
	if x.isOpen() {
		x.on.grant(x.cause, x.from, at)
		x.withdraw()
	}
}

// withdraw removes an open excuse as if it had never applied.
func (x *excuse) withdraw() {
	for ; x.on != nil; x.on = x.on.within {
		x.on.timeline(x.cause).open--
	}
}

func (x *excuse) isOpen() bool { return x != nil && x.on != nil }

// during returns those of the given causes that applied at some time between from and to.
func (s *scope) during(from, to int64, of excuseCause) (found excuseCause) {
	for of &= s.seen; of != 0; of &= of - 1 {
		l := &s.causes[of.first()]
		if p, ok := l.next(from); ok && p.from <= to || l.open > 0 && l.openSince <= to {
			found |= of & -of
		}
	}
	return found
}

// each calls do for every period in which one of the given causes applied. An open excuse counts
// until now.
func (s *scope) each(of excuseCause, now int64, do func(excuseCause, period)) {
	for of &= s.seen; of != 0; of &= of - 1 {
		l := &s.causes[of.first()]
		for _, p := range l.periods {
			do(of&-of, p)
		}
		if l.open > 0 {
			do(of&-of, period{l.openSince, now})
		}
	}
}

// since returns those of the given causes that applied at or after time t.
func (s *scope) since(t int64, of excuseCause) excuseCause { return s.during(t, math.MaxInt64, of) }

// active returns those of the given causes whose end is not known yet.
func (s *scope) active(of excuseCause) excuseCause { return s.since(math.MaxInt64, of) }

// lastEnd returns the latest known end of an excuse with one of the given causes, or 0.
func (s *scope) lastEnd(of excuseCause) (t int64) {
	for of &= s.seen; of != 0; of &= of - 1 {
		if list := s.causes[of.first()].periods; len(list) > 0 {
			t = max(t, list[len(list)-1].to)
		}
	}
	return t
}

// skip returns the first time at or after t that is not inside an excuse of the scope, as far
// as one period of each cause shows. It also returns the causes that it skipped, and the
// start of the next excuse. An open excuse counts until now.
func (s *scope) skip(t, now int64, of excuseCause) (free int64, by excuseCause, next int64) {
	free, next = t, math.MaxInt64
	for of &= s.seen; of != 0; of &= of - 1 {
		l := &s.causes[of.first()]
		candidates := [2]period{1: {l.openSince, now}}
		if candidates[0], _ = l.next(t + 1); l.open == 0 {
			candidates[1] = period{}
		}
		for _, p := range candidates {
			switch {
			case p.to <= max(t, 0):
			case p.from <= t:
				free, by = max(free, p.to), by|of&-of
			default:
				next = min(next, p.from)
			}
		}
	}
	return free, by, next
}

// unexcusedUntil returns when the given length of time has passed since from, not counting
// the time in which one of the causes applied to one of the scopes. It also returns the
// causes that did.
func (r *run) unexcusedUntil(from, length int64, of excuseCause, scopes ...*scope) (t int64, by excuseCause) {
	for t = from; ; {
		before, next := t, int64(math.MaxInt64)
		for _, s := range scopes {
			free, skipped, begins := s.skip(t, r.now, of)
			t, by, next = free, by|skipped, min(next, begins)
		}
		switch {
		case t > before:
		case next >= t+length:
			return t + length, by
		default:
			t, length = next, length-(next-t)
		}
	}
}

// brokerScopes holds a scope for each broker, or for one consumer's link to each broker.
type brokerScopes struct {
	each []*scope // By broker number. The scope at anyBroker has the excuses that affect all brokers.
	any  scope    // The excuses of all those scopes together.
}

func (l *brokerScopes) of(broker int) *scope {
	if l.each = grown(l.each, broker); l.each[broker] == nil {
		l.each[broker] = &scope{within: &l.any}
	}
	return l.each[broker]
}

// during returns those of the given causes that affected a broker between from and to. For
// anyBroker, it returns those that affected some broker.
func (l *brokerScopes) during(broker int, from, to int64, of excuseCause) excuseCause {
	if broker == anyBroker || of&l.any.seen == 0 {
		return l.any.during(from, to, of)
	}
	return l.of(broker).during(from, to, of) | l.of(anyBroker).during(from, to, of)
}

func (l *brokerScopes) since(broker int, t int64, of excuseCause) excuseCause {
	return l.during(broker, t, math.MaxInt64, of)
}

func (l *brokerScopes) active(broker int, of excuseCause) excuseCause {
	return l.since(broker, math.MaxInt64, of)
}

func (l *brokerScopes) lastEnd(broker int, of excuseCause) int64 {
	if broker == anyBroker {
		return l.any.lastEnd(of)
	}
	return max(l.of(broker).lastEnd(of), l.of(anyBroker).lastEnd(of))
}

// excuses holds the scopes that belong to no client, channel or side topic.
type excuses struct {
	onBrokers   brokerScopes
	onSideLinks brokerScopes // The links of the side topics' clients to each broker.
	onPeerLinks []*peerLink  // The network faults of onBrokers again, by link.
	onPartition scope        // The partitions of the workload's topic, whose leaders the history names.
	onWorkload  scope        // The service to the main workload. It includes the workload's channels.
	stalls      knownStalls
}

// peerLink is the link between two brokers, or all links of a broker if peer is "".
type peerLink struct {
	scope
	broker, peer string
}

func (x *excuses) linkBetween(broker, peer string) *scope {
	for _, l := range x.onPeerLinks {
		if l.broker == broker && l.peer == peer {
			return &l.scope
		}
	}
	l := &peerLink{broker: broker, peer: peer}
	x.onPeerLinks = append(x.onPeerLinks, l)
	return &l.scope
}
