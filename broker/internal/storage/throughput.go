package storage

import "pestle/broker/step"

// An overloaded disk takes long for a sync because the sync is large. That must not pass for a hung disk.

const (
	largeSync = 8 << 10 // Size from which the time of a sync says something about the disk's throughput.
	// maxTransfer is the longest time that the size of a sync can explain.
	maxTransfer = 1400 * step.Millisecond
)

// throughput follows the sizes and the times of the syncs.
type throughput struct {
	written int64 // Bytes written since the last sync began.
	syncing int64 // Bytes of the outstanding sync.
	synced  int64 // Bytes of all completed syncs.

	bytes, took int64 // The last large sync that did not hang.
}

// transfer returns the time that the bytes of the outstanding sync should take, in ns.
func (t *throughput) transfer() int64 {
	if t.bytes == 0 {
		return 0
	}
	return min(t.took/t.bytes*t.syncing, maxTransfer)
}

func (t *throughput) begin() {
	t.syncing = t.written
	t.written = 0
}

// end records that the outstanding sync has ended after some time.
func (t *throughput) end(took int64, hung bool) {
	if t.syncing >= largeSync && !hung {
		t.bytes = t.syncing
		t.took = took
	}
	t.synced += t.syncing
	t.syncing = 0
}

// SyncedBytes returns the bytes of all completed syncs, and of the outstanding one if it has lasted at least the
// given time, in ns.
func (w *Writer) SyncedBytes(lasted int64) int64 {
	if w.Waits() >= lasted {
		return w.throughput.synced + w.throughput.syncing
	}
	return w.throughput.synced
}

// busyTicks is the time from which a large sync shows that the disk is busy. An election waits for up to four
// syncs in a row, and they must fit into its timeout of 16 ticks.
const busyTicks = 4

// IsBusy reports whether a large sync has occupied the disk for so long that an election might time out.
func (w *Writer) IsBusy() bool {
	return w.throughput.syncing >= largeSync && w.Waits() >= busyTicks*w.Config.Tick
}

// hangTicks is how long the disk may be late before it counts as hung. A leader then transfers its groups, so
// it is no longer than the followers would wait for a silent leader.
const hangTicks = 24

// Hangs reports whether the Writer has waited for the disk far longer than the size of its write explains.
func (w *Writer) Hangs() bool {
	return w.Waits() >= hangTicks*w.Config.Tick+w.throughput.transfer()
}
