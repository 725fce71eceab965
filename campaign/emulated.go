package campaign

import (
	"context"
	"errors"

	"pestle/checker"
	"pestle/reports"
	"pestle/run/vm"
	"pestle/scenarios"
)

// runEmulated runs the plan in an emulated machine. It checks the history afterwards, because
// checking is much faster on the host.
func runEmulated(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	r, err := vm.Run(ctx, vm.Options{Plan: plan, Noise: o.Noise, Dir: o.Dir, Program: o.Program, Progress: o.Progress, Replay: o.Replay})
	how := resultOf(r.Outcome)
	if r.ImageHash != "" {
		how.vm = &reports.VM{
			QEMU: r.Image.QEMU.Version, QEMUHash: r.Image.QEMU.Hash, Kernel: r.Image.Kernel.Version, KernelHash: r.Image.Kernel.Hash,
			ImageHash: r.ImageHash, HistoryHash: r.HistoryHash, GuestTime: int64(r.GuestTime), CPUTime: int64(r.CPUTime),
		}
	}
	if !r.Complete {
		return how, err // the history files end at different times, which could look like a violation
	}
	return how, errors.Join(err, checkSaved(o.Dir, check))
}
