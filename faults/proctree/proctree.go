// Package proctree inspects a process together with its descendants. A broker often
// consists of a script, the runtime that it starts, and helper processes.
//
// It reads /proc. Without /proc, a process appears to have no descendants and no CPU time.
//
//	var m proctree.Meter
//	m.Read(pid)
//	time.Sleep(time.Second)
//	ran, waited := m.Read(pid)
package proctree

import (
	"time"

	"github.com/prometheus/procfs"

	"pestle/internal/processgroup"
)

// Of returns pid and the PIDs of all its descendants, parents first. It returns nil if pid
// is 0.
func Of(pid int) []int {
	if pid == 0 {
		return nil
	}
	children := map[int][]int{}
	for _, p := range processgroup.List() {
		children[p.PPID] = append(children[p.PPID], p.PID)
	}
	tree := []int{pid}
	for i := 0; i < len(tree); i++ {
		tree = append(tree, children[tree[i]]...)
	}
	return tree
}

// Resident returns the total resident memory of a process and its descendants, in bytes.
func Resident(pid int) (bytes int) {
	for _, pid := range Of(pid) {
		if p, err := procfs.NewProc(pid); err == nil { // an error means that the process has just exited
			stat, _ := p.Stat()
			bytes += stat.ResidentMemory()
		}
	}
	return bytes
}

// CPUTime returns the CPU time that a process and its descendants have used, including the
// descendants that have exited.
func CPUTime(pid int) (used time.Duration) {
	const tick = 10 * time.Millisecond // the unit of /proc/PID/stat
	for _, pid := range Of(pid) {
		if p, err := procfs.NewProc(pid); err == nil { // an error means that the process has just exited
			stat, _ := p.Stat()
			used += time.Duration(int(stat.UTime+stat.STime)+stat.CUTime+stat.CSTime) * tick
		}
	}
	return used
}

// Meter measures the CPU time that a process tree gets and waits for. The zero value is
// ready to use.
type Meter struct {
	threads map[int]procfs.ProcSchedstat // scheduler statistics at the last Read, by thread ID
}

// Read returns how long the threads of pid and its descendants ran, and how long they were
// runnable but waited for a CPU, since the last call. Both are summed over the threads that
// still exist.
func (m *Meter) Read(pid int) (ran, waited time.Duration) {
	u := m.usageOf(Of(pid))
	return u.ran, u.waited
}

// ReadProcess is like Read, but leaves out the descendants, which take long to find.
func (m *Meter) ReadProcess(pid int) (ran, waited time.Duration) {
	u := m.usageOf([]int{pid})
	return u.ran, u.waited
}

// StarvedFor returns the part of an interval in which a process waited for a CPU and had none. It returns 0
// for less than a quarter, because every machine makes a process wait a little.
//
// ran and waited are summed over the threads, which also wait for each other. The time for which the process
// ran therefore never counts: one that spins is not starved, however many threads it has, and one that
// hangs does not wait.
func StarvedFor(interval, ran, waited time.Duration) time.Duration {
	const share = 4
	if starved := min(waited, interval-ran); share*starved >= interval {
		return starved
	}
	return 0
}

func (m *Meter) usageOf(pids []int) (u usage) {
	before := m.threads
	m.threads = map[int]procfs.ProcSchedstat{}
	for _, pid := range pids {
		threads, _ := procfs.AllThreads(pid) // empty if the process has just exited
		for _, t := range threads {
			now, err := t.Schedstat()
			if err != nil {
				continue
			}
			m.threads[t.PID] = now
			u.ran += time.Duration(now.RunningNanoseconds - before[t.PID].RunningNanoseconds)
			u.waited += time.Duration(now.WaitingNanoseconds - before[t.PID].WaitingNanoseconds)
			u.turns += int64(now.RunTimeslices - before[t.PID].RunTimeslices)
		}
	}
	return u
}
