package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/mount"

	"pestle/compose/internal/disk"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/runclock"
	"pestle/run/inject"
	"pestle/scenarios"
)

// This file cuts the power of a service's volumes.

// disksName ends the name of the container that holds a run's loop devices. It outlives a killed
// harness, because a device's number is reused while a volume may still name it.
const disksName = "loop.disks"

// serveDisks runs in that container.
func serveDisks(in io.Reader, out io.Writer) error {
	disks := map[string]*disk.Disk{}
	return answerLines(in, out, func(line string) (answer string, err error) {
		switch verb, name, _ := strings.Cut(line, " "); verb {
		case "attach":
			disks[name], err = disk.New(name)
			return "", err
		case "sync":
			return "", disks[name].Sync()
		default:
			written, err := disks[name].CutPower()
			return strconv.FormatBool(written), err
		}
	})
}

// startDisks starts the container that holds the disks, and returns the paths of their devices on
// the engine's machine.
func (o *runObjects) startDisks(ctx context.Context, count int) (devices []string, err error) {
	host := o.hardened(container.HostConfig{
		NetworkMode: "none", CapAdd: []string{"SYS_ADMIN", "MKNOD", "DAC_OVERRIDE"},
		Mounts: []mount.Mount{{Type: mount.TypeVolume, Target: disk.Dir}},
		Resources: container.Resources{
			Devices:           []container.DeviceMapping{{PathOnHost: "/dev/loop-control", PathInContainer: "/dev/loop-control", CgroupPermissions: "rw"}},
			DeviceCgroupRules: []string{"b 7:* rwm"},
		},
	})
	host.SecurityOpt = append(host.SecurityOpt, "apparmor=unconfined") // the default profile forbids mounts
	made, err := o.engine.api.ContainerCreate(ctx, &container.Config{Image: o.image, Cmd: []string{InsideCommand, disksTask}, Labels: o.labels, OpenStdin: true}, host, nil, nil, o.name(disksName))
	if err == nil {
		err = o.engine.start(ctx, made.ID)
	}
	if err != nil {
		return nil, err
	}
	streams, err := o.engine.attach(ctx, made.ID)
	if err != nil {
		return nil, err
	}
	defer streams.Close()
	seen, err := o.engine.api.ContainerInspect(ctx, made.ID)
	if err != nil {
		return nil, err
	}
	volume := slices.IndexFunc(seen.Mounts, func(m container.MountPoint) bool { return m.Destination == disk.Dir })
	if volume < 0 {
		return nil, errors.New("the engine does not say where it keeps a volume")
	}
	holder := newDialogue(streams)
	for number := range count {
		if _, err := holder.ask(ctx, "attach", number); err != nil {
			return nil, err
		}
		devices = append(devices, disk.Link(seen.Mounts[volume].Source, strconv.Itoa(number)))
	}
	return devices, nil
}

// attachDisks gives a disk to each volume that can lose power.
func (r *launcher) attachDisks(ctx context.Context, model *stack.Model) error {
	for _, p := range scenarios.Cast(r.Plan) {
		if stack.LosesPower(r.Plan, p) && !slices.ContainsFunc(model.Units, func(u stack.Unit) bool { return u.Process == p.Name && len(u.Disks) > 0 }) {
			return fmt.Errorf("the service %s cannot lose power, because it has no writable volume to itself; name its data directory, as in compose.data: {%[1]s: /var/lib/data}", r.Plan.ServiceOf(p))
		}
	}
	if len(model.Disks) == 0 {
		return nil
	}
	devices, err := r.objects.startDisks(ctx, len(model.Disks))
	if err != nil {
		return fmt.Errorf("this engine cannot inject a power loss: %w; it needs loop devices and must not be rootless, so use another engine or remove power-loss from compose.allow", err)
	}
	for i, device := range devices {
		model.SetDisk(i, device)
	}
	return nil
}

// diskInjector injects power-loss faults into the services of a project.
type diskInjector struct {
	inject.OneShot
	host   *projectHost
	holder *dialogue

	mu      sync.Mutex
	dark    map[*service]bool // the service has not been started since it lost power
	written map[*service]bool // whether a service that lost power had ever written to a disk
}

// sync makes the files of the services' first start durable, as time would have in production.
func (d *diskInjector) sync(ctx context.Context) error {
	defer runclock.Hold()()
	for _, s := range d.host.services {
		for _, number := range s.Disks {
			if d.holder == nil {
				streams, err := d.host.engine.attach(ctx, d.host.objects.name(disksName))
				if err != nil {
					return fmt.Errorf("attach to the container of the disks: %w", err)
				}
				d.holder = newDialogue(streams)
			}
			if _, err := d.holder.ask(ctx, "sync", number); err != nil {
				return fmt.Errorf("sync a volume of %s: %w", s.Service, err)
			}
		}
	}
	return nil
}

// Inject freezes the service, so that it sees no failed write. It then drops its unsynced data, and
// kills it.
func (d *diskInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (inject.Effect, error) {
	s := d.host.serviceOf(f.Target)
	if err := s.pod.process.freeze(ctx, true); err != nil {
		return inject.Effect{}, err
	}
	s.pod.process.powerless.Store(true)
	for _, number := range s.Disks {
		written, err := d.holder.ask(ctx, "cut", number)
		if err != nil {
			return inject.Effect{}, err
		}
		d.mu.Lock()
		d.written[s] = d.written[s] || written == "true"
		d.dark[s] = true
		d.mu.Unlock()
	}
	return inject.Effect{Evidence: "unsynced data dropped in " + s.diskPaths()}, d.host.kill(ctx, s.pod)
}

// checkPower returns an error unless the next start of a service would recover its disks. The engine
// mounts a volume anew only if no container is using it, and the service would be blamed for the
// I/O errors of the old mount.
func (d *diskInjector) checkPower(ctx context.Context, s *service) error {
	d.mu.Lock()
	lostPower := d.dark[s]
	delete(d.dark, s)
	d.mu.Unlock()
	if !lostPower {
		return ctx.Err()
	}
	defer runclock.Hold()()
	api := d.host.engine.api
	seen, err := api.ContainerInspect(ctx, s.pod.process.id)
	if err != nil {
		return err
	}
	for _, m := range seen.Mounts {
		if _, isDisk := s.Disks[m.Destination]; !isDisk {
			continue
		}
		users, err := api.ContainerList(ctx, container.ListOptions{Filters: filters.NewArgs(filters.Arg("volume", m.Name))})
		if err != nil {
			return err
		}
		for _, user := range users {
			if user.ID != seen.ID {
				return fmt.Errorf("the volume %s cannot get its power back, because the container %.12s is using it; start no container on the volumes of a run", m.Name, user.ID)
			}
		}
	}
	return nil
}

// unavailable returns "", because the launcher refuses a run whose disks it cannot provide.
func (d *diskInjector) unavailable(faults.Fault) string { return "" }

func (s *service) diskPaths() string { return strings.Join(slices.Sorted(maps.Keys(s.Disks)), ", ") }

// untested returns a clause for each service whose power losses were no more than kills.
func (d *diskInjector) untested() (list []string) {
	for _, s := range d.host.services {
		if written, lostPower := d.written[s]; lostPower && !written {
			list = append(list, fmt.Sprintf("the power loss of %s was only a kill, because it had written nothing to %s; name its data directory in compose.data", s.Service, s.diskPaths()))
		}
	}
	return list
}
