package powerloss

import (
	"math/bits"

	"pestle/history/random"
)

// The units, in bytes, in which unsynced data survives or is lost in a power loss.
const (
	SectorSize = 512  // the unit that the medium writes atomically
	PageSize   = 4096 // the unit that the kernel writes back
)

// MaxPending is the most operations that stay unsynced. Beyond that, a disk makes the older half
// durable, as the kernel's background writeback does.
const MaxPending = 4096

// Policy is a model of which unsynced data survives a power loss.
type Policy uint8

// The models of a power loss, from the mildest to the harshest.
const (
	Prefix   Policy = iota // a prefix of the operations survives
	Paged                  // each page independently keeps a prefix of its writes
	Torn                   // like Paged, but in half of the pages each sector is independent
	Garbled                // like Torn, and some of the torn sectors contain garbage
	Policies               // the number of policies
)

// Lot is the random outcome of one power loss with N unsynced operations. It draws a
// separate cutoff for each directory entry, file size and sector. Operations with an index
// below the cutoff survive there; the others are lost.
type Lot struct {
	Policy Policy
	First  int // number of operations that survive under the Prefix policy
	N      int
	Key    uint64
}

// Draw returns a random power-loss outcome for the given number of pending operations.
func Draw(s *random.Stream, pending int) Lot {
	return Lot{
		Policy: Policy(s.Below(int64(Policies))),
		First:  int(s.Below(int64(pending) + 1)),
		N:      pending,
		Key:    s.Uint64(),
	}
}

// The kinds of disk state that are drawn independently of each other.
const (
	partName uint64 = iota + 1
	partSize
	partPage
	partTorn
	partSector
	partGarbage
)

func (l Lot) hash(part, owner, index uint64) uint64 {
	return random.Mix(random.Mix(random.Mix(l.Key^part)^owner) ^ index)
}

// cut returns how many unsynced operations survive in one directory entry, file size or
// sector. Under the Prefix policy the number is the same everywhere. Otherwise none survive
// in a quarter of the cases, all survive in another quarter, and the rest are uniformly
// random.
func (l Lot) cut(part, owner, index uint64) int {
	if l.Policy == Prefix {
		return l.First
	}
	switch h := l.hash(part, owner, index); h % 4 {
	case 0:
		return 0
	case 1:
		return l.N
	default:
		hi, _ := bits.Mul64(random.Mix(h), uint64(l.N)+1)
		return int(hi)
	}
}

// name returns how many of the pending operations survive for a directory entry.
func (l Lot) name(name uint64) int { return l.cut(partName, name, 0) }

// size returns how many of the pending operations survive for a file's size.
func (l Lot) size(file uint64) int { return l.cut(partSize, file, 0) }

// sector returns how many of the pending operations survive for a sector of a file. All
// sectors of a page share the value, unless the page is torn.
func (l Lot) sector(file uint64, sector int64) int {
	if l.tears(file, sector) {
		return l.cut(partSector, file, uint64(sector))
	}
	return l.cut(partPage, file, pageOf(sector))
}

// garbles reports whether a lost write leaves garbage in the sector.
func (l Lot) garbles(file uint64, sector int64) bool {
	return l.Policy == Garbled && l.tears(file, sector) && l.hash(partGarbage, file, uint64(sector))%2 == 0
}

// tears reports whether the sector's page is torn, so that each of its sectors survives or
// is lost independently.
func (l Lot) tears(file uint64, sector int64) bool {
	return l.Policy >= Torn && l.hash(partTorn, file, pageOf(sector))%2 == 0
}

func pageOf(sector int64) uint64 { return uint64(sector) / (PageSize / SectorSize) }
