package process

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/run/driver"
	"pestle/run/inject"
)

// This file injects the faults that kill a broker and then change its files: power-loss and
// file-damage.

// crash kills the target of f. Its files are changed before its exit is reported.
func (h *Host) crash(f faults.Fault) {
	var err error
	if f.Kind == faults.FileDamage {
		if err = h.volumeOf(f.Target).FindFiles(f); errors.Is(err, disk.ErrNoFile) {
			err = fmt.Errorf("%w: %w", driver.ErrNoEffect, err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c := h.children[f.Target]; err == nil {
		if err = c.signal(syscall.SIGKILL); err == nil {
			c.crashedBy = &f
		}
		h.volumes[f.Target].Idle(true)
	}
	h.dispatcher.Report(driver.Actuation{Ref: f.Ref, Edge: driver.Imposed, Err: err})
}

// changeFiles completes f after its target has exited. It describes the changes if they are known.
func (h *Host) changeFiles(f faults.Fault) (string, error) {
	v, seed := h.volumeOf(f.Target), h.layout.Plan.SeedOf(f)
	if f.Kind.Spec().CutsPower {
		if found, _ := h.losses.Of(f.Target); found != ondisk.Messages {
			h.losses.Add(f.Target, v.Survey())
		}
		return v.CutPower(f, seed)
	}
	return v.DamageFiles(f, seed)
}

// DiskGaps returns a note if some of the brokers lost power without messages on their disks.
func (h *Host) DiskGaps(brokers []string) []gap.Gap {
	return h.losses.Gaps(brokers, "let the broker store its messages in the data directory that Pestle gives it")
}

// volumeOf returns a broker's volume, which may be a plain directory.
func (h *Host) volumeOf(broker string) *inject.Volume {
	return cmp.Or(h.volumes[broker], &inject.Volume{Dir: h.dataDir(broker), InNamespace: h.spawner.do})
}
