package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/faults/disk/mount"
	"pestle/run/inject"
)

// imageSize is the capacity of a broker's dedicated disk, in bytes. The image file is
// sparse.
const imageSize = 2 << 30

// volume is a broker's data directory, as mounted in the children's mount namespace.
type volume struct {
	dir string
	mu  sync.Mutex // guards the FUSE mount in the field "over"

	// image is the path of the file system image mounted at the data directory, or "" if
	// there is none. An image allows power-loss faults: data that the kernel has not yet
	// written to it is discarded.
	image string

	// disk holds this broker's disk faults, which a FUSE file system applies. It is nil if
	// the plan has no disk fault for the broker.
	disk *disk.Loose
	over *mount.Mount

	posix bool // the broker may get a power loss that undoes directory changes

	// strictSetup lets such a power loss also remove a file of the first start that is still being
	// written. A system file's broker may never create another file.
	strictSetup bool
}

// makeImage mounts a new file system image over a broker's data directory, with the same
// content, owner and permissions. Only the spawner's children see the mount.
func (n *spawner) makeImage(v *volume) error {
	var was syscall.Stat_t
	if err := syscall.Stat(v.dir, &was); err != nil {
		return fmt.Errorf("stat %s: %w", v.dir, err)
	}
	image := v.dir + ".img"
	file, err := os.Create(image)
	if err != nil {
		return err
	}
	err = errors.Join(file.Truncate(imageSize), file.Close())
	if err == nil {
		err = n.run("mkfs.ext4", "-q", "-F", "-d", v.dir, image)
	}
	if err == nil {
		err = n.run("mount", "-o", "loop", image, v.dir)
	}
	if err != nil {
		return err
	}
	v.image = image
	err = n.do(func() error {
		return errors.Join(os.Chown(v.dir, int(was.Uid), int(was.Gid)), os.Chmod(v.dir, os.FileMode(was.Mode).Perm()))
	})
	if err != nil {
		return err
	}
	return n.run("rmdir", filepath.Join(v.dir, "lost+found")) // brokers do not expect lost+found in their data directory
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

// cutPower simulates a power loss by discarding the volume's unsynced data. The broker must
// have just been killed. It returns a description of what was lost, if that is known.
func (n *spawner) cutPower(v *volume, f faults.Fault, seed uint64) (lost string, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.image == "" {
		return "", fmt.Errorf("cut the power of %s: it has no disk of its own; in the process world, only a broker that Pestle starts has one", f.Target)
	}
	if over := v.over; f.Model != "" {
		v.over = nil
		err = n.do(func() (err error) { lost, err = over.CutPower(f.Model, seed); return err })
	}
	if err := errors.Join(err, n.uncover(v)); err != nil {
		return "", err
	}
	if err := n.remount(v); err != nil {
		return "", err
	}
	return lost, n.coverAgain(v)
}

// remount mounts a volume's image again, without the data that the kernel had not written.
func (n *spawner) remount(v *volume) error {
	if err := n.do(func() error { return shutDown(v) }); err != nil {
		return err
	}
	err := n.run("umount", v.dir)
	for end := time.Now().Add(goneWithin); err != nil && time.Now().Before(end); err = n.run("umount", v.dir) {
		time.Sleep(time.Millisecond) // the broker's killed child processes may still have files open
	}
	if err != nil {
		return err
	}
	return n.run("mount", "-o", "loop", v.image, v.dir)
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

// syncVolume makes everything written to the volume so far durable.
func (n *spawner) syncVolume(v *volume) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case v.over != nil && v.strictSetup:
		return v.over.SyncSetup()
	case v.over != nil:
		return v.over.Sync()
	}
	return n.run("sync", "--file-system", v.dir)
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
	program := args[0]
	if _, err := exec.LookPath(program); err != nil {
		program = filepath.Join("/usr/sbin", program) // /usr/sbin is usually only in root's PATH
	}
	var output bytes.Buffer
	cmd := exec.Command(program, args[1:]...)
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
