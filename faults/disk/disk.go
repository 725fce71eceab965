package disk

import (
	"sync"

	"pestle/faults"
)

// Disk injects disk faults into operations on file contents. The types Dir and Loose embed
// it and handle the file names.
type Disk struct {
	options Options
	store   store
	unit    int64 // write granularity of the disk, in bytes: a sector or a kernel page

	mu      sync.Mutex
	m       *medium
	frozen  bool
	idle    bool // no process is using the disk, so faults are suspended
	faults  map[faults.Kind]*fault
	changed chan struct{} // closed and replaced whenever a fault is healed

	contents map[uint64]*fileContent // by file number
}

// store locates the real files of a Disk and records changes to their durability state.
type store interface {
	link(file uint64) string // a path at which the real file can be opened
	note(r record) error     // applies r to the model of what is durable
}
