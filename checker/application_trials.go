package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
)

// This file finds the fault that explains what happened to an input of an application.

// trial is one fault of "faults: standard" that has taken effect. Trials do not overlap.
type trial struct {
	name, what    string
	began, struck int64
	step          int    // Number of the step that it was aimed at, or 0.
	input         string // The input that was being handled, if that is known.
}

// trialLog holds the trials of a run, in order.
type trialLog struct {
	list  []trial
	began int64 // When the latest trial began.
	ended int64 // When the last trial was over; 0 until then.
}

func (l *trialLog) note(at int64, note appnote.Note) {
	switch n := note.(type) {
	case appnote.TrialBegan:
		l.began = at
	case appnote.Struck:
		if last := len(l.list) - 1; last >= 0 && l.list[last].name == n.Name && l.list[last].began == l.began {
			l.list[last].what = n.What
			return
		}
		l.list = append(l.list, trial{name: n.Name, what: n.What, began: l.began, struck: at, input: n.Input, step: n.Step})
	}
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
	if in.effects > 1 && in.firstAt > t.struck+noticeLag && l.at(in.againAt) != t {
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

// explain adds the likely fault to a violation about an input. verb says what a fault that was
// aimed at the input does to it, such as "loses". Otherwise the suspect is the trial at the time
// at, or a listed fault up to the time until.
func (r *run) explain(a *application, v Violation, in *input, verb string, at, until int64) Violation {
	if t := a.trials.aimedAt(in); t.name != "" {
		v.Trial, v.Headline = t.name, fmt.Sprintf("%s %s input %s", t.what, verb, in.id)
		v.Detail += fmt.Sprintf("; it met %s at %s", t.what, r.at(t.struck))
	} else if t := a.trials.at(at); t.name != "" && (a.trials.ended == 0 || in.sentAt < a.trials.ended) {
		v.Trial = t.name
		v.Detail += fmt.Sprintf("; the nearest fault was %s, at %s", t.what, r.at(t.struck))
	} else if len(a.trials.list) > 0 {
		v.Detail += "; no fault was near"
	} else {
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
	for _, f := range r.faults.recent {
		role, _ := faults.RoleOf(f.target)
		relevant := role == faults.Broker || role == faults.Application && (in.handler == "" || in.handler == f.target)
		if relevant && from <= f.began && f.began <= max(until, in.handledAt+noticeLag) {
			return fmt.Sprintf("; a %s fault hit %s %s after the input was sent", f.kind, f.target, duration(f.began-in.sentAt))
		}
	}
	return ""
}
