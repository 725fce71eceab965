//go:build amd64 || arm64

package timekeeper

import (
	"errors"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
	"pestle/internal/vdsopatch"
)

// This file makes the clocks that a process reads show the run's time.

func isShifted(clock int32) bool { return clock >= 0 && vdsopatch.ShiftedClocks>>clock&1 == 1 }

// vdsoPatch adds the clock's offset to each time that a process reads through its vDSO.
type vdsoPatch struct{ *vdsopatch.Patch }

func newVDSOPatch() (*vdsoPatch, error) {
	patch, err := vdsopatch.Load()
	return &vdsoPatch{patch}, err
}

func (p *process) patchTarget() vdsopatch.Target {
	return vdsopatch.Target{Memory: p.memory, Address: p.vdso}
}

// apply patches a process that has not run its new program yet.
func (v *vdsoPatch) apply(p *process, offset int64) error {
	p.vdso = vdsopatch.Address(p.pid)
	if p.memory < 0 {
		return errors.New("its memory is closed to its tracer")
	}
	return v.Apply(p.patchTarget(), vdsopatch.Clock{Offset: offset})
}

// find locates the patch that a new process has inherited, and reports whether there is one.
func (v *vdsoPatch) find(p *process) bool {
	p.vdso = vdsopatch.Address(p.pid)
	_, patched := v.Read(p.patchTarget())
	if !patched {
		p.vdso = 0
	}
	return patched
}

func (v *vdsoPatch) publish(p *process, offset int64) {
	_ = v.SetOffset(p.patchTarget(), offset) // fails if the process is exiting or has no patch
}

// The remaining functions answer a program that reads a clock without the vDSO.

func (k *Keeper) enterClockGettime(th *thread, args Arguments) {
	var now unix.Timespec
	clock := int32(args[0])
	if !isShifted(clock) || unix.ClockGettime(clock, &now) != nil {
		return
	}
	if th.process.write(args[1], encodeTime(now.Nano()+k.offset, timespec)) {
		tracee.SetResult(th.tid, 0)
	}
}

func (k *Keeper) enterGettimeofday(th *thread, args Arguments) {
	th.atExit = func(result int64) {
		if result == 0 && args[0] != 0 {
			th.process.write(args[0], encodeTime(machineTime(unix.CLOCK_REALTIME)+k.offset, timeval))
		}
	}
}

func (k *Keeper) enterTime(th *thread, args Arguments) {
	now := machineTime(unix.CLOCK_REALTIME) + k.offset
	if args[0] == 0 || th.process.write(args[0], encodeTime(now, timespec)[:8]) {
		tracee.SetResult(th.tid, now/second)
	}
}
