package check

import (
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/finding"
)

// This file weighs an anomaly of an application against what it promises for each class of faults.

// promises is what the history says that an application promises.
type promises struct {
	stated map[appnote.Class][]string // Empty if the history states none, as that of a built-in service.
	once   bool                       // The application's guarantee forbids repeats.
}

func (p *promises) declare(n appnote.Declared) {
	p.stated = map[appnote.Class][]string{}
	p.once = n.Guarantee != history.EffectsAtLeastOnce
}

func (p *promises) state(n appnote.Promised) { p.stated[n.Class] = strings.Fields(n.Promises) }

// made reports whether the application makes a promise for a class. The class "" stands for an unknown
// fault, or for none. The strictest class applies then, and work must never vanish or stop.
func (p *promises) made(class appnote.Class, promise appnote.Promise) bool {
	if class == "" {
		madeFor := func(each appnote.Class) bool { return p.made(each, promise) }
		return promise.ByDefault(class, p.once) || slices.ContainsFunc(appnote.Classes(), madeFor)
	}
	if list, stated := p.stated[class]; stated {
		return slices.Contains(list, string(promise))
	}
	return promise.ByDefault(class, p.once)
}

// of returns all promises for a class.
func (p *promises) of(class appnote.Class) []string {
	list := []string{}
	for _, promise := range appnote.Promises() {
		if p.made(class, promise) {
			list = append(list, string(promise))
		}
	}
	return list
}

// blame is the fault that an anomaly is held against.
type blame struct {
	trial                    // The zero trial if no fault can have caused the anomaly.
	promise  appnote.Promise // The promise that the anomaly is about.
	promised bool            // The application makes that promise for the fault's class.
	others   []trial         // The faults of other classes that could have caused the anomaly too.
}

// blame chooses among the faults that could have caused an anomaly, the likeliest of which come first.
// A fault for which the promise is made wins, so that a doubt never excuses the application.
func (p *promises) blame(promise appnote.Promise, suspects []trial) blame {
	if len(suspects) == 0 {
		suspects = []trial{{}}
	}
	strict := slices.IndexFunc(suspects, func(t trial) bool { return p.made(t.class, promise) })
	b := blame{trial: suspects[max(strict, 0)], promise: promise, promised: strict >= 0}
	b.others = slices.DeleteFunc(slices.Clone(suspects), func(t trial) bool { return t.class == b.class || t.class == "" })
	return b
}

// weigh records an anomaly as a violation, or excuses it if the application has not promised otherwise.
func (r *run) weigh(a *application, j *Result, b blame, v finding.Violation) {
	classIsKnown := !a.trials.listed() || len(b.others) == 0
	if classIsKnown && len(a.promises.stated) > 0 { // Without promises by class, a finding has no class.
		v.FaultClass = string(b.class)
	}
	if b.name != "" && len(b.others) > 0 {
		v.Detail += "; the cause may also be " + b.others[0].what
	}
	x := b.anomaly()
	x.Violation = v
	j.Anomalies = append(j.Anomalies, x)
	j.addUnless(r.unpromised(b), v)
}

// unpromised returns the excuse of an anomaly that breaks no promise, or the empty set.
func (r *run) unpromised(b blame) finding.Excuse { return r.cfg.Causes.NotPromised.When(!b.promised) }
