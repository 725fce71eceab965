package trials

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/internal/inputs"
)

// fleet follows the processes of the application.
type fleet struct {
	*bench
	instances []*instance
	stores    []*instance
	spares    []*spare
	brokers   []string
	together  map[pair]bool // both services have handled one input before the first trial

	startup    int64 // time from the last first start of an instance to the first effect
	tried      bool  // a trial has begun
	disturbed  bool  // a fault may have cost the instances their connections since the last check
	exits      int   // number of exits that no fault caused, since the latest fault or recovery
	allExits   int   // the same, since the run began
	wornExits  int   // those of allExits that ended a worn instance
	sleepless  bool  // the processes did not sleep during the latest untilAsleep
	backingOff bool  // see runner.DefersRestarts
}

type pair struct{ one, other string }

// instance is one process of the application.
type instance struct {
	name, service string
	startedAt     int64
	working       bool // it has finished its latest start, as far as the effects show
	proven        int  // number of the latest input that had an effect after only it handled it
	handled       int  // number of the latest input that the tracer saw it handle
	standby       bool // an instance of its service gets work only if the others are gone
	dependent     bool // it cannot work alone even after a restart, so it is not checked
	worn          bool // it has lived through trouble with a peer in an earlier trial
}

func newFleet(b *bench) *fleet {
	f := &fleet{bench: b, together: map[pair]bool{}}
	for _, p := range b.plan.Cast() {
		switch {
		case p.Role == faults.Broker && !p.Spare:
			f.brokers = append(f.brokers, p.Name)
		case p.Store && p.Role == faults.Application:
			f.stores = append(f.stores, &instance{name: p.Name, service: p.Service})
		case p.Spare && p.Role == faults.Application:
			f.spares = append(f.spares, &spare{name: p.Name, service: p.Service})
		case p.Role == faults.Application:
			f.instances = append(f.instances, &instance{name: p.Name, service: p.Service})
		}
	}
	return f
}

func (f *fleet) observe(e *history.Event, note appnote.Note) {
	switch n := note.(type) {
	case appnote.Started:
		f.observeStart(f.instance(n.Instance))
	case appnote.Exited:
		f.observeExit(f.instance(n.Instance))
	case appnote.TrialBegan:
		f.tried = true
	case appnote.Struck, appnote.Recovered:
		f.exits = 0
	case appnote.Handled:
		f.observeHandling(n)
	case appnote.Logged:
		in, by := f.inputs.Unfinished(n.Input), f.instance(n.Instance)
		if in != nil && by != nil && in.SentAt > by.startedAt {
			by.working = true
		}
	case appnote.Effect:
		if in := f.inputs.Get(n.Input); in != nil && in.Effects == 1 {
			f.credit(in)
		}
	}
	if e.Ev == history.Fault && e.Edge == history.EdgeEffective {
		f.observeFault(e)
	}
}

func (f *fleet) observeFault(e *history.Event) {
	role, _ := faults.RoleOf(e.Target)
	spec, _ := faults.Find(faults.Kind(e.What))
	f.disturbed = f.disturbed || role == faults.Broker || f.isStore(e.Target) || spec.Class == faults.OfNetwork
}

// observeStart records the start of an instance. in is nil for a store.
func (f *fleet) observeStart(in *instance) {
	if in != nil {
		in.startedAt = f.world.Now()
		in.working = false
		in.worn = false
	}
}

// observeExit records an exit that no fault has caused. in is nil for a store.
func (f *fleet) observeExit(in *instance) {
	f.exits++
	f.allExits++
	if in != nil && in.worn {
		f.wornExits++
	}
}

func (f *fleet) observeHandling(n appnote.Handled) {
	for _, s := range f.spares {
		s.handled = s.handled || s.name == n.Instance
	}
	in, by := f.inputs.Get(n.Input), f.instance(n.Instance)
	if in == nil || by == nil {
		return
	}
	by.handled = max(by.handled, in.Number)
	if f.tried { // after a fault, a redelivery gives an input several handlers too
		return
	}
	for _, other := range f.handlers(in) {
		f.together[pair{by.service, other.service}] = true
		f.together[pair{other.service, by.service}] = true
	}
}

// credit records what the first effect of an input shows about the instances.
func (f *fleet) credit(in *inputs.Input) {
	if f.inputs.Done == 1 {
		f.startup = in.EffectAt
		for _, each := range f.instances {
			f.startup = min(f.startup, in.EffectAt-each.startedAt)
		}
	}
	for _, each := range f.instances {
		// An effect does not name its instance, so one of several is taken to need as long as at first.
		if !each.working {
			each.working = in.EffectAt >= each.startedAt+f.startup || len(f.instances) == 1 && in.SentAt > each.startedAt
		}
	}
	hasHandled := func(other *instance) bool { return slices.Contains(in.Handlers, other.name) }
	for _, by := range f.handlers(in) {
		if !slices.ContainsFunc(f.rivals(by), hasHandled) {
			by.proven = max(by.proven, in.Number)
		}
	}
}

// handlers returns the instances that have handled an input.
func (f *fleet) handlers(in *inputs.Input) []*instance {
	return slices.DeleteFunc(slices.Clone(f.instances), func(by *instance) bool { return !slices.Contains(in.Handlers, by.name) })
}

// countHandlers returns the number of a service's instances that have handled an input.
func (f *fleet) countHandlers(in *inputs.Input, service string) int {
	return len(slices.DeleteFunc(f.handlers(in), func(by *instance) bool { return by.service != service }))
}

// hasStarted reports whether all instances are ready and, if there are several, have handled an input.
func (f *fleet) hasStarted() bool {
	allHandled := !slices.ContainsFunc(f.instances, func(in *instance) bool { return in.handled == 0 })
	return f.world.Ready(faults.Application) && (allHandled || len(f.instances) == 1)
}

// instance returns the instance with a name, or nil. A store is no instance.
func (f *fleet) instance(name string) *instance {
	if i := slices.IndexFunc(f.instances, func(in *instance) bool { return in.name == name }); i >= 0 {
		return f.instances[i]
	}
	return nil
}

func (f *fleet) isStore(name string) bool {
	return slices.ContainsFunc(f.stores, func(in *instance) bool { return in.name == name })
}

// of returns the instances that run one program.
func (f *fleet) of(service string) []*instance {
	return slices.DeleteFunc(slices.Clone(f.instances), func(in *instance) bool { return in.service != service })
}

// rivals returns the instances that can do an instance's work in its place: its siblings, and those
// of other programs that have handled inputs, but never the same one as it.
func (f *fleet) rivals(of *instance) []*instance {
	return slices.DeleteFunc(slices.Clone(f.instances), func(in *instance) bool {
		a, b := in.service, of.service
		competes := a == b || f.together[pair{a, a}] && f.together[pair{b, b}] && !f.together[pair{a, b}]
		return in == of || !competes
	})
}

func namesOf(list []*instance) (names []string) {
	for _, in := range list {
		names = append(names, in.name)
	}
	return names
}

// services returns the names of the programs that handle inputs.
func (f *fleet) services() (names []string) {
	for _, in := range f.instances {
		names = append(names, in.service)
	}
	return slices.Compact(names)
}

// workers returns the instances that are not needed to accept an input. The program that answers an
// HTTP request makes the first step.
func (f *fleet) workers() []*instance {
	if a := f.plan.Application; !a.OwnInputs() || a.Send.HTTP == nil {
		return f.instances
	}
	return slices.DeleteFunc(slices.Clone(f.instances), func(in *instance) bool { return len(f.steps) == 0 || in.service == f.steps[0].service })
}

// patience returns how long the application may take to work again.
func (f *fleet) patience() int64 { return f.plan.RecoverWithin() + 2*f.startup }

func (f *fleet) restart(list ...*instance) task {
	return decide(func() task {
		stopped := f.inject(faults.Stop, "", namesOf(list)...)
		return inOrder(stopped.begun, stopped.heal)
	})
}

// untilAsleep returns the task that waits until the clock has skipped, which shows that the processes
// that were just started have nothing more to do. After a wait in vain, as on a busy machine, the next is short.
func (f *fleet) untilAsleep() task {
	const step, enough = 40 * millisecond, 10 * millisecond
	skipped := func() int64 { return f.world.Now() - f.world.RealNow() }
	return decide(func() task {
		before, limit := skipped(), second+f.startup
		if f.sleepless {
			limit = second
		}
		return f.within(limit, repeat(func(int) task {
			f.sleepless = f.world.Skips() && skipped() <= before+enough
			if !f.sleepless {
				return nil
			}
			return f.sleep(step)
		}))
	})
}
