package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"pestle/campaign"
	"pestle/campaign/internal/binaryhash"
	"pestle/campaign/internal/overview"
	"pestle/campaign/result"
	"pestle/campaign/selftest/bugs"
	"pestle/campaign/stored"
	"pestle/internal/platform"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/scenarios"
)

// MaxSeeds is the maximum number of seeds per scenario in a campaign. The limit exists
// because all records are held in memory.
const MaxSeeds = 1_000_000

// Options configure a campaign.
type Options struct {
	Scenarios    []Source                           // scenarios to run; names must be unique
	Settings     []string                           // scenario overrides, each as path=value
	Subject      string                             // the user's label for what is tested; may be ""
	From, Seeds  uint64                             // first seed and number of seeds, for each scenario
	Shard        *result.Shard                      // the shard that these seeds form; nil if not sharded
	Parts        *Parts                             // if Merged is set, the campaigns that were copied into Dir
	Parallel     int                                // number of workers, at least 1
	Adapt        bool                               // use more workers than Parallel if the runs are isolated real processes, and their cost allows it
	Budget       time.Duration                      // time limit, after which unfinished runs are cut off; 0 means none
	UntilFinding bool                               // stop at the first failing run
	Merged       bool                               // run no seeds; only summarize the records that Merge copied into Dir
	Shrink       time.Duration                      // CPU time for minimizing each distinct failure; 0 disables it
	Dir          string                             // campaign directory
	Worker       []string                           // binary and arguments of a process that calls Work
	Command      string                             // command that resumes the campaign, shown in the reports
	Reproduce    func(s Source, seed uint64) string // returns the command that reproduces a run

	Status   func(string)       // announces a slow step, such as the pull of an image, or gives a note; may be nil
	Starting func(Outlook)      // called before the first run; may be nil
	Learned  func(SweepOutlook) // called before the trials, for each sweep that has some; may be nil
	Progress func(Progress)     // called after each run and every second; may be nil
	// Failed, if not nil, is called once per distinct failure (property and cause), with
	// its first violation and the command that reproduces the run.
	Failed func(v result.Violation, how string)

	within time.Duration // timeout per run, for tests; 0 derives it from the plan's phases
}

// Progress is a snapshot of a running campaign's progress.
type Progress struct {
	Done, Total  int64         // finished and planned runs, including those before a resume
	Now          int64         // runs finished since the campaign was started or resumed
	Elapsed      time.Duration // time since the campaign was started or resumed
	Running      int           // runs in progress if the campaign adapts their number, or else 0
	Failed       int64
	Inconclusive int64         // finished runs with too little evidence
	Overloaded   int64         // those of them that a busy machine spoiled
	Errors       int64         // finished runs with a harness error
	Fingerprints int           // distinct failures (property and cause) seen so far
	Findings     int           // findings of the failed runs so far, without the secondary ones
	PerRun       time.Duration // average time between two finished runs; 0 until a run has finished
	Left         time.Duration // expected time until the last run or the budget ends; 0 if unknown
	Doing        string        // current post-processing step, such as shrinking; "" while seeds are running
	Detail       string        // progress of the step in Doing
	Runs         string        // a line for each run of real processes that is in progress, with what it is doing
}

// ErrScenarios means that the requested scenarios are invalid, or that this build of Pestle
// cannot run them.
var ErrScenarios = errors.New("these scenarios cannot be run")

// Run runs or resumes a campaign, and writes campaign.json and report.html. The error is
// ErrScenarios or stored.ErrInUse if the campaign could not start. Any other error, such as a system
// that is not installed, is also recorded in these files, so that the gate can report it.
// Cancelling ctx is not an error; it marks the campaign as
// interrupted.
func Run(ctx context.Context, o Options) (c result.Campaign, err error) {
	if err := pullImages(ctx, &o); err != nil {
		return c, err
	}
	f, err := newFleet(o)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, f.results.close()) }()
	defer f.withdrawStatus()
	ctx, removeImage := f.shareImage(ctx)
	defer func() { err = errors.Join(err, removeImage()) }()
	err = f.runSeeds(ctx)
	f.elapsed = time.Since(f.began)
	if err == nil && (f.ended != result.EndedInterrupted || f.Merged && ctx.Err() == nil) {
		err = f.reproduceFindings(ctx)
	}
	if err != nil {
		f.ended, f.stopError = result.EndedError, err.Error()
	}
	c = f.summarize()
	if failed := result.Write(f.Dir, c); failed != nil {
		return c, errors.Join(err, failed)
	}
	return c, errors.Join(err, overview.Write(f.Dir, c))
}

// fleet holds the state of a running campaign.
type fleet struct {
	Options
	setup   setup
	asked   []result.Asked
	bounds  []time.Duration // timeout of one run, indexed by scenario
	results *resultsFile
	sweeps  map[int]*sweep // the scenarios with "faults: files", by index

	capacity *capacity  // nil if the number of concurrent runs is fixed
	taking   sync.Mutex // makes workers request their seats in the order of the jobs

	// recordsOnly means that no run can be repeated. It is set when merging campaigns
	// without the binary or the scenario files that produced them.
	recordsOnly bool

	stored.Ledger
	reused   int64               // results of earlier commands that are kept
	repeats  map[stored.Run]bool // runs whose earlier result this command has yet to replace
	began    time.Time
	elapsed  time.Duration // time spent running seeds
	progress Progress
	shown    map[[3]string]bool       // failures seen so far, each as property, cause and known bug
	smallest map[string]*result.Story // minimal reproductions, by keyOf their finding
	ended    result.Ended

	stopError string // the harness error that stopped the campaign
	pace      pace
	activity  activity
	published stored.Status
	undecided map[stored.Run]undecidedRun // the runs that have neither passed nor failed
	regroupAt int64                       // number of failed runs at which Progress.Findings is computed again

	warnedOfMachine bool // the user knows that the machine is too small or too busy
}

func newFleet(o Options) (*fleet, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("resolve %s: %w", o.Dir, err)
	}
	f := &fleet{
		Options: o, began: time.Now(),
		shown: map[[3]string]bool{}, smallest: map[string]*result.Story{},
		setup: setup{Scenarios: o.Scenarios, Settings: o.Settings, Subject: o.Subject, Dir: dir},
	}
	id, err := o.identity()
	if err != nil {
		return nil, err
	}
	if o.Parts != nil && id.Differs(o.Parts.id) != "" {
		id, f.asked, f.recordsOnly = o.Parts.id, stored.AskedOf(o.Parts.List[0].Campaign), true
	} else if err := f.addScenarios(); err != nil {
		return nil, err
	}
	if o.Parts != nil { // the machine that merges need not have the subject
		id = o.Parts.id
	}
	var had []result.Record
	if f.results, had, err = openResults(f.Dir, id); err != nil {
		return nil, err
	}
	for i, s := range f.results.id.With(had).Scenarios {
		f.asked[i].Subject = s.Subject
	}
	for _, r := range had {
		f.addRecord(r)
	}
	f.countRuns()
	if !o.Merged {
		err := errors.Join(f.checkTrialNumbers(), f.checkUsedFiles())
		if err == nil {
			err = f.accountForKilled(had)
		}
		if err != nil {
			return nil, errors.Join(err, f.results.close())
		}
	}
	f.reused = f.FinalRuns()
	return f, nil
}

// identity returns the build, scenarios and overrides that identify the campaign described
// by o.
func (o Options) identity() (stored.Identity, error) {
	id := stored.Identity{Schema: stored.RecordSchema, Pestle: campaign.Version(), Settings: append([]string{}, scenarios.SealSettings(o.Settings)...), Shard: o.Shard, Machine: Machine()}
	for _, s := range o.Scenarios {
		id.Scenarios = append(id.Scenarios, stored.Scenario{Name: s.Name, World: s.World, Text: s.hash(), File: s.File, Release: s.releaseFlag(o.Settings), Subject: s.subject(o.Settings, o.Subject, nil)})
	}
	sum, err := binaryhash.Of(o.Worker[0])
	if err != nil {
		return id, fmt.Errorf("read the pestle binary: %w", err)
	}
	id.Binary = sum
	return id, nil
}

// Check validates the scenarios, overrides and first seed in o, and returns ErrScenarios if
// Run would. It runs and writes nothing.
func Check(o Options) error { return (&fleet{Options: o}).addScenarios() }

// Describe validates the options like Check, and returns the target and the required
// properties of each scenario.
func Describe(o Options) ([]result.Asked, error) {
	f := &fleet{Options: o}
	err := f.addScenarios()
	return f.asked, err
}

func (f *fleet) addScenarios() error {
	names := map[string]bool{}
	f.sweeps = map[int]*sweep{}
	for _, s := range f.Scenarios {
		if names[s.Name] {
			return fmt.Errorf("%w: two scenarios are named %s; rename one of them", ErrScenarios, s.Name)
		}
		names[s.Name] = true
		if err := f.addScenario(s); err != nil {
			return fmt.Errorf("%w: %w", ErrScenarios, err)
		}
	}
	return nil
}

// addScenario validates a scenario by generating the plan for its first seed. It records
// what all seeds share: the system under test, the required properties and the timeout.
func (f *fleet) addScenario(s Source) error {
	scenario, err := s.parse(f.Settings)
	if err != nil {
		return err
	}
	plan, err := scenarios.Expand(scenario, f.From)
	if err != nil {
		return err
	}
	if err := plan.RunsIn(s.World); err != nil {
		return fmt.Errorf("%s: %w", s.File, err)
	}
	if err := platform.RequireWorld(s.World); err != nil {
		return fmt.Errorf("%s: %w", s.File, err)
	}
	if err := bugs.Check(plan.Target.Plant); err != nil {
		return fmt.Errorf("%s: %w", s.File, err)
	}
	required, longest, err := demandsOf(scenario, f.From)
	if err != nil {
		return err
	}
	if plan.Files != nil {
		f.sweeps[len(f.asked)] = newSweep(s.samplePlans(f.Settings))
	}
	f.asked = append(f.asked, result.Asked{Name: s.Name, File: s.File, World: s.World, Target: plan.Target.Kind, Required: required})
	within := f.within
	if within == 0 {
		within = longest
		if worlds.Has(s.World, worlds.Emulated) {
			within += time.Hour // a guest's speed depends on the host's load, and package vm detects one that hangs
		}
	}
	f.bounds = append(f.bounds, within)
	return nil
}

// demandsOf returns the properties that any part of a scenario requires, or nil for all, and the longest
// timeout of a part.
func demandsOf(s scenarios.Scenario, from uint64) (required []string, timeout time.Duration, err error) {
	for i := range uint64(s.SeedsPerRound()) {
		plan, err := scenarios.Expand(s, from+i)
		if err != nil {
			return nil, 0, err
		}
		timeout = max(timeout, runTimeout(plan))
		if len(plan.Properties) == 0 {
			required = nil
		} else if i == 0 || required != nil {
			required = append(required, plan.Properties...)
		}
	}
	slices.Sort(required)
	return slices.Compact(required), timeout, nil
}

// runTimeout returns how long a worker may be silent during one run: the maximum length of the
// plan's phases, plus a margin. Simulated runs are far faster, even when repeated.
func runTimeout(p scenarios.Plan) time.Duration {
	const beside = 2 * time.Minute // for startup, faults that heal late and graceful shutdown
	return time.Duration(p.Phases.WarmUpWithin+p.ExpectedChaos()+p.Phases.DrainWithin) + beside
}

// runSeeds runs every seed that has no final result yet.
func (f *fleet) runSeeds(ctx context.Context) error {
	limited, cancel := ctx, context.CancelFunc(func() {})
	if f.Budget > 0 {
		limited, cancel = context.WithTimeoutCause(ctx, f.Budget, stopCause(result.CutByBudget))
	}
	defer cancel()
	if f.UntilFinding && f.progress.Failed > 0 {
		f.ended = result.EndedFinding
		return nil
	}
	if f.Merged {
		f.ended = result.EndedInterrupted
		if f.progress.Done == f.progress.Total {
			f.ended = result.EndedDone
		} else if f.Parts != nil && f.Parts.stopError() != "" {
			f.ended, f.stopError = result.EndedError, f.Parts.stopError()
		}
		return nil
	}
	if err := removeSummary(f.Dir); err != nil {
		return err
	}
	f.repeats = f.ProvisionalRuns()
	f.publishStatus()
	outlook, err := f.preflight()
	if err != nil {
		return err
	}
	if outlook.Duration > 0 { // some run has real processes
		note := describeCrowdedMachine(readLoad())
		if note != "" {
			outlook.Notes, f.warnedOfMachine = append(outlook.Notes, note), true
		}
	}
	f.pace.perRun = outlook.Duration / time.Duration(max(outlook.Runs, 1))
	f.pace.oneRun = f.pace.perRun
	if f.Starting != nil {
		f.Starting(outlook)
	}
	workers := f.Parallel
	if len(f.sweeps) > 0 {
		err = f.learn(limited)
	}
	if outlook.Adapts && len(f.sweeps) == len(f.Scenarios) { // a trial is over before its cost is measured
		f.Parallel = f.trialWorkers()
		workers = f.Parallel
	} else if outlook.Adapts {
		f.capacity = f.machineCapacity(ctx, outlook)
		workers = f.capacity.most
		defer f.capacity.update(func() { f.Parallel = max(1, f.capacity.peak) })
	}
	if found := f.UntilFinding && f.progress.Failed > 0; err == nil && !found {
		f.announceTrials(workers)
		err = f.runJobs(limited, workers, f.jobs(), f.takeResult)
	}
	switch {
	case err != nil:
		return err
	case f.progress.Done == f.progress.Total:
		f.ended = result.EndedDone
	case ctx.Err() != nil:
		f.ended = result.EndedInterrupted
	case limited.Err() != nil:
		f.ended = result.EndedBudget
	default:
		f.ended = result.EndedFinding
	}
	return nil
}

// takeResult records an attempt at a seed, and reports whether the campaign goes on.
func (f *fleet) takeResult(j job, r result.Record) (more bool, err error) {
	changed := f.confirmSubject(j.Scenario, &r)
	if changed != nil && r.Outcome != reports.Failed { // the change may have nothing to do with a failure
		r = result.Record{Scenario: r.Scenario, Seed: r.Seed, Outcome: reports.Inconclusive, CutOff: result.CutByError, Elapsed: r.Elapsed, Worked: r.Worked, Dir: r.Dir}
	}
	if err := errors.Join(changed, f.save(r)); err != nil {
		return false, err
	}
	if r.Counts() {
		f.progress.Now++
		f.pace.last, f.pace.oneRun = time.Since(f.began), time.Duration(r.Worked)
		f.pace.finished++
		f.pace.worked += time.Duration(r.Worked)
		f.pace.perRun = f.pace.last / time.Duration(f.progress.Now)
		f.progress.PerRun = f.pace.perRun
	}
	return !f.UntilFinding || r.Outcome != reports.Failed, nil
}

// save appends a record to the campaign's file and adds it to the totals.
func (f *fleet) save(r result.Record) error {
	r.At = time.Now().Unix()
	if err := f.results.add(r); err != nil {
		return err
	}
	f.addRecord(r)
	return nil
}

// removeSummary deletes campaign.json before more runs are added. If the campaign were then
// killed, the release gate would otherwise accept the stale summary and never see the new
// runs.
func removeSummary(dir string) error {
	if err := os.Remove(filepath.Join(dir, result.Name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove the campaign's earlier result: %w", err)
	}
	return nil
}

// jobs yields the runs that have no final result yet. It covers all scenarios for one seed before
// moving to the next seed.
func (f *fleet) jobs() iter.Seq[job] {
	final := make(map[stored.Run]bool, len(f.Records)) // a copy, because results arrive while the jobs are read
	for _, r := range f.Records {
		final[stored.RunOf(r)] = r.Final()
	}
	return func(give func(job) bool) {
		for n := range f.Seeds {
			for i, s := range f.Scenarios {
				isOpen := n < f.seedsOf(i) && !f.sweeps[i].learnsIn(n) && !final[stored.Run{Scenario: s.Name, Seed: f.From + n}]
				if isOpen && !give(f.newJob(i, f.From+n)) {
					return
				}
			}
		}
	}
}

func (f *fleet) newJob(scenario int, seed uint64) job {
	s := f.Scenarios[scenario]
	j := job{Scenario: scenario, Seed: seed, Command: f.Reproduce(s, seed)}
	if sweep := f.sweeps[scenario]; sweep != nil && seed-f.From < uint64(len(sweep.trials)) {
		j.Trial = &sweep.trials[seed-f.From]
		j.Command = result.TrialCommand(j.Trial, func(seed uint64) string { return f.Reproduce(s, seed) })
	}
	if !worlds.IsSimulated(s.World) {
		j.Keep = runDir(s.Name, seed)
	}
	return j
}

// runDir returns a run's directory, relative to the campaign's directory.
func runDir(scenario string, seed uint64) string {
	return filepath.Join("runs", fmt.Sprintf("%s-%d", scenario, seed))
}

// addRecord adds a record to the campaign's totals. It ignores duplicates and seeds outside
// the requested range.
func (f *fleet) addRecord(r result.Record) {
	if r.Seed < f.From || r.Seed-f.From >= f.Seeds || !f.Enter(r) {
		return
	}
	f.progress.Done = int64(len(f.Records))
	delete(f.repeats, stored.RunOf(r))
	f.countUndecided(r)
	if r.Outcome != reports.Failed {
		return
	}
	f.progress.Failed++
	for _, v := range r.Violations {
		fingerprint := [3]string{v.Property, v.Cause, v.Bug}
		if f.shown[fingerprint] {
			continue
		}
		f.shown[fingerprint] = true
		f.progress.Fingerprints++
		f.regroupAt = 0
		if f.Failed != nil {
			f.Failed(v, r.Command(func(seed uint64) string { return f.reproduce(f.scenarioIndex(r.Scenario), seed) }))
		}
	}
}

// scenarioIndex returns the index of the named scenario, or -1.
func (f *fleet) scenarioIndex(name string) int {
	return slices.IndexFunc(f.Scenarios, func(s Source) bool { return s.Name == name })
}

func (f *fleet) reproduce(scenario int, seed uint64) string {
	command := f.Reproduce(f.Scenarios[scenario], seed)
	if f.results == nil {
		return command
	}
	return command + f.results.id.Scenarios[scenario].Release
}

func (f *fleet) show(doing, detail string) {
	f.progress.Elapsed, f.progress.Doing, f.progress.Detail = time.Since(f.began), doing, detail
	p := &f.progress
	done := p.Done - int64(len(f.repeats))
	p.Running, p.Left = f.capacity.active(), f.pace.left(p.Total-done, p.Elapsed)
	if p.Running > 1 {
		p.Left = min(p.Left, f.pace.oneRun*time.Duration(p.Total-done)/time.Duration(p.Running))
	}
	now, active := time.Now(), f.activity.list()
	f.warnOfSmallMachine(active)
	p.Runs = describeRuns(active, len(f.Scenarios) > 1, now)
	if len(f.sweeps) == 0 && !slices.ContainsFunc(f.Scenarios, func(s Source) bool { return worlds.IsSimulated(s.World) }) {
		p.Left = cmp.Or(f.pace.timeLeft(active, p.Total-done, now), p.Left)
	}
	if f.Budget > 0 {
		p.Left = min(p.Left, max(0, f.Budget-p.Elapsed))
	}
	f.publishStatus()
	if f.Progress == nil {
		return
	}
	if p.Failed >= f.regroupAt { // grouping reads every record, so a large campaign does it less often
		independent := slices.DeleteFunc(result.File(f.Records), func(x result.Filed) bool { return x.IsSecondary })
		p.Findings, f.regroupAt = len(independent), p.Failed+1+p.Failed/50
	}
	shown := *p
	shown.Done = done
	f.Progress(shown)
}

func (f *fleet) summarize() result.Campaign {
	c := result.Summarize(result.About{
		Command: f.Command, Started: f.began.UTC().Format(time.RFC3339), Ended: f.ended, Error: f.stopError,
		From: f.From, Seeds: f.Seeds, Settings: scenarios.SealSettings(f.Settings), Scenarios: f.asked, Reproduce: f.reproduce,
		Throughput:  result.Throughput{Workers: f.Parallel, Runs: f.progress.Now, Elapsed: int64(f.elapsed)},
		Environment: campaign.Environment(),
	}, f.Records)
	c.Shard = f.Shard
	c.Attempts = f.Attempts
	if f.Parts != nil {
		f.Parts.describe(&c)
	} else if !f.Merged {
		c.Reused = f.reused
	}
	for i := range c.Findings {
		c.Findings[i].Story = f.smallest[keyOf(c.Findings[i])]
	}
	return c
}
