package step

import (
	"cmp"

	"pestle/broker/internal/guard"
)

// Thresholds overrides the broker's internal block sizes, batch sizes, windows and quotas.
// They affect speed and memory, but never a guarantee. Production uses the defaults, which
// a zero field selects and which are the constants of the same name in the package that
// uses the field. The simulator makes them tiny, so that a short run crosses them as often
// as a busy broker does in days.
type Thresholds struct {
	BlockSpans    int // Spans of finished offsets in one block. At least 2.
	BlockValues   int // Attempt counts or due times in one block. At least 2.
	BlockSegments int // Index segments in one block. At least 2.
	MinSegment    int // Fewest messages that get an on-disk index page.
	MaxSegment    int // Most messages in an on-disk index page. At most the default.
	HotChunks     int // Index chunks that stay decoded.
	MaxEnded      int // Deletions that a group remembers. It must be equal on all nodes.
	MaxProducers  int // Idempotency keys that the topics of a group share. It must be equal on all nodes.

	StepBudget       int // Messages that all channels together may handle in one step.
	MinBatch         int // Messages that a channel may handle in a step beyond StepBudget.
	LedgerMaxChanges int // Changes of a channel that are proposed without a delay.
	OutputWindow     int // Unsent bytes at which a client gets no more messages.
	MaxUnread        int // Unsent bytes at which a client's commands wait.
	SharedBytes      int // Size from which connections and reads share one copy of a message.

	MaxGathered       int // Bytes of publishes that share one entry.
	ResendBytes       int // Bytes of forwarded proposals that are resent at once.
	AppendBytes       int // Bytes of entries in one Raft message, and applied at once.
	MaxInflight       int // Unacknowledged Raft messages per follower.
	MaxUnanswered     int // Unacknowledged bytes per follower. It is raised to AppendBytes.
	MaxUncommitted    int // Bytes of uncommitted entries at which a leader refuses proposals.
	CatchUpBytes      int // Bytes of entries that a leader keeps beyond LogBytes for a lagging follower that responds.
	RetainedItemBytes int // Largest buffer for the items to one node that is reused.
	FrameBytes        int // Bytes of items in one frame between nodes.
	PieceBytes        int // Bytes of state or messages in one piece of a snapshot.
	PieceMessages     int // Messages in one piece of a snapshot.
	BurstBytes        int // Bytes of data that one step sends to a node.

	MaxRound  int // Bytes that one round of compaction moves.
	MoveMost  int // Messages that one round of compaction moves.
	MoveBytes int // Bytes in one read or record of compaction.
	ReadGap   int // Largest gap in bytes between two bodies that share a read.

	MaxMoves        int // Dead letters of one channel whose move is in progress.
	FirstAsked      int // Consumers that a partition asks for credit at once.
	MaxOldestReads  int // Index pages that are read at once for statistics.
	WakeBatch       int // Relayed consumers that are resumed at once.
	MaxRemembered   int // Finishes of a channel that a node keeps for the next leader. At most the default.
	PiecePartitions int // Partitions whose messages a snapshot requests at once.
	MaxCopyMessages int // Messages that one request of a backup copies.
	MaxCopyBytes    int // Bytes that one request of a backup copies.
	MaxPeekBytes    int // Bytes of messages in one page of a peek.
	MaxReadBytes    int // Bytes of messages in one response to ReqRead.
	ManyTopics      int // Topics above which statistics are collected over several steps.
}

// GuardCounts counts how often each threshold, and each check for a rare state, has decided something.
type GuardCounts = guard.Counts

// sharedBytes is the default of Thresholds.SharedBytes. Copying a smaller message costs less than
// writing it separately.
const sharedBytes = 16 << 10

// Shared returns SharedBytes or its default.
func (t *Thresholds) Shared() int { return cmp.Or(t.SharedBytes, sharedBytes) }

// Origins holds the values from which a new cluster's counters start. Production starts at
// the lowest values, which zero fields select. The simulator starts just below a power of
// two, so that a short run counts like a cluster that has run for years. All nodes of a
// cluster must have the same Origins at every start.
type Origins struct {
	Offset    uint64 // Offset of each partition's first message.
	Index     uint64 // Added to the first Raft index of each group.
	Term      uint64 // Added to the first Raft term of each group.
	File      uint64 // Added to the number of the first journal file.
	Partition uint32 // Number of partition IDs that count as used.
	Channel   uint32 // Number of channel IDs that count as used.
	Ticks     uint64 // Value of Loop.Ticks at each start.
	Token     uint64 // Number of values of Loop.Token that count as used at each start.
}

// NewLoop returns the Loop of a node that is starting, with its counters at their origins.
func NewLoop(cfg Config) *Loop {
	l := &Loop{Config: cfg, Ticks: cfg.Origins.Ticks, lastToken: cfg.Origins.Token}
	if cfg.PoisonBuffers {
		l.Spares.OnPut = Poison
	}
	return l
}
