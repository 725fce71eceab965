package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// This file finds the fault that explains what happened to an input of an application.

// trial is one fault that has taken effect. Those of "faults: standard" do not overlap. A listed fault,
// or one with which the harness checks an instance, has no name.
type trial struct {
	name, what    string
	class         appnote.Class
	began, struck int64
	over          int64  // When the fault had ended; 0 until then.
	until         int64  // When the application had recovered, and the next trial began; 0 until then.
	step          int    // Number of the step that it was aimed at, or 0.
	input         string // The input that was being handled, if that is known.
	ref           int    // Number of a fault without a name.
	cutShort      bool   // The run could not afford to wait until the application noticed the fault.
	recovered     bool   // A check has shown that the application worked again.
}

// trialLog holds the faults of a run, in order.
type trialLog struct {
	list         []trial
	others       []trial // The faults without a name.
	stores       []string
	storeCrashes []storeCrash
	overBudget   []appnote.OverBudget
	drains       []int64 // When the harness had waited for all earlier inputs.

	began     int64 // When the latest trial began.
	faultAt   int64 // When a fault of that trial last began or ended; 0 if none has.
	checking  bool  // The check after that trial has begun.
	stalled   bool  // The latest check has failed.
	stalledAt int64 // When a check last failed; 0 if none has, or if that check has shown nothing.
	closes    bool  // Each trial is closed before the next begins.
	malformed bool  // A malformed input may have been sent.
	ended     int64 // When the last trial was over; 0 until then.
}

func (l *trialLog) note(at int64, note appnote.Note) {
	t := l.current()
	switch n := note.(type) {
	case appnote.Store:
		l.stores = append(l.stores, n.Process)
	case appnote.OverBudget:
		l.overBudget = append(l.overBudget, n)
	case appnote.Drained:
		l.drains = append(l.drains, at)
	case appnote.TrialBegan:
		t.until = at
		l.began = at
		l.faultAt = 0
		l.checking = false
		l.malformed = l.malformed || n.Class == appnote.BadInput
	case appnote.Struck:
		if t.struck > 0 && t.name == n.Name {
			t.what = n.What
			return
		}
		t.until = at
		l.list = append(l.list, trial{name: n.Name, what: n.What, class: n.Class, began: l.began, struck: at, input: n.Input, step: n.Step})
	case appnote.Checked:
		t.over = cmp.Or(t.over, l.faultAt, at)
		l.checking = true
	case appnote.WaitCut:
		t.cutShort = t.cutShort || l.hidesHang(n.Wait)
	case appnote.Recovered:
		t.recovered = true
		l.stalled = false
	case appnote.Stalled:
		l.stalled = true
		l.stalledAt = at
	case appnote.Closed:
		l.closes = true
	case appnote.Dependent:
		l.stalledAt = 0
		l.stalled = false
	}
}

// hidesHang reports whether the early end of a wait leaves open that the application hangs: on a silent
// connection, or after a crash until further inputs come.
func (l *trialLog) hidesHang(wait appnote.Wait) bool {
	class := l.current().class
	if l.checking {
		return false
	}
	if wait == appnote.DrainWait {
		return l.closes && class == appnote.Crash
	}
	return class == appnote.SilentPeer
}

// current returns the trial in progress, or a throwaway value if its fault has not taken effect.
func (l *trialLog) current() *trial {
	if last := len(l.list) - 1; last >= 0 && l.list[last].began == l.began {
		return &l.list[last]
	}
	return &trial{}
}

// end records that no further fault comes. A trial from which the application has not recovered lasts.
func (l *trialLog) end(at int64) {
	l.ended = at
	if !l.stalled {
		l.current().until = at
	}
}

// listed reports whether the run has no standard faults.
func (l *trialLog) listed() bool { return l.began == 0 }

// fault records that a fault has begun or ended.
func (l *trialLog) fault(e *history.Event) {
	l.noteStoreCrash(e)
	role, _ := faults.RoleOf(e.Target)
	i := slices.IndexFunc(l.others, func(t trial) bool { return t.ref == e.Ref })
	switch {
	case i >= 0 && e.Edge == history.EdgeEnded:
		l.others[i].over = e.T
	case !l.listed() && !l.checking:
		l.faultAt = e.T
	case i >= 0 || e.Edge == history.EdgeEnded || role == faults.Consumer:
	case l.stalled && role == faults.Application: // The restart belongs to the fault that caused the stall.
	default:
		what := fmt.Sprintf("a %s fault on %s", e.What, e.Target)
		l.others = append(l.others, trial{what: what, class: l.classOf(faults.Kind(e.What), e.Target), began: e.T, struck: e.T, ref: e.Ref})
	}
}

// classOf returns the class of a listed fault, or "" if it has none.
func (l *trialLog) classOf(kind faults.Kind, target string) appnote.Class {
	spec, _ := faults.Find(kind)
	role, _ := faults.RoleOf(target)
	onInstance := role == faults.Application && !slices.Contains(l.stores, target)
	switch {
	case role == faults.Producer || spec.Class == faults.OfClock || kind == faults.Command:
		return ""
	case spec.Abandons:
		return appnote.SilentPeer
	case kind == faults.Reset || onInstance && spec.Class == faults.OfDisk:
		return appnote.FailedCall
	case onInstance && spec.Graceful:
		return appnote.Deployment
	case onInstance && spec.Class == faults.OfProcess:
		return appnote.Crash
	}
	return appnote.Outage
}

// count returns the number of a class's faults, and of those after which the application worked.
func (l *trialLog) count(class appnote.Class, order timeOrder) (struck, recovered int) {
	list := l.list
	if l.listed() {
		list = l.others
	}
	for _, t := range list {
		if t.class != class {
			continue
		}
		struck++
		workedLater := t.name == "" && t.over > 0 && order.overtaken(t.over) < math.MaxInt64
		if t.recovered || workedLater {
			recovered++
		}
	}
	return struck, recovered
}

// leftOut returns the number of a class's faults that the budget has left to other seeds.
func (l *trialLog) leftOut(class appnote.Class) (total int) {
	for _, n := range l.overBudget {
		if n.Class == class {
			total += n.Trials
		}
	}
	return total
}

// drainAfter returns when the harness had first waited for what existed at a time, or math.MaxInt64.
func (l *trialLog) drainAfter(t int64) int64 {
	if i, _ := slices.BinarySearch(l.drains, t); i < len(l.drains) {
		return l.drains[i]
	}
	return math.MaxInt64
}

// last returns the latest trial that matches, or the zero trial.
func (l *trialLog) last(matches func(trial) bool) trial {
	for _, t := range slices.Backward(l.list) {
		if matches(t) {
			return t
		}
	}
	return trial{}
}

// at returns the latest trial that had begun at a time, or the zero trial.
func (l *trialLog) at(t int64) trial { return l.last(func(each trial) bool { return each.began <= t }) }

// aimedAt returns the latest trial that hit an input while it was handled, or the zero trial. It
// leaves out a trial that the input has survived, only to be repeated after a later one.
func (l *trialLog) aimedAt(in *input) trial {
	t := l.last(func(t trial) bool { return t.input == in.id })
	isRepeatedLater := func(e effectTally) bool {
		return e.count > 1 && e.firstAt > t.struck+finding.NoticeLag && l.at(e.againAt) != t
	}
	if slices.ContainsFunc(in.effects, isRepeatedLater) {
		return trial{}
	}
	return t
}

// clearestFirst returns the inputs, starting with those whose violations would make the best
// examples. A plain kill comes before other faults at a step, and those before other trials. Of
// several steps, the last one comes first: a loss there names the write that is missing.
func (a *application) clearestFirst() []*input {
	var aimed, others []*input
	rank := map[string][]int{}
	for _, in := range a.inputs {
		switch t := a.trials.aimedAt(in); {
		case t.name == "":
			others = append(others, in)
		case strings.HasPrefix(t.name, history.AtStepKill+"/"):
			aimed, rank[in.id] = append(aimed, in), []int{0, -t.step}
		default:
			aimed, rank[in.id] = append(aimed, in), []int{1, -t.step}
		}
	}
	slices.SortStableFunc(aimed, func(x, y *input) int { return slices.Compare(rank[x.id], rank[y.id]) })
	return append(aimed, others...)
}

// explain adds the blamed fault to a violation about an input. does says what a fault that was aimed at
// the input does, such as "loses input producer-1-2", and state what the input is like after another
// fault. A listed fault is sought up to the time until.
func (r *run) explain(a *application, v finding.Violation, in *input, b blame, does, state string, until int64) finding.Violation {
	switch {
	case b.name != "" && b.input == in.id:
		v.Trial = b.name
		v.Headline = b.what + " " + does
		v.Detail += fmt.Sprintf("; it met %s at %s", b.what, r.At(b.struck))
	case b.struck > 0 && !a.trials.listed():
		v.Trial = cmp.Or(b.name, a.trials.at(b.struck).name)
		v.Headline = fmt.Sprintf("input %s %s after %s", in.id, state, b.what)
		v.Detail += fmt.Sprintf("; the nearest fault was %s, at %s", b.what, r.At(b.struck))
	case !a.trials.listed():
		v.Detail += "; no fault was near"
	default:
		v.Detail += r.faultOnInput(in, until)
	}
	return v
}

// faultOnInput returns a clause that names the fault that most likely hit an input, or "". That
// is the first one from the input's send to the given time. If an instance has logged the input,
// it is the first one from then on that did not hit another client.
func (r *run) faultOnInput(in *input, until int64) string {
	const logLag = 20_000_000 // The harness reads a log line a little late.
	from := max(in.sentAt, in.handledAt-logLag)
	for _, f := range r.RecentFaults() {
		role, _ := faults.RoleOf(f.Target)
		relevant := role == faults.Broker || role == faults.Application && (in.handler == "" || in.handler == f.Target)
		if relevant && from <= f.Began && f.Began <= max(until, in.handledAt+finding.NoticeLag) {
			return fmt.Sprintf("; a %s fault hit %s %s after the input was sent", f.Kind, f.Target, phrase.Duration(f.Began-in.sentAt))
		}
	}
	return ""
}
