package tracer

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

type process struct {
	pid, parent int
	executed    bool     // it runs another program than the one that it was forked from
	networked   bool     // it has connected or listened
	service     *service // the instance that it belongs to, or nil if its calls are not reported
}

type thread struct {
	tid     int
	process *process
	waiting bool             // it is stopped before a change, until the harness answers
	write   *pendingWrite    // the write before which it waits, or nil
	atExit  func(result int) // what to do if its current call succeeds, or nil

	shorten func() (undo func()) // halves its latest write to a broker's file
	undo    func()               // puts back the arguments of its current call, or is nil

	nextQuestion *Event // the second file operation of the call before which it waits, or nil
}

// family holds the living threads and processes of a tracer.
type family struct {
	root      int // the process that the launcher started
	threads   map[int]*thread
	processes map[int]*process
	services  map[*service]bool
	clock     clock
}

func newFamily(c clock) family {
	return family{clock: c, threads: map[int]*thread{}, processes: map[int]*process{}, services: map[*service]bool{}}
}

// thread returns a thread that has not been reaped, and adds it if it is new.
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
		f.addProcess(pid, field("PPid", 0))
	}
	f.threads[tid] = &thread{tid: tid, process: f.processes[pid]}
	f.clock.Add(tid, pid, f.processes[pid].parent)
	return f.threads[tid]
}

func (f *family) addProcess(pid, parent int) {
	p := &process{pid: pid, parent: parent}
	f.processes[pid] = p
	if from := f.processes[parent]; from != nil && from.service != nil {
		from.service.adopt(p)
	}
}

// noteClone adds the thread that another has just created, because it counts as running from now on.
func (f *family) noteClone(th *thread) {
	child, err := unix.PtraceGetEventMsg(th.tid)
	if err != nil || f.threads[int(child)] != nil {
		return
	}
	var info unix.Siginfo
	reaped := unix.Waitid(unix.P_PID, int(child), &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT|unix.WALL, nil)
	if reaped == nil { // a short-lived thread may have been reported first
		f.thread(int(child))
	}
}

// forget removes a thread that has exited. The kernel reports a process's first thread last.
func (f *family) forget(tid int) {
	if p := f.processes[tid]; p != nil && p.service != nil {
		p.service.release()
	}
	delete(f.threads, tid)
	delete(f.processes, tid)
	f.clock.Forget(tid)
}

// noteExec records an exec, in which the calling thread takes the place of the first thread.
func (f *family) noteExec(th *thread) {
	if former, err := unix.PtraceGetEventMsg(th.tid); err == nil && int(former) != th.tid {
		f.forget(int(former))
	}
	th.process.executed, th.waiting, th.atExit = true, false, nil
	if s := th.process.service; s != nil {
		s.started = true
	}
	f.clock.Exec(th.tid)
}

// isChild reports whether p has an ancestor that is more than a wrapper. A wrapper starts one
// other program and does not use the network.
func (f *family) isChild(p *process) bool {
	for root := p.service.root; p.pid != root; {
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
