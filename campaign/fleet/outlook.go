package fleet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"pestle/campaign"
	"pestle/campaign/stored"
	"pestle/compose"
	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/scenarios"
)

// Outlook is what a campaign knows before its first run.
type Outlook struct {
	Runs  int64    // runs that have no final result yet
	Notes []string // what this machine will leave out of the plans, or cannot foresee, one sentence each
	// Duration is the expected time of these runs, whatever the budget. It is 0 if all
	// scenarios are simulated, because their speed depends only on the machine.
	Duration time.Duration
	// Adapts is true if the number of concurrent runs will follow their measured cost. Duration is
	// then the time for one run after another.
	Adapts bool

	hasProject        bool // a scenario runs a Compose project
	onlyOwnContainers bool // every scenario runs Pestle's broker in Docker
}

// sampledPlans is the number of seeds of each scenario whose plans are checked before the first
// run. Each seed draws its own faults, so one plan would not do.
const sampledPlans = 20

// runOverhead is the typical time that a run of real processes takes besides its chaos phase,
// for starting, warming up, draining and stopping.
const runOverhead = 10 * time.Second

// containerOverhead is the typical further time for creating and removing the containers of a run.
const containerOverhead = 5 * time.Second

// emulatedSlowdown is about how many times longer a run takes in an emulated machine.
const emulatedSlowdown = 3

// sharedState names what two runs of a plan might share, or returns "" if Pestle isolates them.
func sharedState(plan scenarios.Plan) string {
	switch {
	case plan.Compose.Allows(scenarios.AllowNetwork):
		return "whatever the project reaches outside its copy"
	case plan.Compose != nil && compose.KeepsAddresses(context.Background(), plan):
		return "the fixed addresses of the project"
	case plan.Compose != nil:
		return ""
	case len(plan.Target.Running) > 0:
		return "the existing cluster"
	case plan.Demands().HasService:
		return "the application's store"
	case plan.Target.Description != nil:
		return "ports or files that the system file names"
	case slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.Command }):
		return "whatever the commands of faults change"
	}
	return ""
}

// preflight checks that this machine can run the seeds that have no result yet.
func (f *fleet) preflight() (Outlook, error) {
	o := Outlook{Runs: f.progress.Total - f.FinalRuns(), Notes: f.subjectNotes(), onlyOwnContainers: true}
	// A run that repeats exactly keeps one CPU busy, so there is nothing to measure.
	o.Adapts = f.Adapt && (o.Runs > 1 || len(f.sweeps) > 0) && !slices.ContainsFunc(f.Scenarios, func(s Source) bool { return worlds.Repeats(s.World) })
	for i, s := range f.Scenarios {
		if worlds.IsSimulated(s.World) {
			continue
		}
		scenario, err := s.parse(f.Settings)
		if err != nil {
			return o, err
		}
		var sample scenarios.Plan // the first plan, with the faults of all sampled ones
		var open, sampled, chaos int64
		for n := range f.seedsOf(i) {
			if f.IsFinal(stored.Run{Scenario: s.Name, Seed: f.From + n}) {
				continue
			}
			if open++; sampled == sampledPlans {
				continue
			}
			plan, err := scenarios.Expand(scenario, f.From+n)
			if err != nil {
				return o, err
			}
			if sampled++; sampled == 1 {
				sample = plan
			} else {
				// Faults that add brokers would add up to a larger cluster than any run has.
				sample.Faults = slices.Concat(sample.Faults, slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool { return f.Spares() > 0 }))
			}
			chaos += plan.ExpectedChaos()
		}
		if open == 0 {
			continue
		}
		notes, err := campaign.Preflight(sample, s.World)
		if err != nil {
			return o, err
		}
		if shared := sharedState(sample); o.Adapts && shared != "" {
			o.Adapts = false
			notes = append(notes, "runs could share "+shared+", so they run one at a time. If they do not, set --parallel.")
		}
		if note := s.permissionNote(sample); note != "" {
			notes = append(notes, note)
		}
		ownContainers := s.inContainers() && sample.Compose == nil && scenarios.Own(sample.Target)
		o.onlyOwnContainers = o.onlyOwnContainers && ownContainers
		o.hasProject = o.hasProject || sample.Compose != nil
		if sample.Demands().ChoosesFaults {
			notes = append(notes, "the length of a run depends on the application's steps, so it can be several times the expected duration.")
		}
		for _, note := range notes {
			o.Notes = append(o.Notes, fmt.Sprintf("in %s, %s", s.Name, note))
		}
		if sample.Files != nil { // the number of its runs is not known yet
			continue
		}
		oneRun := time.Duration(chaos/sampled) + runOverhead
		if s.inContainers() {
			oneRun += containerOverhead
		}
		if worlds.Has(s.World, worlds.Emulated) {
			oneRun *= emulatedSlowdown
		}
		o.Duration += oneRun * time.Duration((open+int64(f.Parallel)-1)/int64(f.Parallel))
	}
	return o, nil
}

// pace estimates the time that a campaign still needs.
type pace struct {
	perRun time.Duration // average time between two finished runs; 0 if unknown
	oneRun time.Duration // how long a run takes; used only if the campaign adapts
	last   time.Duration // when the latest run finished, since the start of the campaign

	finished int64         // number of runs that this command has finished
	worked   time.Duration // the sum of their lengths
}

// left returns the time that the open runs need, as of a time since the start of the campaign.
// It does not grow between two finished runs.
func (p pace) left(open int64, now time.Duration) time.Duration {
	return max(0, p.perRun*time.Duration(open)-min(now-p.last, p.perRun))
}
