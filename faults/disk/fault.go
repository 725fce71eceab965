package disk

import (
	"errors"
	"fmt"

	"pestle/faults"
	"pestle/history/random"
)

// fault is the state of an active disk fault.
type fault struct {
	faults.Fault
	draw *random.Stream
	left int64 // operations still to fail, for faults that have a Count
	hits int64

	metMessages bool
}

// Imposed describes an active fault. Bites counts how often the fault affected an operation
// or the stored data.
type Imposed struct {
	Ref   int         `json:"ref"`
	Kind  faults.Kind `json:"kind"`
	Bites int64       `json:"bites"`

	MetMessages bool `json:"met_messages,omitempty"` // it has failed a call on a file that holds messages
}

// Does reports whether Impose can inject faults of kind k. A power loss is injected with
// Dir.PowerLoss instead.
func Does(k faults.Kind) bool {
	switch k {
	case faults.DiskFull, faults.DiskSlow, faults.DiskStuck, faults.DiskReadError, faults.DiskWriteShort,
		faults.FsyncError, faults.BitRot, faults.MisdirectedWrite, faults.LostWrite:
		return true
	}
	return false
}

// ErrUnderWay means that another fault of the same kind is active and must be healed first.
var ErrUnderWay = errors.New("another fault of the same kind is still active")

// Impose injects the disk fault f. The seed determines all of its random choices. Injecting
// the same fault again does nothing, and damage that it caused before a restart is left as
// it is. Impose returns ErrUnderWay if another fault of the same kind is active.
func (d *Disk) Impose(f faults.Fault, seed uint64) error {
	if err := check(f); err != nil {
		return err
	}
	d.lock()
	defer d.mu.Unlock()
	if now := d.faults[f.Kind]; now != nil {
		if now.Ref == f.Ref {
			return nil
		}
		return fmt.Errorf("inject %s (fault %d): %w; heal fault %d first", f.Kind, f.Ref, ErrUnderWay, now.Ref)
	}
	state := &fault{Fault: f, left: f.Count, draw: random.New(seed, string(f.Kind))}
	d.faults[f.Kind] = state
	if f.Kind != faults.BitRot || len(d.m.damaged(f.Ref)) > 0 {
		return nil
	}
	if err := d.flipBits(state); err != nil {
		delete(d.faults, f.Kind)
		return err
	}
	return nil
}

// check returns an error if f is not a disk fault with valid parameters.
func check(f faults.Fault) error {
	spec, known := faults.Find(f.Kind)
	if !known || !Does(f.Kind) {
		return fmt.Errorf("inject %q: not a disk fault", f.Kind)
	}
	if f.Ref < 1 {
		return fmt.Errorf("inject %s: the fault number (ref) is %d; faults are numbered from 1", f.Kind, f.Ref)
	}
	for _, p := range spec.Params {
		if p.Unit == faults.NoNumber {
			continue
		}
		if v := f.Value(p.Name); v < p.Min || v > p.Max {
			return fmt.Errorf("inject %s: %s is %d; it must be between %d and %d", f.Kind, p.Name, v, p.Min, p.Max)
		}
	}
	return nil
}

// Lift heals a fault and returns how often it took effect in this process. It restores data
// damaged by bit rot, lost writes or misdirected writes, unless that data was overwritten
// since. Healing an unknown fault is not an error.
func (d *Disk) Lift(ref int) (bites int64, err error) {
	d.lock()
	defer d.mu.Unlock()
	for kind, f := range d.faults {
		if f.Ref == ref {
			bites = f.hits
			delete(d.faults, kind)
			d.wake()
		}
	}
	return bites, d.heal(ref)
}

// wake wakes all operations that a fault is blocking, so that they check the faults again.
func (d *Disk) wake() {
	close(d.changed)
	d.changed = make(chan struct{})
}

// Faults returns the active faults, ordered by kind as in faults.Kinds. It works even after
// a power loss.
func (d *Disk) Faults() []Imposed {
	d.mu.Lock()
	defer d.mu.Unlock()
	list := []Imposed{}
	for _, spec := range faults.Kinds() {
		if f := d.faults[spec.Kind]; f != nil {
			list = append(list, Imposed{f.Ref, f.Kind, f.hits, f.metMessages})
		}
	}
	return list
}

// shouldInject reports whether an active fault of this kind affects the current operation.
// If so, it records that the fault took effect.
func (d *Disk) shouldInject(kind faults.Kind) bool { return d.shouldFail(kind, noFile) }

// shouldFail is shouldInject for a fault that can be aimed at the files that hold messages.
func (d *Disk) shouldFail(kind faults.Kind, holdsMessages subject) bool {
	f := d.faults[kind]
	if f == nil || d.idle || f.Rate != 0 && !f.draw.Permille(f.Rate) {
		return false
	}
	if f.Count > 0 && f.left == 0 {
		return false
	}
	meets := holdsMessages()
	if f.Files == faults.MessageFiles && !meets {
		return false
	}
	if f.Count > 0 {
		f.left--
	}
	if meets && !f.metMessages && d.options.MetMessages != nil {
		d.options.MetMessages(f.Ref)
	}
	f.metMessages = f.metMessages || meets
	d.recordHit(f)
	return true
}

// recordHit counts that f took effect. The first time, it notifies the callback in
// Options.Felt.
func (d *Disk) recordHit(f *fault) {
	if f.hits++; f.hits == 1 && d.options.Felt != nil {
		d.options.Felt(f.Ref)
	}
}

// Lying reports whether the disk ignores syncs; see Options.Lying.
func (d *Disk) Lying() bool { return d.options.Lying }
