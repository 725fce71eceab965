package shrink

import (
	"runtime"
	"time"

	"github.com/prometheus/procfs"

	"pestle/scenarios"
)

const (
	usableShare  = 0.85    // the part of the CPUs that a search may keep busy on average
	brokerMemory = 1 << 30 // bytes; the heap of a JVM in a vendor's image
	runsPerCPU   = 2
	mostRuns     = 5 // the runs that measure a result all fit into one wave
)

// room says how many runs fit on the machine at once. The first run is alone. From then on, the CPU time
// of the whole machine counts as the cost of the runs, so other work makes the search use fewer.
type room struct {
	most       int
	busyBefore float64 // the CPU-seconds that the machine had used when the search began
}

func newRoom(p scenarios.Plan) room {
	busy, free := readMachine()
	r := room{most: min(runsPerCPU*runtime.GOMAXPROCS(0), mostRuns, int(free/brokerMemory)/p.Target.Size()), busyBefore: busy}
	if p.Target.Existing() && !p.Target.InProject() { // its runs would meet each other's faults
		r.most = 1
	}
	return r
}

// fits returns the number of runs that fit, given the time that the runs have taken together.
func (r room) fits(worked time.Duration) int {
	busy, _ := readMachine()
	return runsThatFit(busy-r.busyBefore, worked, runtime.GOMAXPROCS(0), r.most)
}

func runsThatFit(cpuSeconds float64, worked time.Duration, cpus, most int) int {
	if cpuSeconds <= 0 {
		return 1
	}
	coresOfOne := cpuSeconds / worked.Seconds()
	return max(1, min(most, int(usableShare*float64(cpus)/coresOfOne)))
}

// readMachine returns the CPU-seconds that this machine has used, and the bytes that new processes can
// get. Each is 0 if it is unknown.
func readMachine() (busy float64, free uint64) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, 0
	}
	if stat, err := fs.Stat(); err == nil {
		c := stat.CPUTotal
		busy = c.User + c.Nice + c.System + c.IRQ + c.SoftIRQ + c.Steal
	}
	if info, err := fs.Meminfo(); err == nil && info.MemAvailableBytes != nil {
		free = *info.MemAvailableBytes
	}
	return busy, free
}
