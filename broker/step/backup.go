package step

// The requests that together take a backup. They write only no-op log entries.
const (
	// ReqBarrier succeeds once this node has applied every entry that a group had committed
	// when the request arrived. It needs a majority.
	ReqBarrier RequestKind = iota + 64
	// ReqStartBackup makes the node keep all messages, and record which are finished. Reply.Checkpoint
	// has no state.
	ReqStartBackup
	// ReqCheckpoint returns the state of a group in Reply.Checkpoint, without the finishes since
	// ReqStartBackup. That of the metadata comes last. The node then keeps only the messages that the
	// checkpoints need.
	ReqCheckpoint
	// ReqCopy returns the message at Range.From and a few after it, in Reply.Copies. The node lets go
	// of the earlier ones, and of the partition of the previous request.
	ReqCopy
	// ReqEndBackup lets go of all messages.
	ReqEndBackup
)

// The error codes of the backup requests that are not worth a retry.
const (
	CodeQuarantined = "QUARANTINED"
	CodeInterrupted = "BACKUP_INTERRUPTED"
	CodeUnreadable  = "MESSAGE_UNREADABLE"
)

// Range is the offsets From ≤ x < UpTo of a partition.
type Range struct {
	Group, Partition uint32
	From, UpTo       uint64
}

// Checkpoint is the state of one group, without its messages.
type Checkpoint struct {
	State   []byte // Encoded by package state.
	LogTime int64  // The group's clock when the checkpoint was taken, in ns.
	Wall    int64  // The wall time when the checkpoint was taken, in ns since the Unix epoch.

	// The remaining fields are set only by ReqStartBackup.
	Groups uint32 // Number of data groups.
	Backup uint64 // A new value for Request.Backup.
	Node   uint64 // ID of the node that responded.
}

// Copies is the result of ReqCopy.
type Copies struct {
	Encoded []byte // The messages, encoded by state.AppendCopies. Unreadable ones after the first are left out.
	// SkipTo is set instead if a stopped node knows that the messages below this offset were finished.
	SkipTo uint64
}
