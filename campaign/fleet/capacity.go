package fleet

import (
	"cmp"
	"context"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"pestle/compose"
)

const (
	// usableShare is the part of the machine's CPUs and free memory that runs may fill on average.
	// The rest is for restarts and other peaks.
	usableShare = 0.6
	// containerCPUShare replaces usableShare for the CPUs if a run's containers are Pestle's own. A campaign
	// is faster that way, although it may have to repeat a starved run.
	containerCPUShare = 0.85
	// memoryGrowth multiplies the memory of a scenario's runs until one has finished. A JVM fills its
	// heap only as it works.
	memoryGrowth = 2
	runsPerCPU   = 4
	mostRuns     = 64 // each run may need one of the 256 subnets
	// mostProjects leaves several networks to each copy of a project. An engine has about 30 by default.
	mostProjects = 4
	// starvedAfter is how long a run's brokers may wait for a CPU before the campaign runs fewer seeds at once.
	starvedAfter = 2 * time.Second
	// usualWaitShare is the part of a run's time that is added to starvedAfter. In a virtual machine,
	// brokers wait for about a tenth of the time even if nothing else runs.
	usualWaitShare = 0.2
	// containerWaitShare replaces usualWaitShare if a run's containers are Pestle's own. The checker
	// extends the deadlines by the waits, and a run that is still inconclusive is repeated alone.
	containerWaitShare = 0.5
)

// capacity decides how many runs of real processes share the machine. The first run of a scenario
// starts alone, and others follow while their measured cost fits. A nil capacity admits every run.
type capacity struct {
	usable    cost
	most      int     // upper bound of limit
	waitShare float64 // see usualWaitShare

	mu      sync.Mutex
	limit   int          // most runs at once; starvation halves it, and a clean run adds one
	costs   map[int]cost // cost of the latest finished run, by scenario
	running []*seat
	waiting []*seat // in order of arrival
	peak    int
}

// seat is one run's share of the machine.
type seat struct {
	pulse
	admitted chan struct{} // closed when the run may start
	scenario int
	alone    bool // no other run may overlap this one
	shared   bool // another run has overlapped this one
	counted  bool // the limit was lowered during this run, so its starvation is no news
}

func newCapacity(usable cost, most int) *capacity {
	return &capacity{usable: usable, most: most, limit: most, waitShare: usualWaitShare, costs: map[int]cost{}}
}

// machineCapacity returns the capacity of this machine or container. For runs in Docker, it is at
// most that of the engine, which may be in a smaller virtual machine.
func (f *fleet) machineCapacity(ctx context.Context, o Outlook) *capacity {
	cpus, memory := runtime.GOMAXPROCS(0), freeMemory()
	if slices.ContainsFunc(f.Scenarios, Source.inContainers) {
		if engine, err := compose.Connect(ctx); err == nil { // otherwise the first run says what is wrong
			facts := engine.Facts()
			cpus = max(1, min(cpus, facts.Processors))
			memory = min(cmp.Or(memory, facts.Memory), facts.Memory)
			_ = engine.Close() // it has only read
		}
	}
	most := min(runsPerCPU*cpus, mostRuns)
	if o.hasProject {
		most = min(most, mostProjects)
	}
	c := newCapacity(cost{Cores: usableShare * float64(cpus), Memory: int64(usableShare * float64(memory))}, most)
	if o.onlyOwnContainers {
		c.usable.Cores = containerCPUShare * float64(cpus)
		c.waitShare = containerWaitShare
	}
	return c
}

// freeMemory returns the bytes that new processes can get, or 0 if that is unknown.
func freeMemory() int64 {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	info, err := fs.Meminfo()
	if err != nil || info.MemAvailableBytes == nil {
		return 0
	}
	free := int64(*info.MemAvailableBytes)
	for _, file := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile(file) // only a container has a limit here
		if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
			free = min(free, limit)
		}
	}
	return free
}

// costOf returns a run's measured cost, or else the highest one of its scenario's recent runs. It
// returns false if there is none. The memory is what the run is expected to need by its end.
func (c *capacity) costOf(run *seat) (cost, bool) {
	finished, hasFinished := c.costs[run.scenario]
	most := run.Cost
	if most == (cost{}) {
		most = finished
		for _, s := range c.running {
			if s.scenario == run.scenario {
				most = cost{max(most.Cores, s.Cost.Cores), max(most.Memory, s.Cost.Memory)}
			}
		}
	}
	if hasFinished {
		most.Memory = max(most.Memory, finished.Memory)
	} else {
		most.Memory *= memoryGrowth
	}
	return most, most != cost{}
}

// fits reports whether a run may start now.
func (c *capacity) fits(next *seat) bool {
	if len(c.running) == 0 {
		return true
	}
	var sum cost
	booting := 0
	for _, s := range append([]*seat{next}, c.running...) {
		one, known := c.costOf(s)
		if !known || s.alone {
			return false
		}
		if sum = (cost{sum.Cores + one.Cores, sum.Memory + one.Memory}); !s.Booted {
			booting++
		}
	}
	// A boot needs a whole core, and a slow one would loosen the run's deadlines.
	return len(c.running) < c.limit && booting <= max(1, int(c.usable.Cores)) && sum.Cores <= c.usable.Cores && sum.Memory <= c.usable.Memory
}

// update changes the state, and admits the waiting runs that fit afterwards.
func (c *capacity) update(change func()) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	for len(c.waiting) > 0 && c.fits(c.waiting[0]) {
		close(c.waiting[0].admitted)
		c.running, c.waiting = append(c.running, c.waiting[0]), c.waiting[1:]
		c.peak = max(c.peak, len(c.running))
		for _, s := range c.running {
			s.shared = len(c.running) > 1
		}
	}
}

// request queues a run, which may start once its seat is admitted.
func (c *capacity) request(scenario int, alone bool) *seat {
	s := &seat{scenario: scenario, alone: alone, admitted: make(chan struct{})}
	if c == nil {
		close(s.admitted)
	}
	c.update(func() { c.waiting = append(c.waiting, s) })
	return s
}

// await waits until the run may start, and reports false if ctx is done first.
func (s *seat) await(ctx context.Context) bool {
	select {
	case <-s.admitted:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// observe records a pulse of an admitted run.
func (c *capacity) observe(s *seat, p pulse) {
	c.update(func() {
		s.pulse = p
		allowed := starvedAfter + time.Duration(c.waitShare*float64(p.Elapsed))
		if p.Starved < allowed || s.counted {
			return
		}
		c.limit = max(1, len(c.running)/2)
		for _, other := range c.running {
			other.counted = true
		}
	})
}

// release ends an admitted run, and reports whether other runs may have starved it.
func (c *capacity) release(s *seat) (disturbed bool) {
	c.update(func() {
		c.running = slices.DeleteFunc(c.running, func(other *seat) bool { return other == s })
		if s.Cost != (cost{}) {
			c.costs[s.scenario] = s.Cost
		}
		if !s.counted {
			c.limit = min(c.limit+1, c.most)
		}
		disturbed = s.shared && s.Starved > 0
	})
	return disturbed
}

// hasOverlapped reports whether several runs were ever admitted at once. It is false for a nil capacity.
func (c *capacity) hasOverlapped() (has bool) {
	c.update(func() { has = c.peak > 1 })
	return has
}

// active returns the number of runs in progress, or 0 for a nil capacity.
func (c *capacity) active() (runs int) {
	c.update(func() { runs = len(c.running) })
	return runs
}
