package fleet

import (
	"context"
	"fmt"
	"hash/crc32"
	"runtime"
	"slices"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/filepoint"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// This file turns a scenario with "faults: files" into runs. The campaign's seeds then number the runs:
// first those without a fault, which learn the points, and then the trials. The list of trials follows
// from the records of the first runs, so a resumed campaign has the same one.

const (
	// trialsPerWorker is the number of trials after which a worker is replaced; see process.RunFileTrial.
	trialsPerWorker = 16
	// mostDraws limits the combinations of settings in a sweep.
	mostDraws = 6
)

// sweep is the state of one such scenario.
type sweep struct {
	draws  []scenarios.Plan    // the plans of the runs without a fault
	trials []reports.FileTrial // all runs, in the order of their seeds
}

// newSweep selects seeds that together draw every value of every setting.
func newSweep(samples []scenarios.Plan) *sweep {
	s := &sweep{}
	drawn := map[[2]string]bool{}
	for _, plan := range samples {
		known := len(drawn)
		for name, value := range plan.Target.Settings {
			drawn[[2]string{name, value}] = true
		}
		if len(s.draws) == 0 || len(drawn) > known && len(s.draws) < mostDraws {
			s.draws = append(s.draws, plan)
			s.trials = append(s.trials, reports.FileTrial{Seed: plan.Seed})
		}
	}
	return s
}

// learnsIn reports whether the run with an index has no fault. s may be nil.
func (s *sweep) learnsIn(index uint64) bool { return s != nil && index < uint64(len(s.draws)) }

// plan lists the trials at the points that each draw has passed, and returns all cells of their table.
// Shards may learn slightly different points, so a trial belongs to a shard by its name.
func (s *sweep) plan(learned [][]filepoint.Point, shard *result.Shard) *result.FileSweep {
	table := &result.FileSweep{}
	s.trials = s.trials[:len(s.draws)]
	for _, t := range filepoint.Plan(learned) {
		name, draw := t.Trial.String(), s.draws[t.Learned]
		ofAnotherShard := shard != nil && uint64(crc32.ChecksumIEEE([]byte(name)))%shard.Count != shard.Index-1
		if ofAnotherShard || t.Fault == filepoint.PowerLoss && !draw.SweepsPowerLosses() {
			continue
		}
		table.Add(result.FileCell{Path: t.Path, Operation: string(t.Op), Fault: string(t.Fault), Trials: 1})
		if slices.ContainsFunc(draw.Files.Skip, t.Extends) {
			table.Skipped++
		} else if t.Matches(draw.Files.Only) {
			s.trials = append(s.trials, reports.FileTrial{Name: name, Seed: draw.Seed})
		}
	}
	return table
}

// seedsOf returns the number of a scenario's runs that are known so far.
func (f *fleet) seedsOf(scenario int) uint64 {
	if table := f.asked[scenario].Files; table != nil {
		return uint64(table.Planned)
	}
	return f.Seeds
}

// countRuns plans the trials of the sweeps that have learned their points, and updates the number of runs.
func (f *fleet) countRuns() {
	f.progress.Total = 0
	for i := range f.asked {
		switch s := f.sweeps[i]; {
		case f.Parts != nil:
			f.asked[i].Files = f.Parts.sweepOf(i)
		case s != nil:
			f.asked[i].Files = s.plan(f.learnedPoints(i), f.Shard)
			f.asked[i].Files.Planned = int64(min(uint64(len(s.trials)), f.Seeds))
		}
		f.progress.Total += int64(f.seedsOf(i))
	}
}

// learnedPoints returns the points of each draw, or nil until all draws have a final result. A draw
// that fails without a fault has none, because its trials would all fail. Only a trial after the key
// rotation has that step, so a draw that got as far keeps the earlier points.
func (f *fleet) learnedPoints(scenario int) [][]filepoint.Point {
	learned := make([][]filepoint.Point, len(f.sweeps[scenario].draws))
	for i := range learned {
		at := stored.Run{Scenario: f.Scenarios[scenario].Name, Seed: f.From + uint64(i)}
		if !f.IsFinal(at) {
			return nil
		}
		r := f.record(at.Scenario, at.Seed)
		if r.FileTrial == nil {
			continue
		}
		for _, text := range r.FileTrial.Points {
			if point, err := filepoint.ParsePoint(text); err == nil {
				learned[i] = append(learned[i], point)
			}
		}
		if r.Outcome != reports.Passed {
			learned[i] = filepoint.BeforeRotation(learned[i])
		}
	}
	return learned
}

// checkTrialNumbers returns ErrInUse if a seed in the campaign's directory stands for another trial now.
func (f *fleet) checkTrialNumbers() error {
	for _, r := range f.Records {
		if r.FileTrial == nil {
			continue
		}
		planned := f.newJob(f.scenarioIndex(r.Scenario), r.Seed).Trial
		if planned == nil || planned.Name != r.FileTrial.Name {
			return fmt.Errorf("%s has a sweep that was merged or had another --shard, so it cannot be resumed here; resume each shard, or %w", f.Dir, stored.ErrInUse)
		}
	}
	return nil
}

// learn runs the sweeps' runs without a fault, one at a time.
func (f *fleet) learn(ctx context.Context) error {
	var jobs []job
	for i, source := range f.Scenarios {
		if f.sweeps[i] == nil {
			continue
		}
		for n := range min(uint64(len(f.sweeps[i].draws)), f.Seeds) {
			if !f.IsFinal(stored.Run{Scenario: source.Name, Seed: f.From + n}) {
				jobs = append(jobs, f.newJob(i, f.From+n))
			}
		}
	}
	defer f.countRuns()
	return f.runJobs(ctx, 1, slices.Values(jobs), f.takeResult)
}

// announceTrials reports how long the open trials and the whole sweeps take with some workers. A trial
// takes about as long as a run without a fault.
func (f *fleet) announceTrials(workers int) {
	const trialsPerCPU = 2 // a trial waits about as long as it computes
	atOnce := time.Duration(max(1, min(workers, trialsPerCPU*runtime.GOMAXPROCS(0))))
	for i, source := range f.Scenarios {
		s := f.sweeps[i]
		if s == nil || f.Learned == nil || len(s.trials) == len(s.draws) {
			continue
		}
		var learning time.Duration
		for n := range s.draws {
			learning += time.Duration(f.record(source.Name, f.From+uint64(n)).Elapsed)
		}
		table := f.asked[i].Files
		f.Learned(SweepOutlook{
			Scenario: source.Name, Trials: table.Total().Trials - table.Skipped, Chosen: max(0, table.Planned-int64(len(s.draws))),
			PerTrial: learning / time.Duration(len(s.draws)) / atOnce,
		})
	}
}

// SweepOutlook is what a campaign knows about a sweep once it has learned the points.
type SweepOutlook struct {
	Scenario string
	Trials   int64         // of the whole sweep, without those of files.skip
	Chosen   int64         // those that the campaign will run
	PerTrial time.Duration // expected time between two results
}

// trialWorkers returns how many trials to run at once. A short trial waits about as long as it computes,
// while a long one is mostly the starts of a runtime such as the JVM.
func (f *fleet) trialWorkers() int {
	const shortTrial, shortTrialsPerCPU, memoryOfLongTrial = 10 * time.Second, 4, 2 << 30
	cpus := runtime.GOMAXPROCS(0)
	isLong := func(r result.Record) bool {
		return r.FileTrial != nil && r.FileTrial.Name == "" && time.Duration(r.Elapsed) > shortTrial
	}
	if slices.ContainsFunc(f.Records, isLong) {
		return max(1, min(cpus, int(freeMemory()/memoryOfLongTrial)))
	}
	return min(shortTrialsPerCPU*cpus, mostRuns)
}

// sweepOf returns the trials that all parts have planned for a scenario, or nil if it is no sweep.
func (p *Parts) sweepOf(scenario int) *result.FileSweep {
	sum := &result.FileSweep{}
	for _, part := range p.List {
		own := part.Scenarios[scenario].Files
		if own == nil {
			return nil
		}
		sum.Planned += own.Planned
		sum.Skipped += own.Skipped
		for _, cell := range own.Cells {
			sum.Add(cell)
		}
	}
	return sum
}

// addFileTrial adds a run's trial to its record, if it has one.
func addFileTrial(r *result.Record, run reports.Run, verdict checker.Verdict) {
	r.FileTrial = run.FileTrial
	if r.FileTrial == nil {
		return
	}
	if run.Diagnosis != nil { // the run's own report has the details
		for i := range r.Violations {
			r.Violations[i].Detail = run.Diagnosis.Sentence
		}
	}
	if f := r.Figures; f != nil { // the script decides when the next message is sent, so only the counts hold
		r.SetFigures(&figures.Figures{Acked: f.Acked, Lost: f.Lost, LostMore: f.LostMore, Duplicated: f.Duplicated})
	}
	// The sweep as a whole accounts for the points that were not reached.
	r.Gaps = slices.DeleteFunc(slices.Clone(r.Gaps), isUnreached)
	run.Skipped = slices.DeleteFunc(slices.Clone(run.Skipped), isUnreached)
	if r.Outcome == reports.Inconclusive && run.Outcome(verdict) == reports.Passed {
		r.Outcome = reports.Passed
		r.Missing = nil
	}
}

func isUnreached(g subject.Gap) bool { return g.Cause == gap.NotReached }
