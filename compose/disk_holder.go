package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"pestle/compose/internal/holder"
)

// This file creates the container that holds the disks of a run. It is the only one with CAP_SYS_ADMIN.

// disksName ends the container's name. It outlives a killed harness, because a device's number is
// reused while a volume may still name it.
const disksName = "loop.disks"

// heldDisks describes the disks of a holder.
type heldDisks struct {
	options  []map[string]string // by the number of a disk, the options with which the local driver mounts it
	noFaults string              // a clause that says why the disks that need the FUSE file system lack it, or ""
}

// startDisks starts the container that holds the disks, which must be numbered from 0. It can load and
// save the directories in copies, unless that is "".
func (o *runObjects) startDisks(ctx context.Context, disks []holder.Layers, copies string) (held heldDisks, err error) {
	volume, err := o.startHolder(ctx, copies)
	if err != nil {
		return held, err
	}
	client, err := o.dialHolder(ctx)
	if err != nil {
		return held, err
	}
	defer client.Close() //nolint:errcheck // its calls have returned their own errors
	for _, layers := range disks {
		added, err := client.Add(ctx, layers)
		if err != nil {
			return heldDisks{}, err
		}
		held.options = append(held.options, map[string]string{"type": added.FileSystem, "device": holder.Link(volume, layers.Disk)})
		held.noFaults = cmp.Or(held.noFaults, added.NoFaults)
	}
	if held.noFaults != "" {
		held.noFaults = "the engine's machine needs Linux 5.15 and the module fuse (" + held.noFaults + ")"
	}
	return held, nil
}

// startHolder returns the path of the holder's volume on the engine's machine.
func (o *runObjects) startHolder(ctx context.Context, copies string) (volume string, err error) {
	const loopDevices, fuseDevice = "b 7:* rwm", "c 10:229 rwm"
	host := o.hardened(container.HostConfig{
		NetworkMode: "none",
		CapAdd:      []string{"SYS_ADMIN", "MKNOD", "DAC_OVERRIDE", "CHOWN", "FOWNER", "FSETID"}, // the last four let it act for any user of a broker
		Mounts:      []mount.Mount{{Type: mount.TypeVolume, Target: holder.Dir}},
		Resources: container.Resources{
			Devices:           []container.DeviceMapping{{PathOnHost: "/dev/loop-control", PathInContainer: "/dev/loop-control", CgroupPermissions: "rw"}},
			DeviceCgroupRules: []string{loopDevices, fuseDevice},
		},
	})
	if copies != "" {
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: copies, Target: holder.Copies})
	}
	host.SecurityOpt = append(host.SecurityOpt, "apparmor=unconfined", "label=disable") // AppArmor's default profile forbids mounts, and SELinux's also loop devices
	host.LogConfig = container.LogConfig{Type: "none"}                                  // its output is its answers
	config := &container.Config{Image: o.image, Cmd: []string{InsideCommand, disksTask}, Labels: o.labels, OpenStdin: true}
	made, err := o.engine.api.ContainerCreate(ctx, config, host, nil, nil, o.name(disksName))
	if err == nil {
		err = o.engine.start(ctx, made.ID)
	}
	if err != nil {
		return "", err
	}
	seen, err := o.engine.api.ContainerInspect(ctx, made.ID)
	if err != nil {
		return "", err
	}
	at := slices.IndexFunc(seen.Mounts, func(m container.MountPoint) bool { return m.Destination == holder.Dir })
	if at < 0 {
		return "", errors.New("the engine does not say where it keeps a volume")
	}
	return seen.Mounts[at].Source, nil
}

// tryMount has the engine mount a disk, in a container that ends at once.
func (o *runObjects) tryMount(ctx context.Context, options map[string]string) error {
	const name = "trial.disk"
	disk := mount.Mount{Type: mount.TypeVolume, Source: o.name(name), Target: holder.Dir, VolumeOptions: &mount.VolumeOptions{
		Labels: o.labels, DriverConfig: &mount.Driver{Name: "local", Options: options},
	}}
	host := o.hardened(container.HostConfig{NetworkMode: "none", Mounts: []mount.Mount{disk}})
	made, err := o.engine.api.ContainerCreate(ctx, &container.Config{Image: o.image, Cmd: []string{"--version"}, Labels: o.labels}, host, nil, nil, o.name(name))
	if err != nil {
		return err
	}
	return o.engine.start(ctx, made.ID)
}

// dialHolder connects to the container that holds the disks.
func (o *runObjects) dialHolder(ctx context.Context) (*holder.Client, error) {
	streams, err := o.engine.attach(ctx, o.name(disksName))
	if err != nil {
		return nil, fmt.Errorf("attach to the container of the disks: %w", err)
	}
	return holder.NewClient(struct {
		io.Reader
		io.WriteCloser
	}{standardOutput(streams), streams.Conn}), nil
}

// releaseDisks ends the faults of a holder's disks, so that the containers that use them can be killed.
func (e *Engine) releaseDisks(ctx context.Context, name string) {
	_ = e.api.ContainerKill(ctx, name, strconv.Itoa(int(holder.ReleaseSignal))) // a holder that has exited blocks nothing
}
