package trials

import (
	"pestle/services"
	"pestle/services/internal/inputs"
)

// This file has the views of a queue tested, such as application.pending. An empty view ends a wait, so it
// must show an input that is known to be unfinished.

// testViewsOn has the views tested on a held input, if that must still be in its queue.
func (b *bench) testViewsOn(in *inputs.Input) {
	if in.Accepted && in.EffectAt == 0 && !b.inputs.HasSomeEffects(in.ID) {
		b.world.Do(Command{Kind: TestViews, Name: in.ID})
	}
}

// testPendingList returns the task that holds an input at each step before its effect, and has the views
// tested. It does nothing in a run whose kills before the steps make the same test.
func (b *bench) testPendingList() task {
	a := b.plan.Application
	killsAtEachStep := b.plan.Standard.Only == "" && b.plan.Standard.Has(services.StandardSteps)
	if len(a.Pending) == 0 || !a.OwnInputs() || killsAtEachStep {
		return inOrder()
	}
	isPastEffect := false
	test := do(func() {
		if b.tracer.held == nil {
			return
		}
		if in := b.inputs.Get(b.tracer.held.Input); in != nil {
			isPastEffect = in.EffectAt > 0
			b.testViewsOn(in)
		}
	})
	return repeat(func(i int) task {
		if i == len(b.steps) || isPastEffect {
			return nil
		}
		return inOrder(b.tracer.reach(b.steps[i], 1), b.traffic.readEffects(), b.sleep(headStart), test, do(b.tracer.release), b.traffic.idle())
	})
}
