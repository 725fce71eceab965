package checker

import "pestle/internal/finding"

// The margins of time, which package finding explains.
const (
	noticeLag          = finding.NoticeLag
	failoverLag        = finding.FailoverLag
	settleTime         = finding.SettleTime
	dueGrain           = finding.DueGrain
	disturbanceLingers = finding.DisturbanceLingers
)

// suspicion is an anomaly that waits for its excuse, which may be recorded late.
type suspicion struct {
	until int64
	of    *findings
	judge func(*findings) // Adds the violation or counts the excuse.
}

// suspicions is a queue of the anomalies that wait for the same length of time.
type suspicions struct {
	lag  int64
	list []suspicion
}

// judgeLater runs judge on a property's findings once lag has passed, or earlier on a copy of
// them for a verdict. The lag must be one of a few constants.
func (r *run) judgeLater(f *findings, lag int64, judge func(*findings)) {
	if r.isCutShort {
		return
	}
	i := 0
	for i < len(r.suspected) && r.suspected[i].lag != lag {
		i++
	}
	if i == len(r.suspected) {
		r.suspected = append(r.suspected, suspicions{lag: lag})
	}
	r.suspected[i].list = append(r.suspected[i].list, suspicion{r.now + lag, f, judge})
}

// suspect reports a violation unless excused returns a cause once lag has passed.
func (r *run) suspect(f *findings, lag int64, v Violation, excused func() excuseCause) {
	r.judgeLater(f, lag, func(f *findings) {
		if f.excuse(excused()) {
			f.excusedLater++
		} else {
			f.add(v)
		}
	})
}

// judgeDue judges the anomalies that have waited long enough.
func (r *run) judgeDue() {
	for i := range r.suspected {
		for q := &r.suspected[i]; len(q.list) > 0 && r.now > q.list[0].until; q.list = q.list[1:] {
			q.list[0].judge(q.list[0].of)
		}
	}
}

// conclude returns a copy of a property's findings in which its waiting anomalies are judged
// by the excuses known so far.
func (r *run) conclude(f *findings) findings {
	found := f.clone()
	for _, q := range r.suspected {
		for _, x := range q.list {
			if x.of == f {
				x.judge(&found)
			}
		}
	}
	return found
}

// suspectOnPaths reports a violation unless one of the causes affects one of the paths before
// lag has passed. A fault that acts at once also counts if it is recorded late.
func (r *run) suspectOnPaths(f *findings, lag int64, v Violation, of excuseCause, ways ...deliveryPath) {
	r.suspect(f, lag, v, r.laterOnPaths(of, ways...))
}

// laterOnPaths returns the function with which suspectOnPaths looks for an excuse.
func (r *run) laterOnPaths(of excuseCause, ways ...deliveryPath) func() excuseCause {
	at := r.now
	return func() excuseCause {
		found := r.onPath(of, ways...)
		for _, w := range ways {
			found |= r.recordedLate(&w.by.scope, at, gone) | r.recordedLate(r.onBrokers.of(w.broker), at, gone|clockJump)
		}
		return found
	}
}

// recordedLate returns those of the given faults that affected a scope within noticeLag after
// time t, and so may have taken effect before it. A simulation records its faults on time.
func (r *run) recordedLate(on *scope, t int64, of excuseCause) excuseCause {
	return on.during(t, t+noticeLag, of.when(!r.cfg.Exact))
}
