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
)

// This file injects the faults that kill a broker and then change its files: power-loss and
// file-damage.

// crash kills the target of f. Its files are changed before its exit is reported.
func (h *Host) crash(f faults.Fault) {
	var err error
	if f.Kind == faults.FileDamage {
		if err = h.spawner.findFiles(h.volumeOf(f.Target), f); errors.Is(err, disk.ErrNoFile) {
			err = fmt.Errorf("%w: %w", driver.ErrNoEffect, err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c := h.children[f.Target]; err == nil {
		if err = c.signal(syscall.SIGKILL); err == nil {
			c.crashedBy = &f
		}
		h.volumes[f.Target].idle(true)
	}
	h.dispatcher.Report(driver.Actuation{Ref: f.Ref, Edge: driver.Imposed, Err: err})
}

// changeFiles completes f after its target has exited. It describes the changes if they are known.
func (h *Host) changeFiles(f faults.Fault) (string, error) {
	v, seed := h.volumeOf(f.Target), h.layout.Plan.SeedOf(f)
	if f.Kind == faults.PowerLoss {
		if found, _ := h.losses.Of(f.Target); found != ondisk.Messages {
			h.losses.Add(f.Target, v.survey())
		}
		return h.spawner.cutPower(v, f, seed)
	}
	return h.spawner.damageFiles(v, f, seed)
}

// DiskGaps returns a note if some of the brokers lost power without messages on their disks.
func (h *Host) DiskGaps(brokers []string) []gap.Gap {
	return h.losses.Gaps(brokers, "let the broker store its messages in the data directory that Pestle gives it")
}

// volumeOf returns a broker's volume, which may be a plain directory.
func (h *Host) volumeOf(broker string) *volume {
	return cmp.Or(h.volumes[broker], &volume{dir: h.dataDir(broker)})
}

// findFiles returns disk.ErrNoFile if the volume has nothing that f could damage.
func (n *spawner) findFiles(v *volume, f faults.Fault) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	dir := v.dir
	if v.over != nil {
		dir = v.over.Real()
	}
	return n.do(func() error { _, err := disk.MatchingFiles(dir, f); return err })
}

// damageFiles damages the files of a broker that has exited.
func (n *spawner) damageFiles(v *volume, f faults.Fault, seed uint64) (changes string, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := n.uncover(v); err != nil {
		return "", err
	}
	err = n.do(func() (err error) { changes, err = disk.DamageFiles(v.dir, f, seed); return err })
	if errors.Is(err, disk.ErrNoFile) { // the broker removed the files just before it was killed
		changes, err = err.Error(), nil
	}
	if err == nil && v.real != nil { // a later power loss must not undo the damage
		err = v.real.Flush()
	}
	return changes, errors.Join(err, n.coverAgain(v))
}
