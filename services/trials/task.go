package trials

import (
	"slices"

	"pestle/faults"
)

// A task is work that takes time. It is called after each event until it reports that it is
// done. Tasks let a procedure read from top to bottom, without a goroutine.
type task func() (done bool)

// inOrder returns the task that runs the given ones one after another.
func inOrder(tasks ...task) task {
	return func() bool {
		for len(tasks) > 0 && tasks[0]() {
			tasks = tasks[1:]
		}
		return len(tasks) == 0
	}
}

// do returns the task that calls f once.
func do(f func()) task {
	return func() bool { f(); return true }
}

// decide returns a task that is chosen when its turn comes. choose may return nil.
func decide(choose func() task) task {
	var chosen task
	return inOrder(do(func() { chosen = choose() }), func() bool { return chosen == nil || chosen() })
}

// repeat runs the tasks that next returns for the rounds 0, 1 and so on, until it returns nil.
func repeat(next func(round int) task) task {
	var current task
	round := 0
	return func() bool {
		for current == nil || current() {
			if current = next(round); current == nil {
				return true
			}
			round++
		}
		return false
	}
}

// within returns the task that runs t for at most the given time.
func (b *bench) within(limit int64, t task) task {
	return decide(func() task {
		end := b.world.Now() + limit
		return func() bool { return t() || b.world.Reached(end) }
	})
}

func (b *bench) sleep(length int64) task { return b.within(length, func() bool { return false }) }

// fault is one kind of fault on several processes at once. Its methods are tasks.
type fault struct {
	world World
	refs  []int
	took  bool // it has been in force on some process
}

func (b *bench) inject(kind faults.Kind, trial string, targets ...string) *fault {
	f := &fault{world: b.world}
	for _, target := range targets {
		f.refs = append(f.refs, b.world.Inject(kind, target, trial))
	}
	return f
}

func (f *fault) anyIs(s FaultState) bool {
	return slices.ContainsFunc(f.refs, func(ref int) bool { return f.world.State(ref) == s })
}

func (f *fault) begun() bool {
	f.took = f.took || f.anyIs(InForce)
	return !f.anyIs(Requested)
}

func (f *fault) heal() bool {
	for _, ref := range f.refs {
		f.world.Heal(ref)
	}
	return f.begun() && !f.anyIs(InForce)
}
