package checker

import "slices"

// delays has the evidence of the hazard delayed-messages: the crashes of a broker while a message
// was not due yet. A delivery costs a step for each crash since its delay began.
type delays struct {
	run     *run
	crashes []delayedCrash // Oldest first.
}

// delayedCrash is a crash of a broker, which may have met a delay.
type delayedCrash struct {
	*fault
	broker int
	proven bool // A message that was delayed at the time has been delivered since.
}

func (l *delays) faultBegan(f *fault) {
	if IsCrash(f.kind) {
		l.crashes = append(l.crashes, delayedCrash{fault: f, broker: l.run.brokers.of(f.target)})
	}
}

// delayOf returns the time for which the broker must keep a copy of m back, before its next delivery.
// The period is empty if there is none.
func delayOf(m *message, d *delivery) period {
	switch {
	case m.acked == 0:
		return period{}
	case d.consumes == 0:
		return period{m.ackedLast, m.firstAttempt() + m.deferral}
	case d.requeuedAt > 0: // A consumer records a requeue before it sends it.
		return period{max(m.ackedLast, d.requeuedAt+crossingTime), d.due}
	}
	return period{}
}

// during returns the crashes that began in a delay.
func (l *delays) during(delay period) []delayedCrash {
	first := len(l.crashes)
	for first > 0 && delay.from < delay.to && l.crashes[first-1].began > delay.from {
		first--
	}
	end := first
	for end < len(l.crashes) && l.crashes[end].began < delay.to {
		end++
	}
	return l.crashes[first:end]
}

// delivered handles a broker's delivery of m. d still describes the previous delivery of that copy.
func (l *delays) delivered(m *message, d *delivery, broker int) {
	met := l.during(delayOf(m, d))
	for i := range met {
		if !l.run.cfg.Hazards.Independent || maybeSameBroker(met[i].broker, broker) {
			met[i].proven = true
		}
	}
}

// count returns the number of crashes that have met a delayed message. If messages are missing at
// the end of the run, the delays of those count too.
func (l *delays) count(stranded bool) (n int64) {
	all := delays{run: l.run, crashes: slices.Clone(l.crashes)}
	for m := l.run.waiting.first; stranded && m != nil; m = m.next {
		all.addMissing(m)
	}
	for _, crash := range all.crashes {
		if crash.proven && !crash.isVoid(l.run.now) {
			n++
		}
	}
	return n
}

// addMissing marks the crashes that may have lost m during a delay.
func (l *delays) addMissing(m *message) {
	neverDelivered := func(a arrival) bool { return a.expected() && !a.consumed }
	if slices.ContainsFunc(m.arrivals, neverDelivered) {
		l.delivered(m, &delivery{}, anyBroker)
	}
	for i := range m.deliveries {
		l.delivered(m, &m.deliveries[i], anyBroker)
	}
}
