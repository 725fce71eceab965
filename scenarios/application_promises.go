//det:ring0

package scenarios

import (
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
)

// This file handles the scenario key application.promises.

// Promises reports whether the plan's application makes a promise for a class of faults. It is for
// Pestle's own packages.
func (p Plan) Promises(class appnote.Class, promise appnote.Promise) bool {
	return p.Workload.Application.promises(class, promise)
}

func (a *Application) promises(class appnote.Class, promise appnote.Promise) bool {
	if list, stated := a.Promises[string(class)]; stated {
		return slices.Contains(list, string(promise))
	}
	return promise.ByDefault(class, a.Guarantee != history.EffectsAtLeastOnce)
}

// RepeatsCount reports whether the plan's application promises, for some class of faults, not to
// repeat an effect.
func (p Plan) RepeatsCount() bool { return p.Workload.Application.repeatsCount() }

func (a *Application) repeatsCount() bool {
	promised := func(class appnote.Class) bool { return a.promises(class, appnote.NoRepeat) }
	return a.Guarantee != history.EffectsAtLeastOnce || slices.ContainsFunc(appnote.Classes(), promised)
}
