package compose

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"pestle/internal/loopdisk"
	"pestle/internal/ondisk"
)

// This file is the container that holds the disks of a run. It is the only one with CAP_SYS_ADMIN.

const (
	// disksName ends the container's name. It outlives a killed harness, because a device's number is
	// reused while a volume may still name it.
	disksName = "loop.disks"

	disksDir    = "/disks" // its volume, which has the disks' space and the links to their devices
	disksCopies = "/data"  // the brokers' data directories on this machine, if it has them
)

// deviceLink returns the symbolic link to a disk's current device, given a path of the volume at disksDir.
func deviceLink(dir, disk string) string { return filepath.Join(dir, disk+".device") }

// serveDisks runs in that container. A line is a verb, the number of a disk, and for some verbs the name
// of a directory in disksCopies.
func serveDisks(in io.Reader, out io.Writer) error {
	disks := map[string]*loopdisk.Disk{}
	return answerLines(in, out, func(line string) (answer string, err error) {
		words := strings.Fields(line)
		verb, name, dir := words[0], words[1], filepath.Join(disksCopies, words[len(words)-1])
		d := disks[name]
		switch verb {
		case "load":
			return "", d.Load(dir)
		case "save":
			return "", d.Save(dir)
		case "wipe":
			return "", d.Wipe()
		case "sync":
			return "", d.EndSetup()
		case "survey":
			return strconv.Itoa(int(ondisk.Survey(d.Root(), d.SetupEnded()))), nil
		case "attach":
			d, err = loopdisk.New(disksDir)
			disks[name] = d
		case "cut":
			err = d.CutPower()
		}
		if err != nil {
			return "", err
		}
		link := deviceLink(disksDir, name)
		return "", errors.Join(os.Symlink(d.Device(), link+".new"), os.Rename(link+".new", link))
	})
}

// startDisks starts the container that holds the disks, and returns the paths of their devices on the
// engine's machine. It can load and save the directories in copies, unless that is "".
func (o *runObjects) startDisks(ctx context.Context, count int, copies string) (devices []string, err error) {
	host := o.hardened(container.HostConfig{
		NetworkMode: "none", CapAdd: []string{"SYS_ADMIN", "MKNOD", "DAC_OVERRIDE"},
		Mounts: []mount.Mount{{Type: mount.TypeVolume, Target: disksDir}},
		Resources: container.Resources{
			Devices:           []container.DeviceMapping{{PathOnHost: "/dev/loop-control", PathInContainer: "/dev/loop-control", CgroupPermissions: "rw"}},
			DeviceCgroupRules: []string{"b 7:* rwm"},
		},
	})
	if copies != "" {
		host.CapAdd = append(host.CapAdd, "CHOWN", "FOWNER")
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: copies, Target: disksCopies})
	}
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
	volume := slices.IndexFunc(seen.Mounts, func(m container.MountPoint) bool { return m.Destination == disksDir })
	if volume < 0 {
		return nil, errors.New("the engine does not say where it keeps a volume")
	}
	holder := newDialogue(streams)
	for number := range count {
		if _, err := holder.ask(ctx, "attach", number); err != nil {
			return nil, err
		}
		devices = append(devices, deviceLink(seen.Mounts[volume].Source, strconv.Itoa(number)))
	}
	return devices, nil
}
