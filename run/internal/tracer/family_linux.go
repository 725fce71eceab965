package tracer

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

type process struct {
	pid, parent int
	executed    bool // it runs another program than the one that it was forked from
	networked   bool // it has connected or listened
}

type thread struct {
	tid     int
	process *process
	waiting bool             // it is stopped before a change, until the harness answers
	atExit  func(result int) // what to do if its current call succeeds, or nil
}

// family holds the living threads and processes of the service.
type family struct {
	root      int // the process that the launcher started
	threads   map[int]*thread
	processes map[int]*process
}

func newFamily(root int) family {
	return family{root: root, threads: map[int]*thread{}, processes: map[int]*process{}}
}

// thread returns a stopped thread, and adds it if it is new.
func (f *family) thread(tid int) *thread {
	if th := f.threads[tid]; th != nil {
		return th
	}
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", tid))
	field := func(name string, value int) int {
		_, rest, _ := strings.Cut(string(status), "\n"+name+":")
		_, _ = fmt.Sscan(rest, &value) // keeps the default if the thread has been killed
		return value
	}
	pid := field("Tgid", tid)
	if f.processes[pid] == nil {
		f.processes[pid] = &process{pid: pid, parent: field("PPid", 0)}
	}
	f.threads[tid] = &thread{tid: tid, process: f.processes[pid]}
	return f.threads[tid]
}

// forget removes a thread that has exited. The kernel reports a process's first thread last.
func (f *family) forget(tid int) {
	delete(f.threads, tid)
	delete(f.processes, tid)
}

// noteExec records an exec, in which the calling thread takes the place of the first thread.
func (f *family) noteExec(th *thread) {
	if former, err := unix.PtraceGetEventMsg(th.tid); err == nil && int(former) != th.tid {
		delete(f.threads, int(former))
	}
	th.process.executed, th.waiting, th.atExit = true, false, nil
}

// isChild reports whether p has an ancestor that is more than a wrapper. A wrapper starts one
// other program and does not use the network.
func (f *family) isChild(p *process) bool {
	for p.pid != f.root {
		parent := f.processes[p.parent]
		if parent == nil || parent.networked || !p.executed {
			return true
		}
		for _, other := range f.processes {
			if other != p && other.parent == p.parent && other.networked {
				return true
			}
		}
		p = parent
	}
	return false
}
