package trials

import (
	"slices"
	"strconv"

	"pestle/internal/appnote"
)

// This file keeps the trials near their budget of real time.
//
// The essential trials always run: they have each kind of fault for each program and peer, and a crash
// before each step. An optional trial repeats such a fault in another place. It runs in its turn if
// all trials seem to fit into the budget. Otherwise it waits until the essential ones are done, and
// the seed then draws among those that wait, for as long as time is left.

// budgeting is the state of that.
type budgeting struct {
	firstTrialAt int64 // in real time
	postponed    []*trial
}

// optionalIf marks a trial as optional if the condition holds, and returns it.
func (t *trial) optionalIf(condition bool) *trial {
	t.optional = condition
	return t
}

// isFirst reports whether no earlier step is in the same group as s.
func (r *Runner) isFirst(s step, together func(a, b step) bool) bool {
	return !slices.ContainsFunc(r.steps[:s.number-1], func(other step) bool { return together(s, other) })
}

// isLast reports whether no later step is in the same group as s.
func (r *Runner) isLast(s step, together func(a, b step) bool) bool {
	return !slices.ContainsFunc(r.steps[s.number:], func(other step) bool { return together(s, other) })
}

func sameService(a, b step) bool { return a.service == b.service }

// samePeer reports whether two steps are writes of one program to one peer or file. Each HTTP request
// stands alone, because any of them may be the one that must not be repeated.
func samePeer(a, b step) bool {
	return sameService(a, b) && a.peer() == b.peer() && a.medium == b.medium && a.medium != appnote.HTTPRequest
}

// fitsBudget reports whether the trials so far and count further ones are expected to fit into the budget.
func (r *Runner) fitsBudget(count int) bool {
	standard := r.plan.Standard
	if standard.Budget == 0 || standard.Only != "" || r.trials == 0 {
		return true
	}
	spent := r.world.RealNow() - r.firstTrialAt
	return spent+spent/int64(r.trials)*int64(count) <= standard.Budget
}

// pending returns those of some trials that would not be skipped if their turn came now.
func (r *Runner) pending(lists ...[]*trial) []*trial {
	return slices.DeleteFunc(slices.Concat(lists...), r.skips)
}

// allFit reports whether all trials that are still to come are expected to fit into the budget.
func (r *Runner) allFit() bool {
	return r.fitsBudget(len(r.pending(r.upcoming, r.postponed, r.last)))
}

// Left returns the number of trials that are expected to follow the current one. r may be nil.
func (r *Runner) Left() int {
	if r == nil || r.plan.Standard == nil {
		return 0
	}
	left := r.pending(r.upcoming, r.postponed, r.last)
	if !r.fitsBudget(len(left)) {
		left = slices.DeleteFunc(left, func(t *trial) bool { return t.optional })
	}
	return len(left)
}

// nextTrial returns the task of the next trial that is not left out, or nil.
func (r *Runner) nextTrial(int) task {
	for len(r.upcoming) > 0 {
		t := r.upcoming[0]
		mustWait := t.optional && !r.allFit()
		r.upcoming = r.upcoming[1:]
		switch {
		case r.skips(t):
		case mustWait:
			r.postponed = append(r.postponed, t)
		default:
			return r.begin(t)
		}
	}
	return r.drawPostponed()
}

// drawPostponed returns the task of a trial that has had to wait. If no time is left for one, it
// notes how many there are, and returns nil.
func (r *Runner) drawPostponed() task {
	waiting := r.pending(r.postponed)
	r.postponed = nil
	if len(waiting) == 0 {
		return nil
	}
	if !r.fitsBudget(1) {
		r.world.Note(appnote.OverBudget{Trials: len(waiting)})
		return nil
	}
	rng := r.stream("postponed/" + strconv.Itoa(len(waiting)))
	drawn := int(rng.Below(int64(len(waiting))))
	t := waiting[drawn]
	r.postponed = slices.Delete(waiting, drawn, drawn+1)
	return r.begin(t)
}
