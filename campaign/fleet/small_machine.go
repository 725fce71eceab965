package fleet

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// This file tells the user early that the machine is too small for the campaign's brokers.

const (
	// judgedAfter is the age of a run from which its waits count. Before that, they are those of the boot.
	judgedAfter = 30 * time.Second
	// tooSmallShare is the share of their time that brokers wait for a CPU on a machine that is too small.
	// Three nodes of Kafka wait less than that on two idle cores, and reach their verdicts there.
	tooSmallShare = 0.5
	// crowdedLoad is the load average for each CPU at which a run may need over a minute to start its brokers.
	crowdedLoad = 4

	slowRuns = "Runs will take longer, and may be inconclusive."
)

// cpuWait is how long the average broker of a run has waited for a CPU so far.
type cpuWait struct {
	Waited time.Duration `json:"waited"`
	Of     time.Duration `json:"of"`
}

func (w cpuWait) isTooLong() bool {
	return w.Of >= judgedAfter && float64(w.Waited) >= tooSmallShare*float64(w.Of)
}

// describeSmallMachine returns a note if the brokers of one of the runs in progress wait too long, and otherwise "".
func describeSmallMachine(runs []activeRun) string {
	for _, r := range runs {
		if !r.cpuWait.isTooLong() {
			continue
		}
		size, advice := "this target", "Stop other work on it, or use a machine with more CPUs."
		if len(runs) > 1 {
			size, advice = fmt.Sprint(len(runs), " runs at once"), "Lower --parallel, or leave it out."
		}
		return fmt.Sprintf("the machine is too small for %s: the brokers of seed %d waited for a CPU for %.0f of %.0f s. %s %s",
			size, r.Seed, r.cpuWait.Waited.Seconds(), r.cpuWait.Of.Seconds(), slowRuns, advice)
	}
	return ""
}

// warnOfSmallMachine says once that the machine is too small. A campaign that has itself chosen to overlap
// its runs corrects that, and says nothing.
func (f *fleet) warnOfSmallMachine(runs []activeRun) {
	if f.warnedOfMachine || f.capacity.hasOverlapped() {
		return
	}
	note := describeSmallMachine(runs)
	if note != "" && f.Status != nil {
		f.warnedOfMachine = true
		f.Status("note: " + note)
	}
}

// describeCrowdedMachine returns a note if other work fills the machine before the first run, and otherwise "".
func describeCrowdedMachine(load float64, cpus int) string {
	if cpus == 0 || load < crowdedLoad*float64(cpus) {
		return ""
	}
	return fmt.Sprintf("the machine is too busy for real brokers: its load average is %.0f for each CPU. %s Stop other work on it, or use another machine.",
		load/float64(cpus), slowRuns)
}

// readLoad returns the load average of the last minute and the number of CPUs, or zeros if they are unknown.
// In a container, both are those of the whole machine.
func readLoad() (load float64, cpus int) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, 0
	}
	average, err := fs.LoadAvg()
	if err != nil {
		return 0, 0
	}
	stat, _ := fs.Stat() // it has no CPUs after an error
	return average.Load1, len(stat.CPU)
}
