package process

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/faults/disk/mount"
	"pestle/run/driver"
)

// imageSize is the room of a broker's own disk, in bytes. Its image takes what is
// written.
const imageSize = 2 << 30

// volume is where a broker has its files, in the mounts of the children.
type volume struct {
	dir string
	mu  sync.Mutex // of over

	// image is a file system of the broker's own, mounted there, so that its power can
	// be lost: what the kernel has not written to it yet when the broker is killed is
	// what no sync had made durable. "": the files are in the run directory.
	image string

	// disk is what fails for the broker alone, by a file system over the other; nil:
	// no fault of the plan is about it.
	disk *disk.Loose
	over *mount.Mount
}

// makeImage gives a broker a file system of its own, with what is in its directory.
// Whoever is not born in the nursery goes on seeing the directory as it was.
func (n *nursery) makeImage(v *volume) error {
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
	return n.run("rmdir", filepath.Join(v.dir, "lost+found")) // which brokers do not expect among their files
}

// cover puts the file system over a broker's files that its disk fails by.
func (n *nursery) cover(v *volume) error {
	return n.do(func() (err error) {
		v.over, err = mount.Over(v.dir, v.disk)
		return err
	})
}

// uncover takes it away.
func (n *nursery) uncover(v *volume) error {
	if v.over == nil {
		return nil
	}
	over := v.over
	v.over = nil
	return n.do(over.Close)
}

// cut leaves on a disk what a loss of power does. Its broker has just been killed.
func (n *nursery) cut(v *volume) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := n.uncover(v); err != nil {
		return err
	}
	if err := n.do(func() error { return shutDown(v.dir) }); err != nil {
		return err
	}
	err := n.run("umount", v.dir)
	for end := time.Now().Add(goneWithin); err != nil && time.Now().Before(end); err = n.run("umount", v.dir) {
		time.Sleep(time.Millisecond) // what the broker had started was killed, and is about to close its files
	}
	if err != nil {
		return err
	}
	if err := n.run("mount", "-o", "loop", v.image, v.dir); err != nil || v.disk == nil {
		return err
	}
	if err := n.do(func() error { return v.disk.Rewind(v.dir) }); err != nil {
		return err
	}
	return n.cover(v)
}

// settle has a disk keep what the broker wrote before there were clients: a machine
// that loses its power during the first boot is another story.
func (n *nursery) settle(v *volume) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.over != nil {
		return v.over.Sync()
	}
	return n.run("sync", "--file-system", v.dir)
}

// idle tells the disk whether the broker uses it; one that is killed is not held back.
func (v *volume) idle(idle bool) {
	if v != nil && v.disk != nil {
		v.disk.Idle(idle)
	}
}

func (v *volume) impose(f faults.Fault, seed uint64) (effect, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.over.Impose(f, seed); err != nil {
		return effect{}, err
	}
	return v.look(f)
}

func (v *volume) look(f faults.Fault) (e effect, _ error) {
	for _, now := range v.disk.Faults() {
		if now.Ref != f.Ref {
			continue
		}
		if now.Bites > 0 {
			e.on = []driver.Link{{Process: f.Target}}
		}
		e.evidence = fmt.Sprintf("disk: it bit %d times", now.Bites)
	}
	return e, nil
}

func (v *volume) lift(f faults.Fault) (effect, error) {
	e, _ := v.look(f)
	_, err := v.disk.Lift(f.Ref)
	return e, err
}

// run runs a program of the system among the children, and waits for its end.
func (n *nursery) run(args ...string) error {
	program := args[0]
	if _, err := exec.LookPath(program); err != nil {
		program = filepath.Join("/usr/sbin", program) // which only root has in its PATH
	}
	var said bytes.Buffer
	cmd := exec.Command(program, args[1:]...)
	cmd.Stdout, cmd.Stderr = &said, &said
	err := n.do(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		return fmt.Errorf("%q: %w: %s", args, err, bytes.TrimSpace(said.Bytes()))
	}
	return nil
}
