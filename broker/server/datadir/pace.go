package datadir

import "time"

// Filling a file with zeros at full speed occupies the disk for some hundred milliseconds, and
// the journal's syncs queue behind it. All nodes of a cluster do so at the same moment, so no
// majority is spared. A file that is not needed soon is therefore filled in small, spaced steps.
const (
	pacedBlock = 64 << 10              // bytes per step
	pacedRest  = 10 * time.Millisecond // pause before each step

	// pacedLead is how many bytes must be zeroed for each byte that the journal grows. The core
	// needs the file soon once the journal has grown by an eighth of a file.
	pacedLead = 8
)

// PaceCreation sets whether the file that is being created may be filled slowly. By default it
// may not. The call takes effect within one step.
func (d *Disk) PaceCreation(on bool) { d.paced.Store(on) }

// awaitZeroBlock returns how many bytes of a new file to zero next, after a pause if there is
// time for one. The result does not exceed most.
func (d *Disk) awaitZeroBlock(zeroed, most int64) int64 {
	if !d.paced.Load() || zeroed < pacedLead*d.written.Load() {
		return most
	}
	time.Sleep(pacedRest)
	return min(pacedBlock, most)
}
