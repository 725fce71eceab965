package compose

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/docker/docker/api/types/volume"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/quiet"
)

// This file creates the Docker objects that the containers of a Host share.

// createShared creates the image, network and volumes that the run's containers share.
func (h *Host) createShared(ctx context.Context) error {
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	user, err := h.engine.processUser(os.Geteuid(), os.Getegid())
	if err != nil {
		return err
	}
	run := runID(h.layout.Dir)
	h.objects = runObjects{
		engine: h.engine, run: run, dir: h.layout.Dir,
		labels: h.connection.owner.labels(run), user: user,
	}
	o := &h.objects
	o.network = o.name("net")
	if err := ownDirs(h.layout); err != nil {
		return err
	}
	return parallel([]func() error{
		func() (err error) {
			o.image, err = h.engine.provideImage(ctx, h.connection.program, run, o.labels)
			return err
		},
		func() (err error) {
			o.subnet, err = h.engine.makeNetwork(ctx, o.network, run, o.labels)
			return err
		},
		func() error { return h.makeVolumes(ctx) },
	}, func(step func() error) error { return step() })
}

// makeVolumes creates a bind volume for each part of the run directory that containers
// write to.
func (h *Host) makeVolumes(ctx context.Context) error {
	dirs := map[string]string{"history": "history", "state": "state", "quiet": quiet.Dir}
	for _, p := range h.layout.Processes {
		if p.Role == faults.Broker && !h.isInstalled(p) {
			dirs[p.Name] = filepath.Join(rundir.DataDir, p.Name)
		}
	}
	for name, dir := range dirs {
		_, err := h.engine.api.VolumeCreate(ctx, volume.CreateOptions{
			Name: h.objects.name(name), Driver: "local", Labels: h.objects.labels,
			DriverOpts: map[string]string{"type": "none", "o": "bind", "device": filepath.Join(h.layout.Dir, dir)},
		})
		if err != nil {
			return fmt.Errorf("create the volume for %s: %w", dir, err)
		}
	}
	return nil
}

// ordinaryUser is the uid that processes run as when the harness is root, the same as in
// common non-root images. A harness that is not root runs them as its own user, so that it
// can read and remove their files.
const ordinaryUser = 65532

// ownDirs makes the containers' user the owner of the directories that the processes write
// to.
func ownDirs(l driver.Layout) error {
	if os.Geteuid() != 0 {
		return nil // the containers run as this user, who already owns the directories
	}
	dirs := []string{"history", "state"}
	for _, p := range l.Processes {
		if p.Role == faults.Broker {
			dirs = append(dirs, filepath.Join(rundir.DataDir, p.Name))
		}
	}
	for _, dir := range dirs {
		if err := os.Chown(filepath.Join(l.Dir, dir), ordinaryUser, ordinaryUser); err != nil {
			return fmt.Errorf("make the containers' user the owner of %s: %w", dir, err)
		}
	}
	return nil
}
