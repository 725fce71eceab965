package inject

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/faults/disk/mount"
	"pestle/faults/proctree"
	"pestle/internal/loopdisk"
	"pestle/internal/ondisk"
)

// Volume is a broker's data directory with up to two layers: a disk that can lose power, and on top of it
// the FUSE file system that applies disk faults. It implements Injector for those faults. It is safe for
// concurrent use once its layers have been added.
type Volume struct {
	Dir string

	// InNamespace runs a step in the mount namespace that is to have the mounts.
	InNamespace func(step func() error) error

	// StrictSetup lets a power loss that undoes directory changes also remove a file of the first start that
	// is still being written. A system file's broker may never create another file.
	StrictSetup bool

	// OnDevice gives the FUSE file system a block device, so that a container engine can mount it.
	OnDevice bool

	mu sync.Mutex // guards the fields "real", "over" and "overDevice"

	// real is the disk that is mounted at the data directory, or nil if the broker cannot lose power.
	real *loopdisk.Disk

	// disk holds this broker's disk faults, which a FUSE file system applies. It is nil if
	// the plan has no disk fault for the broker.
	disk *disk.Loose
	over *mount.Mount

	overDevice string // the path of the device of over; see OnDevice

	posix bool // the broker may get a power loss that undoes directory changes

	metering sync.Mutex // guards server
	server   proctree.ServerMeter
}

// NeedsFUSE reports whether f needs the fault-injecting file system.
func NeedsFUSE(f faults.Fault) bool { return disk.Does(f.Kind) && !f.FailsCall() || f.Model != "" }

// FUSENeeds reports whether some of the faults need that file system for a broker, and whether one of those
// undoes directory changes.
func FUSENeeds(planned []faults.Fault, broker string) (fails, posix bool) {
	for _, f := range planned {
		if f.Target == broker || faults.IsSelector(f.Target) {
			fails, posix = fails || NeedsFUSE(f), posix || f.Model != ""
		}
	}
	return fails, posix
}

// AddDisk mounts a new disk over the data directory, with the same content, owner and permissions.
func (v *Volume) AddDisk() error {
	d, err := loopdisk.New(filepath.Dir(v.Dir))
	if err != nil {
		return err
	}
	err = d.Load(v.Dir)
	if err == nil {
		err = v.InNamespace(func() error { return d.Mount(v.Dir) })
	}
	if err != nil {
		d.Close()
		return err
	}
	v.real = d
	return nil
}

// AddFaults mounts the fault-injecting file system. With posix, a power loss can undo directory changes.
func (v *Volume) AddFaults(posix bool) error {
	v.disk, v.posix = disk.NewLoose(), posix
	err := v.cover()
	if err != nil {
		v.disk = nil
	}
	return err
}

// Release removes the volume's mounts, and leaves the files of its disk in the data directory.
func (v *Volume) Release() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	err := v.uncover()
	d := v.real
	if d == nil {
		return err
	}
	v.real = nil
	defer d.Close()
	if err := errors.Join(err, v.InNamespace(func() error { return d.Unmount(v.Dir) })); err != nil {
		return err
	}
	return d.Save(v.Dir)
}

// cover mounts the fault-injecting file system over a broker's data directory.
func (v *Volume) cover() error {
	return v.InNamespace(func() (err error) {
		v.over, err = v.mountOver()
		if err == nil && v.posix {
			v.over.TrackNames()
		}
		return err
	})
}

// mountOver takes a new device each time, because the old file system keeps its device until its last unmount.
func (v *Volume) mountOver() (*mount.Mount, error) {
	if !v.OnDevice {
		return mount.Over(v.Dir, v.disk)
	}
	device, err := loopdisk.NewPlaceholder(filepath.Dir(v.Dir))
	if err != nil {
		return nil, err
	}
	defer device.Close()
	v.overDevice = device.Name()
	return mount.OverDevice(v.Dir, v.overDevice, v.disk)
}

// Device returns the device and the type with which another process mounts the volume's top layer. The volume
// must have a disk, and OnDevice. The device changes with each power loss and each wipe.
func (v *Volume) Device() (path, fileSystem string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.over != nil {
		return v.overDevice, mount.DeviceType
	}
	return v.real.Device(), "ext4"
}

// Wipe removes all files from the disk of a broker that has exited.
func (v *Volume) Wipe() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.uncover(); err != nil {
		return err
	}
	return errors.Join(v.real.Wipe(), v.coverAgain())
}

// uncover unmounts the fault-injecting file system, if it is mounted.
func (v *Volume) uncover() error {
	if v.over == nil {
		return nil
	}
	over := v.over
	v.over = nil
	return v.InNamespace(over.Close)
}

// Survey returns what the broker has written to its disk.
func (v *Volume) Survey() ondisk.Content {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return ondisk.Nothing
	}
	return ondisk.Survey(v.real.Root(), v.real.SetupEnded())
}

// CutPower simulates a power loss by discarding the volume's unsynced data. The broker must
// have just been killed. It returns a description of what was lost, if that is known.
func (v *Volume) CutPower(f faults.Fault, seed uint64) (lost string, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return "", fmt.Errorf("cut the power of %s: it has no disk of its own; in the process world, only a broker that Pestle starts has one", f.Target)
	}
	if over := v.over; over != nil && f.Model != "" {
		v.over = nil
		err = v.InNamespace(func() (err error) { lost, err = over.CutPower(f.Model, seed); return err })
	}
	if err := errors.Join(err, v.uncover(), v.InNamespace(func() error { return v.real.Unmount(v.Dir) })); err != nil {
		return "", err
	}
	if err := v.real.CutPower(); err != nil {
		return "", err
	}
	if err := v.InNamespace(func() error { return v.real.Mount(v.Dir) }); err != nil {
		return "", err
	}
	return lost, v.coverAgain()
}

// coverAgain mounts the fault-injecting file system, if the volume has one, as after a reboot.
func (v *Volume) coverAgain() error {
	if v.disk == nil {
		return nil
	}
	if err := v.InNamespace(func() error { return v.disk.Rewind(v.Dir) }); err != nil {
		return err
	}
	return v.cover()
}

// EndSetup makes everything written to the volume's disk so far durable.
func (v *Volume) EndSetup() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return nil
	}
	err := v.real.EndSetup()
	switch {
	case v.over != nil && v.StrictSetup:
		return errors.Join(err, v.over.SyncSetup())
	case v.over != nil:
		return errors.Join(err, v.over.Sync())
	}
	return err
}

// SyncFUSE does for the fault-injecting file system, if it is mounted, what syncfs does for any other.
func (v *Volume) SyncFUSE() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.over == nil {
		return nil
	}
	return v.over.Sync()
}

// Idle records whether the broker is down. While it is, disk faults do not block file
// operations, which would keep a killed broker from exiting. v may be nil.
func (v *Volume) Idle(idle bool) {
	if v != nil && v.disk != nil {
		v.disk.Idle(idle)
	}
}

// MeterServer returns how long the server of the FUSE file system, which is this process, ran and waited for a
// CPU for the broker's requests since the last call. v may be nil.
func (v *Volume) MeterServer() (ran, waited time.Duration) {
	if v == nil || v.disk == nil {
		return 0, 0
	}
	v.metering.Lock()
	defer v.metering.Unlock()
	return v.server.Read(v.disk.Requests.Swap(0))
}

// Inject implements Injector for disk faults.
func (v *Volume) Inject(ctx context.Context, f faults.Fault, seed uint64) (Effect, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.over.Impose(f, seed); err != nil {
		return Effect{}, err
	}
	return v.Sample(ctx, f)
}

// Sample implements Injector.
func (v *Volume) Sample(_ context.Context, f faults.Fault) (e Effect, _ error) {
	for _, now := range v.disk.Faults() {
		if now.Ref == f.Ref {
			e = Effect{On: OnTarget(f, now.Bites > 0), MetMessages: now.MetMessages, Evidence: fmt.Sprintf("disk: hits=%d", now.Bites)}
		}
	}
	return e, nil
}

// Heal implements Injector.
func (v *Volume) Heal(ctx context.Context, f faults.Fault) (Effect, error) {
	e, _ := v.Sample(ctx, f)
	_, err := v.disk.Lift(f.Ref)
	return e, err
}

// ActiveFaults returns the disk faults that have not been healed. v may be nil.
func (v *Volume) ActiveFaults() []disk.Imposed {
	if v == nil || v.disk == nil {
		return nil
	}
	return v.disk.Faults()
}

// FindFiles returns disk.ErrNoFile if the volume has nothing that f could damage.
func (v *Volume) FindFiles(f faults.Fault) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	dir := v.Dir
	if v.over != nil {
		dir = v.over.Real()
	}
	return v.InNamespace(func() error { _, err := disk.MatchingFiles(dir, f); return err })
}

// DamageFiles damages the files of a broker that has exited.
func (v *Volume) DamageFiles(f faults.Fault, seed uint64) (changes string, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.uncover(); err != nil {
		return "", err
	}
	err = v.InNamespace(func() (err error) { changes, err = disk.DamageFiles(v.Dir, f, seed); return err })
	if errors.Is(err, disk.ErrNoFile) { // the broker removed the files just before it was killed
		changes, err = err.Error(), nil
	}
	if err == nil && v.real != nil { // a later power loss must not undo the damage
		err = v.real.Flush()
	}
	return changes, errors.Join(err, v.coverAgain())
}
