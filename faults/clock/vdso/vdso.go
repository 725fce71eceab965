// Package vdso sets the clock of a program wrong that knows nothing of it: of any
// broker on Linux with an x86-64 processor, whatever it is written in.
//
// Programs ask the kernel for the time by functions that it maps into each of them, the
// vDSO. Here the copy of one process is changed, through /proc/PID/mem, to answer as
// package skew has it; the machine's clock and all other processes keep the right time. The
// process stands still for a few milliseconds while that is done.
//
//	var c vdso.Clocks
//	err := c.Impose(faults.Fault{Ref: 4, Kind: faults.ClockJump, Offset: hour}, pid)
//	felt, err := c.Follow(pid) // again and again: what was started since has it, too
//	felt, err = c.Lift(4, pid)
//
// The kernel itself knows nothing of it either: it stamps files, and wakes who waits for
// an absolute time, by the right clock. So the monotonic clock goes wrong in Go programs
// only, which reckon how long to wait by it and then wait for so long. Others tell the
// kernel until when to wait, as no wrong clock of a machine could make them do: their wall
// clock goes wrong alone.
package vdso

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/clock/skew"
	"pestle/faults/proctree"
	"pestle/history/stream"
)

// Clocks are those of a broker: of its process, and of all that it starts. One fault at
// a time can be on them. The zero value is exact clocks. The methods may be called by
// several goroutines at once.
type Clocks struct {
	mu    sync.Mutex
	fault faults.Fault // Ref 0: none
	felt  bool         // it was
	of    map[int]*reading
}

// reading is the clock of one process. A new process, and another program in the same
// one, begin with an exact one.
type reading struct {
	*skew.Clock              // its time is the machine's monotonic clock
	from, wall  int64        // both clocks of the machine when it was made, ns
	both        bool         // the monotonic one can go wrong, too
	fault       faults.Fault // that it is under; Ref 0: none
}

func read(pid int) *reading {
	r := &reading{from: stream.Now(), wall: time.Now().UnixNano(), both: isGo(pid)}
	r.Clock = skew.New(r.from, r.wall)
	return r
}

// impose begins a fault; one that it is under already stays as it is.
func (r *reading) impose(f faults.Fault) {
	if r.fault.Ref == f.Ref {
		return
	}
	r.fault = f
	switch t := stream.Now(); f.Kind {
	case faults.ClockJump:
		r.Jump(t, f.Offset)
	case faults.ClockDrift:
		r.Drift(t, f.Drift)
	case faults.ClockFreeze:
		r.Freeze(t)
	}
}

// lift ends the fault. What drift and a freeze did to the clock stays.
func (r *reading) lift() {
	switch t := stream.Now(); r.fault.Kind {
	case faults.ClockJump:
		r.Jump(t, -r.fault.Offset)
	case faults.ClockDrift:
		r.Drift(t, 0)
	case faults.ClockFreeze:
		r.Thaw(t)
	}
	r.fault = faults.Fault{}
}

// line is how one of the two clocks goes, for the code that answers in the process: Shown
// + (the machine's time - Since) * Rate / 1,000,000. All are ns.
type line struct {
	Since, Shown, Rate int64
	Usual              int64 // by which it was ahead of the machine's before the last fault
}

const million = 1_000_000

func exact() line { return line{Rate: million} }

func (l line) ahead() int64 { return l.Shown - l.Since }

func (l line) isExact() bool { return l.ahead() == 0 && l.Rate == million }

// lines are how both clocks go.
func (r *reading) lines() (mono, wall line) {
	t := stream.Now()
	rate := r.Mono(t+million) - r.Mono(t)
	mono, wall = exact(), line{Since: r.wall + t - r.from, Shown: r.Wall(t), Rate: rate}
	if r.both {
		mono = line{Since: t, Shown: r.from + r.Mono(t), Rate: rate}
	}
	return mono, wall
}

// Impose begins a fault, of the clock, in a process and in all that it
// has started. Where pid is 0 there is none yet.
func (c *Clocks) Impose(f faults.Fault, pid int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault.Ref != 0 {
		return fmt.Errorf("impose %s of fault %d: fault %d is under way; lift it first", f.Kind, f.Ref, c.fault.Ref)
	}
	c.fault, c.felt = f, false
	return each(pid, c.begin)
}

// Follow puts what was started since under the fault that lasts, if one does. It tells
// whether somebody has read another time than without it.
func (c *Clocks) Follow(pid int) (felt bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault.Ref == 0 {
		return false, nil
	}
	err = each(pid, func(p *process) error {
		if c.of[p.pid] == nil || !p.changed() {
			return c.begin(p)
		}
		c.felt = c.felt || p.felt()
		return nil
	})
	return c.felt, err
}

// Lift ends a fault, and tells whether it was felt. One that is not there is lifted
// already.
func (c *Clocks) Lift(ref, pid int) (felt bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault.Ref != ref {
		return false, nil
	}
	err = each(pid, func(p *process) error {
		if !p.changed() {
			return nil
		}
		r := c.of[p.pid]
		if r == nil { // it was forked a moment ago
			r = read(p.pid)
		}
		felt, err := p.change(r, r.lift)
		c.felt = c.felt || felt
		return err
	})
	c.fault = faults.Fault{}
	return c.felt, err
}

// Evidence says what came of a fault that was lifted.
func Evidence(felt bool) string {
	if felt {
		return "vDSO: a wrong time was read"
	}
	return "vDSO: nobody read a wrong time"
}

// begin puts a process under the fault.
func (c *Clocks) begin(p *process) error {
	r := c.of[p.pid]
	if r == nil || !p.changed() {
		r = read(p.pid)
		if c.of == nil {
			c.of = map[int]*reading{}
		}
		c.of[p.pid] = r
	}
	_, err := p.change(r, func() { r.impose(c.fault) })
	return err
}

// turnsWithin is how long a process may take to become another program: in the middle of
// that its memory is neither's.
const turnsWithin = time.Second

// each does something to a process and to all that it has started and that still run. It is
// done again where it failed, so that twice has to be as good as once.
func each(pid int, do func(*process) error) (err error) {
	for _, pid := range proctree.Of(pid) {
		began := time.Now()
		e := with(pid, do)
		for e != nil && !ended(pid) && time.Since(began) < turnsWithin {
			time.Sleep(time.Millisecond)
			e = with(pid, do)
		}
		if e != nil && !ended(pid) {
			err = errors.Join(err, fmt.Errorf("change its clock: %w", e))
		}
	}
	return err
}

func with(pid int, do func(*process) error) error {
	p, err := open(pid)
	if err != nil {
		return err
	}
	defer p.close()
	return do(p)
}

// statOf returns what the kernel says of a process or thread, from its state on.
func statOf(id int) []string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", id))
	_, fields, _ := strings.Cut(string(stat[bytes.LastIndexByte(stat, ')')+1:]), " ") // the name, in brackets, may hold anything
	return strings.Fields(fields)
}

// ended tells that a process has, or is about to.
func ended(pid int) bool {
	stat := statOf(pid)
	return len(stat) == 0 || stat[0] == "Z" || stat[0] == "X"
}

// isGo tells whether a process runs a Go program.
func isGo(pid int) bool {
	_, err := buildinfo.ReadFile(fmt.Sprintf("/proc/%d/exe", pid))
	return err == nil
}

// Can says what this machine lacks for it, or nil.
var Can = sync.OnceValue(func() error {
	if err := try(); err != nil {
		return fmt.Errorf("a broker cannot have a wrong clock of its own here: %w", err)
	}
	return nil
})

// try sets the clock of some process wrong.
func try() error {
	cmd := exec.Command("sleep", "60")
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	var c Clocks
	return c.Impose(faults.Fault{Ref: 1, Kind: faults.ClockJump, Offset: 1}, cmd.Process.Pid)
}
