package trials

import (
	"pestle/faults"
	"pestle/history"
	"pestle/services"
	"pestle/services/internal/inputs"
)

// This file is the test of a service as the state machine of a run sees it.

// Run is the state machine of the run. It adds to a World what the test needs outside its trials.
type Run interface {
	World

	// Phase returns the run's phase, such as history.PhaseBoot.
	Phase() string
	// WarmedUp reports whether the chaos phase has begun.
	WarmedUp() bool
	// Settled reports whether all started processes of a role are ready.
	Settled(role faults.Role) bool
	// Start starts an instance for the first time. The run restarts it whenever it exits.
	Start(process string)
	// Retire stops an instance for good.
	Retire(process string)
	// Disturbed reports whether a fault or a procedure is in progress.
	Disturbed() bool
	// InjectListed injects one of the plan's faults. wasted says that its target is still starting.
	InjectListed(f faults.Fault, wasted bool)
	// AwaitEffects says that the service has been sent its last input. The run responds with Test.EffectsSettled.
	AwaitEffects()
	// ExtendStage restarts the timeout of the current stage.
	ExtendStage()
	// Wake has Advance called at once.
	Wake()
	// Fail ends the run with a harness error.
	Fail(why string)
}

// Inputs is the one record of a service's inputs and their effects.
type Inputs = inputs.Record

// Test supervises the service of one run, and runs its trials. A service says nothing about itself, so its
// effects show that it works. In a run without a service, the Test asks nothing of the run.
type Test struct {
	plan        services.Plan
	run         Run
	instances   []faults.Process
	startsAfter map[string][]string
	started     map[string]bool // the instances that have had their first start
	inputs      *inputs.Record
	runner      *runner // nil unless the service is the user's

	acks       int64 // number of inputs that were accepted
	effects    int64 // number of effects seen, apart from those of an input that still lacked another
	earlyExits int   // number of exits before the first effect
	wait       effectWait

	delayed  []faults.Fault // listed faults that are due, and wait for the service
	prepared bool           // the runner has been asked about the first of them
}

// NewTest returns the Test of a plan. startsAfter lists, by process, the processes that must be ready before
// its first start. If it is nil, the service's programs start one after another.
func NewTest(plan services.Plan, startsAfter map[string][]string, run Run) *Test {
	var names []string
	for _, e := range plan.Effects() {
		names = append(names, e.Name)
	}
	t := &Test{plan: plan, run: run, instances: plan.Instances(), startsAfter: startsAfter, started: map[string]bool{}, inputs: inputs.New(names...)}
	if plan.Demands().IsUsers {
		t.runner = newRunner(plan, t.inputs, run)
	}
	return t
}

// State is what the run must know of the test to go on.
type State struct {
	Effects           int64 // number of effects so far
	AwaitsFirstEffect bool  // the run has a service that has done no work yet
	Busy              bool  // the test is in the middle of a trial or a check
	Disturbs          bool  // it may inject a fault at any moment
	HoldsPlan         bool  // a listed fault waits for the service, so the plan's clock stands still
	DefersRestarts    bool  // an instance that has exited stays down for now
}

// State returns the current state.
func (t *Test) State() State {
	return State{
		Effects: t.effects, AwaitsFirstEffect: t.awaitsFirstEffect(), HoldsPlan: len(t.delayed) > 0,
		Busy: t.runner.Busy(), Disturbs: t.runner.Disturbs(), DefersRestarts: t.runner.DefersRestarts(),
	}
}

// Progress describes the trial in progress, or returns "". It also returns the number of trials that are
// expected to follow, and the long wait if there is one.
func (t *Test) Progress() (trial string, left int, wait Wait) {
	return t.runner.Current(), t.runner.Left(), t.runner.Wait()
}

// Inputs returns the record of the inputs, which Observe keeps up to date.
func (t *Test) Inputs() *Inputs { return t.inputs }

// Observe takes in a line of the history.
func (t *Test) Observe(e *history.Event) {
	t.inputs.Observe(t.run.Now(), e)
	if t.runner != nil {
		t.runner.Observe(e)
	}
	if t.runner.Busy() && e.What != history.NoteTick {
		t.run.Wake()
	}
	if e.Ev == history.Ack {
		t.acks++
	}
	if e.Ev == history.Note && e.What == history.NoteEffect {
		t.countEffect(e.ID)
	}
}

// Offer reports whether the test takes over a listed fault that is due. It lets one on the service wait until
// it would test something. A fault that the plan ties to another one keeps its time.
func (t *Test) Offer(f faults.Fault) (taken bool) {
	role, _ := faults.RoleOf(f.Target)
	isTied := f.Overlap || f.Anchor.After != nil && f.Anchor.After.Fault != 0
	switch {
	case t.runner == nil || role != faults.Application:
		return false
	case isTied:
		t.injectListed(f)
	default:
		t.delayed = append(t.delayed, f)
	}
	return true
}

func (t *Test) injectListed(f faults.Fault) {
	spec, _ := faults.Find(f.Kind)
	t.run.InjectListed(f, spec.Class == faults.OfProcess && t.runner.Starting(f.Target))
}

// Advance continues the trials, and injects the listed faults whose wait is over.
func (t *Test) Advance() {
	for t.runner.Advance(); len(t.delayed) > 0 && !t.runner.Busy(); t.runner.Advance() {
		t.prepared = !t.prepared
		if t.prepared {
			t.runner.Prepare(t.delayed[0], t.run.Disturbed())
			continue
		}
		t.injectListed(t.delayed[0])
		t.delayed = t.delayed[1:]
		t.run.Wake()
	}
}
