package driver

import "pestle/run/internal/sweep/fileops"

// This file passes the calls sync and syncfs on to a broker's FUSE disk, which the kernel does not tell of them.

// SyncTracer is a FileTracer whose brokers can have a FUSE disk.
type SyncTracer interface {
	// TraceSyncs makes a broker's next starts report only sync and syncfs.
	TraceSyncs(broker string)
	// SyncDisk makes everything that a broker has written durable.
	SyncDisk(broker string) error
}

// followsSyncs reports whether every start of a broker is traced for sync and syncfs.
func (l *runner) followsSyncs() bool {
	_, hasDisks := l.Host.(SyncTracer)
	return hasDisks && l.Plan.TracesSyncs() && l.cannotTrace() == ""
}

// honourSync makes a broker's data durable if the call that it is about to make does so. It runs outside the
// main loop.
func (l *runner) honourSync(c fileops.Call) {
	host, hasDisks := l.Host.(SyncTracer)
	if !hasDisks || !c.SyncsFileSystem {
		return
	}
	if err := host.SyncDisk(c.Broker); err != nil {
		l.post(func() { l.check(err) })
	}
}
