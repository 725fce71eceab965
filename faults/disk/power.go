package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"pestle/faults/disk/powerloss"
	"pestle/history/random"
)

// PowerLoss simulates a power loss. It rolls the real files back to a possible post-crash
// state, chosen by seed, and all later operations block forever. The caller must then kill
// the process; if that interrupts the rollback, the next Open finishes it. A second call
// does nothing and returns a zero Loss.
func (d *Dir) PowerLoss(seed uint64) (powerloss.Loss, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return powerloss.Loss{}, nil
	}
	d.frozen = true
	l := powerloss.Draw(random.New(seed, "power-loss"), len(d.m.Pending))
	if err := d.ledger.append(&record{Lost: &l}); err != nil {
		return powerloss.Loss{}, err
	}
	loss := d.m.lose(l)
	if err := d.rollBack(); err != nil {
		return loss, err
	}
	return loss, d.ledger.rewrite(d.m)
}

// Lost reports whether PowerLoss has been called.
func (d *Dir) Lost() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.frozen
}

// rollBack restores the real files to their durable state. It can be repeated if it is
// interrupted.
func (d *Dir) rollBack() error {
	for _, file := range d.m.survivors() {
		if err := d.rollBackFile(file); err != nil {
			return fmt.Errorf("roll a file back after a power loss: %w", err)
		}
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(d.m.Names)), maps.Keys(d.m.Durable))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := d.rollBackName(name); err != nil {
			return fmt.Errorf("roll a directory entry back after a power loss: %w", err)
		}
	}
	before := slices.Collect(maps.Keys(d.m.Files))
	d.m.settle()
	for _, file := range before {
		if d.m.Files[file] == nil {
			if err := os.Remove(d.link(file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("delete a file that was lost in a power loss: %w", err)
			}
		}
	}
	return nil
}

func (d *Disk) rollBackFile(file uint64) error {
	node := d.m.Files[file]
	f, err := os.OpenFile(d.store.link(file), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	for _, s := range slices.Sorted(maps.Keys(node.Base)) {
		if _, err := f.WriteAt(whole(node.Base[s]), s*sectorSize); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return errors.Join(f.Truncate(node.DurableSize), f.Close())
}

func (d *Dir) rollBackName(name string) error {
	file := d.m.Durable[name]
	info, err := os.Lstat(d.name(name))
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case file == 0 && err != nil, err == nil && file != 0 && d.is(file, info):
		return nil
	case file == 0:
		return os.Remove(d.name(name))
	default:
		return d.place(file, name)
	}
}
