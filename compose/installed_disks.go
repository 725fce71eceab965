package compose

import (
	"context"
	"fmt"
	"slices"

	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"pestle/compose/internal/holder"
	"pestle/faults"
	"pestle/internal/rundir"
)

// This file puts the data directories of installed brokers on disks that can fail and lose power.

// addInstalledDisks gives each broker a disk with the files of its data directory, if the plan needs
// and permits the disks.
func (g *podGroup) addInstalledDisks(ctx context.Context) error {
	plan := g.layout.Plan
	brokers := slices.DeleteFunc(slices.Clone(g.pods), func(p *pod) bool { return p.Role != faults.Broker })
	losesPower := slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind.Spec().CutsPower })
	fails := slices.ContainsFunc(brokers, func(p *pod) bool { return layersOf(plan, p.Process, 0).Faults })
	if !plan.PrivilegedDisks || !losesPower && !fails {
		return nil
	}
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	var disks []holder.Layers
	for number, p := range brokers {
		layers := layersOf(plan, p.Process, number)
		layers.Copy = p.Name
		disks = append(disks, layers)
	}
	held, err := g.objects.startDisks(ctx, disks, rundir.Data(g.layout.Dir, ""))
	switch {
	case err != nil && losesPower:
		return errNoDisks(err)
	case err != nil:
		g.disks.noFaults = lacksLoopDevices(err)
		return nil
	}
	g.disks.noFaults = held.noFaults
	for number, p := range brokers {
		_, err := g.engine.api.VolumeCreate(ctx, volume.CreateOptions{Name: g.diskVolume(p), Driver: "local", Labels: g.objects.labels, DriverOpts: held.options[number]})
		if err != nil {
			return fmt.Errorf("create the volume for the disk of %s: %w", p.Name, err)
		}
		p.disks = map[string]int{rundir.Data(g.layout.Dir, p.Name): number}
	}
	return nil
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
	return h.disks.endSetup(h.ctx)
}

// saveDisks ends the brokers that have disks, and copies their files into the run directory.
func (h *Host) saveDisks() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	h.cancel() // no exit may cut the power any more
	h.disks.release(ctx)
	return parallel(h.pods, func(p *pod) error {
		if len(p.disks) == 0 || p.process.id == "" {
			return nil
		}
		_ = h.engine.api.ContainerKill(ctx, p.process.id, "KILL") // it has usually exited
		return h.disks.apply(ctx, "save", p, (*holder.Client).Save)
	})
}
