// Package proctree looks at a process together with all that descend from it: a broker
// is often a script, the runtime that it starts, and the helpers of that.
//
// It reads /proc. Where there is none, a process has no descendants and no times.
//
//	var m proctree.Meter
//	m.Read(pid)
//	time.Sleep(time.Second)
//	ran, waited := m.Read(pid)
package proctree

import (
	"time"

	"github.com/prometheus/procfs"
)

// Of lists a process and all that descend from it, parents first. Of 0 there are none.
func Of(pid int) []int {
	if pid == 0 {
		return nil
	}
	children := map[int][]int{}
	all, _ := procfs.AllProcs()
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // else it has just ended
			children[stat.PPID] = append(children[stat.PPID], p.PID)
		}
	}
	tree := []int{pid}
	for i := 0; i < len(tree); i++ {
		tree = append(tree, children[tree[i]]...)
	}
	return tree
}

// Resident returns how many bytes of a tree are in memory.
func Resident(pid int) (bytes int) {
	for _, pid := range Of(pid) {
		if p, err := procfs.NewProc(pid); err == nil { // else it has just ended
			stat, _ := p.Stat()
			bytes += stat.ResidentMemory()
		}
	}
	return bytes
}

// Meter measures how well the processors serve a tree. The zero value has read nothing.
type Meter struct {
	threads map[int]procfs.ProcSchedstat // by id, at the last reading
}

// Read returns for how long the threads of the tree ran since the last reading, and for
// how long they could have and waited for a processor, each summed over the threads.
// Those that have ended meanwhile are left out.
func (m *Meter) Read(pid int) (ran, waited time.Duration) {
	before := m.threads
	m.threads = map[int]procfs.ProcSchedstat{}
	for _, pid := range Of(pid) {
		threads, _ := procfs.AllThreads(pid) // none of one that has just ended
		for _, t := range threads {
			now, err := t.Schedstat()
			if err != nil {
				continue
			}
			m.threads[t.PID] = now
			ran += time.Duration(now.RunningNanoseconds - before[t.PID].RunningNanoseconds)
			waited += time.Duration(now.WaitingNanoseconds - before[t.PID].WaitingNanoseconds)
		}
	}
	return ran, waited
}
