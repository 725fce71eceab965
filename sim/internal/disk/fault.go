package disk

import (
	"fmt"
	"slices"
)

// Kind is a type of disk fault.
type Kind uint8

// Kinds of disk faults.
const (
	Full        Kind = iota // creating or extending a file fails with "no space left on device"
	ReadError               // reads fail, but the data is intact
	ShortWrite              // a write stores only part of its data and fails
	SyncError               // a sync of dirty data fails and drops the data; see Disk.Sync
	Slow                    // operations take Factor times as long
	Stuck                   // no operation starts until the fault is healed
	Lying                   // file and directory syncs succeed at once but make nothing durable
	BitRot                  // stored bits are flipped as soon as the fault is injected
	Misdirected             // synced data lands at another offset in the file; the intended offset keeps its old bytes
	LostWrite               // synced data never reaches the medium; reads return the old bytes
	kinds
)

// String returns the kind's name in the fault catalog.
func (k Kind) String() string {
	switch k {
	case Full:
		return "disk-full"
	case ReadError:
		return "disk-read-error"
	case ShortWrite:
		return "disk-write-short"
	case SyncError:
		return "fsync-error"
	case Slow:
		return "disk-slow"
	case Stuck:
		return "disk-stuck"
	case Lying:
		return "disk-lying"
	case BitRot:
		return "bit-rot"
	case Misdirected:
		return "misdirected-write"
	case LostWrite:
		return "lost-write"
	}
	return fmt.Sprintf("disk fault %d", uint8(k))
}

// Fault is a failure to inject.
type Fault struct {
	Kind     Kind
	Permille int64 // share of eligible operations affected, 1 to 1000; 0 means all
	Times    int64 // number of operations to affect, or bits to flip; 0 means until healed, or one bit
	Factor   int64 // latency multiplier for Slow, 2 to 10,000; 0 for other kinds

	// Felt, if not nil, is called when the fault first takes effect.
	Felt func()

	// These fields are for Full, ShortWrite and SyncError.
	OnlyMessages bool   // only the calls on files that hold the workload's messages are eligible
	MetMessages  func() // if not nil, it is called in place of Felt when the first such call fails
}

// fault is the current state of one kind of fault.
type fault struct {
	Fault
	on   bool
	hits int64
}

// Inject activates a fault, replacing any fault of the same kind. It panics if f is
// invalid; see the fields of Fault.
func (d *Disk) Inject(f Fault) {
	if f.Kind >= kinds || f.Permille < 0 || f.Permille > 1000 || f.Times < 0 {
		panic(fmt.Sprintf("disk: invalid fault %s (Permille %d, Times %d): the kind must be known, Permille 0 to 1000 and Times at least 0", f.Kind, f.Permille, f.Times))
	}
	if f.Kind == Stuck && (f.Permille%1000 != 0 || f.Times != 0) {
		panic("disk: disk-stuck does not support Permille or Times, because the caller would not know when to retry; end it with Heal")
	}
	if slow := f.Kind == Slow; slow && (f.Factor < 2 || f.Factor > 10_000) || !slow && f.Factor != 0 {
		panic(fmt.Sprintf("disk: inject %s with factor %d: it must be 2 to 10000 for %s and 0 for others", f.Kind, f.Factor, Slow))
	}
	state := &d.faults[f.Kind]
	state.Fault, state.on = f, f.Kind != BitRot
	if f.Kind == BitRot {
		for range max(f.Times, 1) {
			d.flipBit()
		}
	}
}

// Heal ends a fault. Data damaged by flipped bits, misdirected writes or lost writes is
// restored, unless it has been overwritten since. Data that a failed or ignored sync did
// not store stays lost.
func (d *Disk) Heal(kind Kind) {
	d.faults[kind].on = false
	d.eachFile(func(f *file) {
		f.damage = slices.DeleteFunc(f.damage, func(s damaged) bool { return s.kind == kind })
	})
}

// HealAll ends every fault.
func (d *Disk) HealAll() {
	for kind := range kinds {
		d.Heal(kind)
	}
}

// Bites returns how often faults of a kind have taken effect, by changing an operation's
// outcome or the stored data, since the disk was created.
func (d *Disk) Bites(kind Kind) int64 { return d.faults[kind].hits }

// recordHit counts that the fault has taken effect.
func (f *fault) recordHit() {
	if f.hits++; f.Felt != nil {
		f.Felt()
		f.Felt = nil
	}
}

// faultHits reports whether a fault of the given kind affects the current operation. If so,
// it records that the fault took effect.
func (d *Disk) faultHits(kind Kind) bool {
	f := &d.faults[kind]
	if !f.on || !d.drawsHit(f) {
		return false
	}
	f.recordHit()
	return true
}

// drawsHit reports whether an active fault affects an eligible operation. If so, it uses up one of Times.
func (d *Disk) drawsHit(f *fault) bool {
	if f.Permille != 0 && !d.faultRand.Permille(f.Permille) {
		return false
	}
	if f.Times > 0 {
		f.Times--
		f.on = f.Times > 0
	}
	return true
}
