package datadir

import "cmp"

// Tuning overrides the internal thresholds of a Disk. The simulator makes them small, so
// that short runs cross them. A zero field selects the default.
type Tuning struct {
	OpenFiles int   // number of journal files that stay open
	ZeroBlock int64 // bytes of a new file that are zeroed and synced at a time
	LargeSync int64 // average bytes per sync above which new files are preallocated instead of zeroed

	// Pause replaces the real-time wait for a free descriptor. It reports whether the
	// operation should be tried again.
	Pause func() bool
}

func (t Tuning) withDefaults() Tuning {
	t.OpenFiles = cmp.Or(t.OpenFiles, maxOpenFiles)
	t.ZeroBlock = cmp.Or(t.ZeroBlock, zeroBlock)
	t.LargeSync = cmp.Or(t.LargeSync, largeSync)
	return t
}

// zeroBlockFor returns how many bytes of a new file of the given size are zeroed at a time. A
// small ZeroBlock is meant for small files. It would make the file for a large message take
// hundreds of syncs, which it never does with the default.
func (t Tuning) zeroBlockFor(size int64) int64 {
	const mostSmallBlocks = 8
	return min(size, max(t.ZeroBlock, min(size/mostSmallBlocks, zeroBlock)))
}
