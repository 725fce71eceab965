package check

import (
	"slices"

	"pestle/internal/appnote"
)

// classEvidence says what a run has shown about one class of faults, apart from the anomalies.
type classEvidence struct {
	Class    appnote.Class
	Promises []string // all promises of the service for the class

	Faults     int  // the number of faults that took effect
	Recoveries int  // the number of those after which the service worked
	LeftOut    int  // the number of faults that the budget has left to other seeds
	CutShort   bool // the run could not afford the wait for some fault

	EffectsKnown   bool   // the effects were read at the end
	RepeatsKnown   bool   // that reading would have shown every repeat
	RepeatsAwaited bool   // the run has looked for repeats, or had to
	RepeatsHidden  string // the reason why the listing cannot show a repeat, or ""

	InvariantChecked bool   // the run has checked an invariant
	InvariantShown   bool   // no damage to it can still come
	InvariantGap     string // if it was ever breached, a clause that says why it is unknown after the class
}

// classes returns the evidence for each class of faults, or nil without a service.
func (c *Checks) classes() (list []classEvidence) {
	a := &c.app
	if !a.declared {
		return nil
	}
	order := a.timeOrder()
	for _, class := range appnote.Classes() {
		e := classEvidence{
			Class:            class,
			Promises:         a.promises.of(class),
			LeftOut:          a.trials.leftOut(class),
			CutShort:         a.wasCutShort(class),
			EffectsKnown:     a.effects > 0 && a.finalAt > 0 && a.unreadable == "",
			RepeatsHidden:    a.repeatsHidden,
			InvariantChecked: a.invariant.isChecked(),
			InvariantShown:   a.invariant.isShown(a, class),
		}
		e.Faults, e.Recoveries = a.trials.count(class, order)
		showsRepeats := a.backlogOf(class) == 0 && a.repeatsHidden == ""
		e.RepeatsKnown = e.EffectsKnown && showsRepeats
		e.RepeatsAwaited = showsRepeats && !a.noBacklog || a.promises.made("", appnote.NoRepeat)
		if len(a.invariant.breaches) > 0 {
			e.InvariantGap = a.invariant.gap(class)
		}
		list = append(list, e)
	}
	return list
}

// wasCutShort reports whether the run could not afford the wait for some fault of a class.
func (a *application) wasCutShort(class appnote.Class) bool {
	return slices.ContainsFunc(a.trials.list, func(t trial) bool { return t.class == class && t.cutShort })
}
