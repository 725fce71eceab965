package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/campaign/stored"
)

// This file follows the runs of real processes that are in progress, for the campaign's progress line
// and its estimate.

// activity holds the latest news of each run in progress. The zero value is ready to use.
type activity struct {
	mu   sync.Mutex
	runs map[stored.Run]activeRun
}

// activeRun is a run in progress.
type activeRun struct {
	stored.Run
	began time.Time
	doing string        // see pulse.Doing
	left  time.Duration // see pulse.Left
	found string        // see pulse.Found

	cpuWait cpuWait
}

func (a *activity) begin(r stored.Run, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.runs == nil {
		a.runs = map[stored.Run]activeRun{}
	}
	a.runs[r] = activeRun{Run: r, began: now, doing: settingUp}
}

func (a *activity) observe(r stored.Run, p pulse) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if known, active := a.runs[r]; active {
		known.doing, known.left, known.found = p.Doing, p.Left, p.Found
		known.cpuWait = p.CPUWait
		a.runs[r] = known
	}
}

func (a *activity) end(r stored.Run) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.runs, r)
}

// list returns the runs in progress, in the order of their seeds.
func (a *activity) list() []activeRun {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.SortedFunc(maps.Values(a.runs), func(x, y activeRun) int {
		return cmp.Or(cmp.Compare(x.Seed, y.Seed), cmp.Compare(x.Scenario, y.Scenario))
	})
}

// describeRuns returns a line for each run, and another for its first violation. named says whether the lines need the scenario.
func describeRuns(runs []activeRun, named bool, now time.Time) string {
	var lines []string
	for _, r := range runs {
		name := fmt.Sprint("seed ", r.Seed)
		if named {
			name = r.Scenario + ", " + name
		}
		line := fmt.Sprintf("%s, %.0f s: %s", name, now.Sub(r.began).Seconds(), r.doing)
		if property, _, _ := strings.Cut(r.found, ":"); property != "" {
			line += "; FAILS " + property + "\n" + violationMark + name + ": " + r.found
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// violationMark starts the line of a violation in Progress.Runs.
const violationMark = "found: "

// Violations returns the first certain violation of each run in progress, after the run's name.
func (p Progress) Violations() (list []string) {
	for line := range strings.SplitSeq(p.Runs, "\n") {
		if text, ok := strings.CutPrefix(line, violationMark); ok {
			list = append(list, text)
		}
	}
	return list
}

// WithoutViolations returns the progress with only one line for each run.
func (p Progress) WithoutViolations() Progress {
	isViolation := func(line string) bool { return strings.HasPrefix(line, violationMark) }
	p.Runs = strings.Join(slices.DeleteFunc(strings.Split(p.Runs, "\n"), isViolation), "\n")
	return p
}

// timeLeft estimates the time until open runs have ended, of which some are in progress. The others
// take as long as the finished ones have, and as those in progress will. It returns 0 if no run in
// progress knows its end.
func (p pace) timeLeft(runs []activeRun, open int64, now time.Time) time.Duration {
	var work, longest time.Duration
	lengths, known := p.worked, p.finished
	for _, r := range runs {
		if r.left > 0 {
			work += r.left
			longest = max(longest, r.left)
			lengths += now.Sub(r.began) + r.left
			known++
			open--
		}
	}
	if longest == 0 {
		return 0
	}
	oneRun := lengths / time.Duration(known)
	if open > 0 {
		work += oneRun * time.Duration(open)
		longest = max(longest, oneRun)
	}
	return max(longest, work/time.Duration(len(runs)))
}
