package powerloss

import "pestle/history/random"

// Loss counts the outcomes of the unsynced operations in a power loss.
type Loss struct {
	Kept    int64 `json:"kept"`    // operations that survived completely
	Torn    int64 `json:"torn"`    // writes of which only some sectors survived
	Dropped int64 `json:"dropped"` // operations that were lost completely
	Garbage int64 `json:"garbage"` // sectors that were left with garbage
}

// Operation describes a change of a directory, or a write, that is not durable.
type Operation struct {
	IsEntry bool   // It changes a directory, and only Name is set.
	Name    uint64 // Changes with the same name survive in order.

	File  uint64 // The file that is written.
	First int64  // The first sector that is written.
	After []byte // The whole sectors after the write; empty if the file only grows.
}

// Medium is a disk with unsynced operations, which are numbered from 0 in the order of their issue.
// A sector belongs to the file of the operation i.
type Medium interface {
	// Operation describes the operation i.
	Operation(i int) Operation
	// KeepEntry makes a change of a directory durable.
	KeepEntry(i int)
	// KeepSize makes the size that the file had after a write durable.
	KeepSize(i int)
	// KeepSector makes one sector of a write durable. content is that part of After.
	KeepSector(i int, sector int64, content []byte)
	// ReadDurable copies the durable content of a sector into a buffer of zeros.
	ReadDurable(i int, sector int64, into []byte)
	// StoreGarbage replaces the durable content of a sector. It may keep content.
	StoreGarbage(i int, sector int64, content []byte)
}

// Apply makes durable what survives of the medium's l.N operations, and draws any garbage from noise.
// The caller must then discard all that is not durable.
func (l Lot) Apply(m Medium, noise *random.Stream) Loss {
	var loss Loss
	for i := range l.N {
		o := m.Operation(i)
		kept, parts := 0, 1
		if !o.IsEntry {
			var garbled int64
			kept, garbled = l.applyToWrite(m, i, o, noise)
			parts = len(o.After) / SectorSize
			loss.Garbage += garbled
		} else if i < l.name(o.Name) {
			m.KeepEntry(i)
			kept = 1
		}
		switch kept {
		case parts:
			loss.Kept++
		case 0:
			loss.Dropped++
		default:
			loss.Torn++
		}
	}
	return loss
}

// applyToWrite returns the number of the write's sectors that survive, and of those left with garbage.
func (l Lot) applyToWrite(m Medium, i int, o Operation, noise *random.Stream) (kept int, garbled int64) {
	if i < l.size(o.File) {
		m.KeepSize(i)
	}
	for at := 0; at < len(o.After); at += SectorSize {
		sector, after := o.First+int64(at/SectorSize), o.After[at:at+SectorSize]
		switch {
		case i < l.sector(o.File, sector):
			m.KeepSector(i, sector, after)
			kept++
		case l.garbles(o.File, sector):
			content := make([]byte, SectorSize)
			m.ReadDurable(i, sector, content)
			garble(content, after, noise)
			m.StoreGarbage(i, sector, content)
			garbled++
		}
	}
	return kept, garbled
}

// garble puts random values into the bytes of a sector that a lost write would have changed.
func garble(content, after []byte, noise *random.Stream) {
	for i := range content {
		if content[i] != after[i] {
			content[i] = byte(noise.Uint64())
		}
	}
}
