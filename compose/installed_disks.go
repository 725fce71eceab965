package compose

import (
	"context"
	"fmt"
	"slices"

	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"pestle/faults"
	"pestle/internal/rundir"
)

// This file puts the data directories of installed brokers on disks that can lose power.

// addInstalledDisks gives each broker a disk with the files of its data directory, if the plan has a
// power loss and permits the disks.
func (g *podGroup) addInstalledDisks(ctx context.Context) error {
	plan := g.layout.Plan
	if !plan.PrivilegedDisks || !slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.PowerLoss }) {
		return nil
	}
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	brokers := slices.DeleteFunc(slices.Clone(g.pods), func(p *pod) bool { return p.Role != faults.Broker })
	devices, err := g.objects.startDisks(ctx, len(brokers), rundir.Data(g.layout.Dir, ""))
	if err != nil {
		return errNoDisks(err)
	}
	for number, p := range brokers {
		_, err := g.engine.api.VolumeCreate(ctx, volume.CreateOptions{
			Name: g.diskVolume(p), Driver: "local", Labels: g.objects.labels,
			DriverOpts: map[string]string{"type": "ext4", "device": devices[number]},
		})
		if err != nil {
			return fmt.Errorf("create the volume for the disk of %s: %w", p.Name, err)
		}
		p.disks = map[string]int{rundir.Data(g.layout.Dir, p.Name): number}
	}
	return g.disks.apply(ctx, "load", brokers...)
}

func (g *podGroup) diskVolume(p *pod) string { return g.objects.name(p.Name + "-disk") }

// diskMounts returns the mount of an installed broker's disk, if it has one.
func (g *podGroup) diskMounts(p *pod) (mounts []mount.Mount) {
	for dir := range p.disks {
		mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Source: g.diskVolume(p), Target: dir, VolumeOptions: &mount.VolumeOptions{NoCopy: true}})
	}
	return mounts
}

// endSetupBefore makes the files of the brokers' first start durable if p is the first producer to start,
// as time would have in production.
func (h *Host) endSetupBefore(p *pod) error {
	if p.Role != faults.Producer || h.setupEnded {
		return nil
	}
	h.setupEnded = true
	return h.disks.apply(h.ctx, "sync", h.pods...)
}

// saveDisks ends the brokers that have disks, and copies their files into the run directory.
func (h *Host) saveDisks() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	for _, p := range h.pods {
		if len(p.disks) == 0 || p.process.id == "" {
			continue
		}
		_ = h.engine.api.ContainerKill(ctx, p.process.id, "KILL") // it has usually exited
		if err := h.disks.apply(ctx, "save", p); err != nil {
			return err
		}
	}
	return nil
}
