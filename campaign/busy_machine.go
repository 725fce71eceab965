package campaign

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/internal/runnote"
	"pestle/internal/setup"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/run/driver"
	"pestle/scenarios"
)

// This file tells a run that was too slow for a verdict from one that was set up wrongly. Both end in
// a timeout. But a broker that hangs or rejects its settings does not wait for a CPU.

// busyLoad is the load average for each CPU from which a timeout of the harness is no surprise.
const busyLoad = 4

// Only the text of an error leaves a container.
var (
	timeoutText = regexp.MustCompile(`(?i)\bin time\b|timed out|timeout|deadline exceeded|did not (become ready|create topic|exit)|accepted no message`)
	// engineTimeoutText is a timeout of a call to the engine, which is never the target's doing.
	engineTimeoutText = regexp.MustCompile(`(docker|podman)\.sock\S*: context deadline exceeded`)
)

// machineLoad is the evidence of how busy the machine was during a run.
type machineLoad struct {
	broker          string        // the broker that waited longest for a CPU
	starved, length time.Duration // how long it waited, and how long the history is
	loadPerCPU      float64       // the load average of the last minute, for each CPU
}

// measureLoad reads the load of the run in dir, which has just ended.
func measureLoad(dir string) (m machineLoad) {
	if saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness)); err == nil {
		m = starvationIn(saved.Walk)
	}
	if fs, err := procfs.NewDefaultFS(); err == nil {
		if load, err := fs.LoadAvg(); err == nil {
			m.loadPerCPU = load.Load1 / float64(runtime.NumCPU())
		}
	}
	return m
}

func starvationIn(walk func(func(*history.Event) error) error) (m machineLoad) {
	var origin int64
	waited := map[string]time.Duration{}
	_ = walk(func(e *history.Event) error { // the checker reports a damaged history
		if origin == 0 {
			origin = e.T
		}
		m.length = time.Duration(e.T - origin)
		if e.Ev == history.Note && e.What == history.NoteStarved {
			waited[e.Target] += time.Duration(runnote.Read[runnote.Starved](e).For)
			if waited[e.Target] > m.starved {
				m.broker, m.starved = e.Target, waited[e.Target]
			}
		}
		return nil
	})
	return m
}

// describeStarvation returns a clause if a broker was starved, and otherwise "".
func (m machineLoad) describeStarvation() string {
	return driver.DescribeStarvation(m.broker, m.starved, m.length)
}

// explain returns a clause if the load explains the error that ended a run, and otherwise "".
func (m machineLoad) explain(text string) string {
	_, ofSetup := setup.Parse(text)
	ofTarget := ofSetup || strings.Contains(text, "did not become ready")
	ofHarness := !ofTarget || engineTimeoutText.MatchString(text)
	switch {
	case !timeoutText.MatchString(text):
		return ""
	case m.describeStarvation() == "" && ofHarness && m.loadPerCPU >= busyLoad:
		return fmt.Sprintf("the load average was %.0f for each CPU", m.loadPerCPU)
	}
	return m.describeStarvation()
}

// blameBusyMachine adds a gap to a run that has no verdict because the machine was busy. It returns
// the run's error, or nil if the gap takes its place.
func blameBusyMachine(run *reports.Run, verdict checker.Verdict, load machineLoad, err error) error {
	if worlds.Has(run.World, worlds.Emulated) || run.Partial || verdict.Status == checker.Fail {
		return err
	}
	evidence := ""
	switch {
	case err != nil && load.explain(err.Error()) != "":
		evidence = load.explain(err.Error()) + ", and the run ended because " + causeOf(err)
		err = nil
	case err == nil && run.Outcome(verdict) == reports.Inconclusive && !verdict.OnlyGaps:
		evidence = load.describeStarvation()
	}
	if evidence != "" {
		busy := gap.New(gap.Unavailable, gap.BusyMachine, "the machine was too busy for a verdict: "+evidence+"; use a less loaded machine")
		run.Skipped = slices.Insert(slices.Clone(run.Skipped), 0, busy)
	}
	return err
}

// firstLine matches a text up to its first line break.
var firstLine = regexp.MustCompile(`^.*`)

// causeOf returns what has timed out, without the words and the advice of an error of the setup.
func causeOf(err error) string {
	if problem, ofSetup := setup.Parse(err.Error()); ofSetup {
		return firstLine.FindString(problem.Cause)
	}
	return firstLine.FindString(err.Error())
}

// wasTooBusy reports whether blameBusyMachine has added its gap.
func wasTooBusy(run reports.Run) bool {
	return slices.ContainsFunc(run.Skipped, func(g gap.Gap) bool { return g.Name == gap.BusyMachine })
}
