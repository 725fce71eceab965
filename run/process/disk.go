package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/faults/disk/mount"
	"pestle/internal/loopdisk"
	"pestle/internal/ondisk"
	"pestle/run/inject"
)

// volume is a broker's data directory, as mounted in the children's mount namespace.
type volume struct {
	dir string
	mu  sync.Mutex // guards the fields "real" and "over"

	// real is the disk that is mounted at the data directory, or nil if the broker cannot lose power.
	real *loopdisk.Disk

	// disk holds this broker's disk faults, which a FUSE file system applies. It is nil if
	// the plan has no disk fault for the broker.
	disk *disk.Loose
	over *mount.Mount

	posix bool // the broker may get a power loss that undoes directory changes

	// strictSetup lets such a power loss also remove a file of the first start that is still being
	// written. A system file's broker may never create another file.
	strictSetup bool
}

// addDisk mounts a new disk over a broker's data directory, with the same content, owner and
// permissions. Only the spawner's children see the mount.
func (n *spawner) addDisk(v *volume) error {
	d, err := loopdisk.New(filepath.Dir(v.dir))
	if err != nil {
		return err
	}
	err = d.Load(v.dir)
	if err == nil {
		err = n.do(func() error { return d.Mount(v.dir) })
	}
	if err != nil {
		d.Close()
		return err
	}
	v.real = d
	return nil
}

// release removes a volume's mounts, and leaves the files of its disk in the data directory.
func (n *spawner) release(v *volume) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	err := n.uncover(v)
	d := v.real
	if d == nil {
		return err
	}
	v.real = nil
	defer d.Close()
	if err := errors.Join(err, n.do(func() error { return d.Unmount(v.dir) })); err != nil {
		return err
	}
	return d.Save(v.dir)
}

// cover mounts the fault-injecting file system over a broker's data directory.
func (n *spawner) cover(v *volume) error {
	return n.do(func() (err error) {
		if v.over, err = mount.Over(v.dir, v.disk); err == nil && v.posix {
			v.over.TrackNames()
		}
		return err
	})
}

// uncover unmounts the fault-injecting file system, if it is mounted.
func (n *spawner) uncover(v *volume) error {
	if v.over == nil {
		return nil
	}
	over := v.over
	v.over = nil
	return n.do(over.Close)
}

// survey returns what the broker has written to its disk.
func (v *volume) survey() ondisk.Content {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return ondisk.Nothing
	}
	return ondisk.Survey(v.real.Root(), v.real.SetupEnded())
}

// cutPower simulates a power loss by discarding the volume's unsynced data. The broker must
// have just been killed. It returns a description of what was lost, if that is known.
func (n *spawner) cutPower(v *volume, f faults.Fault, seed uint64) (lost string, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return "", fmt.Errorf("cut the power of %s: it has no disk of its own; in the process world, only a broker that Pestle starts has one", f.Target)
	}
	if over := v.over; over != nil && f.Model != "" {
		v.over = nil
		err = n.do(func() (err error) { lost, err = over.CutPower(f.Model, seed); return err })
	}
	if err := errors.Join(err, n.uncover(v), n.do(func() error { return v.real.Unmount(v.dir) })); err != nil {
		return "", err
	}
	if err := v.real.CutPower(); err != nil {
		return "", err
	}
	if err := n.do(func() error { return v.real.Mount(v.dir) }); err != nil {
		return "", err
	}
	return lost, n.coverAgain(v)
}

// coverAgain mounts the fault-injecting file system, if the volume has one, as after a reboot.
func (n *spawner) coverAgain(v *volume) error {
	if v.disk == nil {
		return nil
	}
	if err := n.do(func() error { return v.disk.Rewind(v.dir) }); err != nil {
		return err
	}
	return n.cover(v)
}

// endSetup makes everything written to the volume's disk so far durable.
func (v *volume) endSetup() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.real == nil {
		return nil
	}
	err := v.real.EndSetup()
	switch {
	case v.over != nil && v.strictSetup:
		return errors.Join(err, v.over.SyncSetup())
	case v.over != nil:
		return errors.Join(err, v.over.Sync())
	}
	return err
}

// idle records whether the broker is down. While it is, disk faults do not block file
// operations, which would keep a killed broker from exiting.
func (v *volume) idle(idle bool) {
	if v != nil && v.disk != nil {
		v.disk.Idle(idle)
	}
}

// Inject implements inject.Injector for disk faults.
func (v *volume) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.over.Impose(f, seed); err != nil {
		return inject.Effect{}, err
	}
	return v.Sample(ctx, f)
}

// Sample implements inject.Injector.
func (v *volume) Sample(_ context.Context, f faults.Fault) (e inject.Effect, _ error) {
	for _, now := range v.disk.Faults() {
		if now.Ref == f.Ref {
			e = inject.Effect{On: inject.OnTarget(f, now.Bites > 0), Evidence: fmt.Sprintf("disk: hits=%d", now.Bites)}
		}
	}
	return e, nil
}

// Heal implements inject.Injector.
func (v *volume) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	e, _ := v.Sample(ctx, f)
	_, err := v.disk.Lift(f.Ref)
	return e, err
}

// run runs a system command in the children's mount namespace and waits for it to exit.
func (n *spawner) run(args ...string) error {
	var output bytes.Buffer
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = &output, &output
	err := n.do(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		return fmt.Errorf("%q: %w: %s", args, err, bytes.TrimSpace(output.Bytes()))
	}
	return nil
}
