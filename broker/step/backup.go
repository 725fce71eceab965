package step

// The requests that together take a backup. They write only no-op log entries. Between them,
// the node keeps only the messages that are moved to or from a dead-letter topic.
const (
	// ReqBarrier succeeds once this node has applied every entry that a group had committed
	// when the request arrived. It needs a majority.
	ReqBarrier RequestKind = iota + 64
	// ReqCheckpoint returns the state of a group in Reply.Checkpoint.
	ReqCheckpoint
	// ReqCopy returns the first few of the stored messages in Range, in Reply.Copies.
	ReqCopy
)

// The error codes of the backup requests that are not worth a retry.
const (
	CodeQuarantined = "QUARANTINED"
	CodeMovesMissed = "MOVED_MESSAGES_MISSED"
	CodeUnreadable  = "MESSAGE_UNREADABLE"
)

// Range is the offsets From ≤ x < UpTo of a partition.
type Range struct {
	Group, Partition uint32
	From, UpTo       uint64
}

// Checkpoint is the state of one group, without its messages.
type Checkpoint struct {
	State   []byte  // Encoded by package state.
	LogTime int64   // The group's clock when the checkpoint was taken, in ns.
	Wall    int64   // The wall time when the checkpoint was taken, in ns since the Unix epoch.
	Ranges  []Range // The offsets that contain the group's unfinished messages.

	// The remaining fields are set only for the metadata group.
	Groups uint32 // Number of data groups.
	Backup uint64 // A new value for Request.Backup. Asking for the metadata with that value ends the backup.
	Node   uint64 // ID of the node that responded.
}

// Copies is the result of ReqCopy. It has every message below UpTo in the requested range
// that a channel still needs.
type Copies struct {
	Encoded []byte // The messages, encoded by state.AppendCopies.
	Count   int
	UpTo    uint64
}
