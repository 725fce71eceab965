package shrink

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"pestle/campaign"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
)

// This file looks in the simulator for a failure of real processes, which would repeat exactly there.

// NotSimulatedError means that the simulator does not show the failure of a run with real
// processes. It matches ErrNoFailure.
type NotSimulatedError struct{ reports.Simulation }

func (e NotSimulatedError) Error() string { return e.Sentence }

// Is reports whether target is ErrNoFailure.
func (e NotSimulatedError) Is(target error) bool { return target == ErrNoFailure }

// LeadsToSimulator reports whether the simulator is asked about a failure of a plan in a world: the
// run does not repeat exactly, and it tests a broker of Pestle's that Pestle has started itself.
func LeadsToSimulator(plan scenarios.Plan, world string) bool {
	if plan.Files != nil {
		return false
	}
	ownBroker := scenarios.Own(plan.Target) && plan.Compose == nil && len(plan.Target.Running) == 0
	return ownBroker && !plan.Demands().HasService && !worlds.Repeats(world)
}

// sighting is the outcome of looking for a failure under several scheduler seeds.
type sighting struct {
	runs    int
	same    bool        // a run showed the wanted failure
	failure Fingerprint // the wanted failure, or else the first other one; zero if no run failed
	noise   uint64      // the scheduler seed of that failure

	pastInvariants bool // the run with that failure also broke an invariant
}

// lookFor runs a plan with one scheduler seed after another until it shows the wanted failure. It
// makes one run at least, and gives up once outOfTime reports true.
func lookFor(ctx context.Context, oracle Oracle, plan scenarios.Plan, want Fingerprint, outOfTime func() bool) (sighting, error) {
	var seen sighting
	var broken error
	plan.Simulation.PastInvariants = true // real processes went on too
	for noise := range uint64(Simulated().Runs) {
		if noise > 0 && outOfTime() {
			break
		}
		trial, err := oracle(ctx, plan, noise)
		if ctx.Err() != nil {
			return seen, ctx.Err()
		}
		if err != nil {
			broken = err
			continue
		}
		seen.runs++
		shown := Symptoms(trial.Verdict)
		brokeInvariant := trial.BreaksInvariant()
		if _, same := findSymptom(trial.Verdict, want); same {
			return sighting{runs: seen.runs, same: true, failure: want, noise: noise, pastInvariants: brokeInvariant}, nil
		}
		if len(shown) > 0 && seen.failure == (Fingerprint{}) {
			seen = sighting{runs: seen.runs, failure: shown[0].Fingerprint, noise: noise, pastInvariants: brokeInvariant}
		}
	}
	if seen.runs == 0 {
		return seen, broken
	}
	return seen, nil
}

// describe returns the report of a sighting.
func (s sighting) describe() reports.Simulation {
	found := reports.Simulation{Runs: s.runs, Noise: s.noise}
	missed := "The simulator does not show this failure in " + format.Counted(int64(s.runs), "run") + " of the same plan. "
	switch {
	case s.same:
		found.Result = reports.SimulationSame
		found.Sentence = "The simulator shows the same failure, and repeats it exactly."
	case s.failure != Fingerprint{}:
		found.Result = reports.SimulationOther
		found.Sentence = missed + "It shows another one: " + s.failure.String() + "."
	default:
		found.Result = reports.SimulationPasses
		found.Sentence = missed + "The cause is rare, or is not simulated."
	}
	return found
}

func unsupported(why error) reports.Simulation {
	return reports.Simulation{Result: reports.SimulationUnsupported, Sentence: fmt.Sprintf("The simulator cannot run this plan: %v.", why)}
}

// shrinkInSimulator looks for the failure of a run with real processes in the simulator, and shrinks
// it there. Whatever the simulator shows is added to that run's report.
func (o RunOptions) shrinkInSimulator(ctx context.Context, run failedRun) (Shrunk, error) {
	if err := run.plan.RunsIn(worlds.Sim); err != nil {
		return Shrunk{}, o.reportNotSimulated(unsupported(err))
	}
	want := run.failure(o.Want)
	began := cpuTime()
	outOfTime := func() bool { return o.CPU > 0 && cpuTime()-began >= o.CPU/2 } // the rest is for shrinking
	seen, err := lookFor(ctx, Simulate, run.plan, want, outOfTime)
	if err != nil && ctx.Err() != nil {
		return Shrunk{}, o.interrupted()
	}
	if err != nil {
		return Shrunk{}, o.reportNotSimulated(unsupported(err))
	}
	found := seen.describe()
	anyFailureWillDo := o.World != "" && o.Want == (Fingerprint{})
	shrinksOther := anyFailureWillDo && found.Result == reports.SimulationOther
	if !seen.same && !shrinksOther {
		return Shrunk{}, o.reportNotSimulated(found)
	}
	if err := saveSimulation(o.Run, found); err != nil {
		return Shrunk{}, err
	}
	run.plan.Simulation.PastInvariants = seen.pastInvariants
	search := Options{
		Plan: run.plan, Noise: seen.noise, World: worlds.Sim, Want: seen.failure, Accept: cmp.Or(o.Accept, Simulated()),
		Progress: o.Progress, Oracle: Simulate, alsoIn: run.recorded.World,
	}
	if o.CPU > 0 {
		search.CPU = max(time.Nanosecond, o.CPU-(cpuTime()-began))
	}
	o.Want = want
	run.simulation = &found
	return o.searchAndWrite(ctx, run, search)
}

// reportNotSimulated adds to the failed run's report that the simulator does not show its failure,
// and returns that as an error.
func (o RunOptions) reportNotSimulated(found reports.Simulation) error {
	if err := saveSimulation(o.Run, found); err != nil {
		return err
	}
	saved, err := campaign.OpenSaved(o.Run)
	if err != nil {
		return err
	}
	if err := saved.WriteHTML(o.Run); err != nil {
		return err
	}
	return NotSimulatedError{found}
}

// saveSimulation records in a run's directory what the simulator showed of its failure.
func saveSimulation(dir string, found reports.Simulation) error {
	data, err := document.Encode(found, "  ")
	if err != nil {
		return err
	}
	if err := page.Replace(filepath.Join(dir, rundir.SimulationName), data); err != nil {
		return fmt.Errorf("record the simulator's result: %w", err)
	}
	return nil
}
