// Package guard counts how often the broker's thresholds, and its checks for rare states, decide
// something. A simulated campaign reports those that never did, because it says nothing about the
// code behind them. A real broker has no Counts, and pays one comparison with nil.
//
//	if c.Config.Guards.AddIf(guard.MaxMoves, moving >= limit) {
//		return
//	}
package guard

// ID identifies a guard. The zero value is none, and is never reported.
type ID uint8

// The guards. The first ones are the fields of step.Thresholds with the same names.
const (
	_ ID = iota
	HotChunks
	MaxSegment
	MinSegment
	BlockSegments
	BlockSpans
	BlockValues
	MaxEnded
	MaxProducers
	StepBudget
	MinBatch
	LedgerMaxChanges
	MaxUnread
	OutputWindow
	SharedBytes
	MaxGathered
	ResendBytes
	MaxUncommitted
	CatchUpBytes
	FrameBytes
	RetainedItemBytes
	BurstBytes
	PiecePartitions
	PieceBytes
	MaxRound
	MoveMost
	MoveBytes
	ReadGap
	PieceMessages
	MaxCopyMessages
	MaxCopyBytes
	MaxReadBytes
	MaxPeekBytes
	MaxMoves
	FirstAsked
	MaxOldestReads
	WakeBatch
	MaxRemembered
	ManyTopics

	DyingMessageGone        // A message was removed or finished while it waited for its move.
	DyingMessageRevived     // A new policy gave such a message more attempts.
	DeadLetterTopicMissing  // A move had to wait for its topic.
	MoveOutdated            // A channel no longer needed a move when its message had been read.
	MoveRepeated            // A move failed and was queued again.
	SmallEntryPassed        // A small entry passed a full window.
	TooManyDeaths           // A channel reached pause_after_dead.
	DeadLetterEntryOutdated // A seek, removal or deletion came before the entry of a move.
	RedriveNotAgreed        // A redrive waited until all partitions had its setting.
	RedriveHeldUp           // A pause or a limit kept a dead letter from returning.
	RedriveRewound          // A redrive went back to a dead letter whose entry had no effect.
	RedrivePartitionGone    // The partition of a dead letter no longer existed.
	RedriveEntryOutdated    // The entry of a redrive found no dead letter, or no room.
	SeekOvertaken           // A seek was repeated because another one came first.
	SeekWithoutChannel      // A seek met a channel that was being created or deleted.
	KeyInEarlierPartition   // A repeated publish was routed with an earlier partition count.
	KeyShareKept            // A partition kept its share of idempotency keys through growth.
	RoutingAfterAbsence     // A publish waited because its topic might have grown unnoticed.
	PullCancelled           // The client of a waiting HTTP pull had left.
	PullGivenBack           // A pull whose client had left already had messages.
	StrayPartition          // A partition outlived the deletion of its topic.
	StrayChannel            // A deleted channel was still open on a partition.
	AbandonedTwice          // A message became a suspect.
	FinishTooLate           // A late FIN met the next delivery or the move of its message.
	OwnerBarred             // A timeout moved a partition to another consumer.
	OwnerMissing            // A partition lacked its assigned consumer.
	DelayedMessageSpared    // A trim passed over a delayed message.
	LifetimeOnDisk          // A sweep had to read the time to live of a message.
	RelayOverflow           // A relayed message found no room in its connection.
	ReferenceResolved       // A consumer's node took a relayed message from its own journal.
	ReferenceDeclined       // That node could not, and asked the leader for whole messages.

	end
	firstCheck = DyingMessageGone
)

// names returns the name of each guard. That of a threshold is its name in a plan.
func names() [end]string {
	return [end]string{
		HotChunks:               "hot_chunks",
		MaxSegment:              "max_segment",
		MinSegment:              "min_segment",
		BlockSegments:           "block_segments",
		BlockSpans:              "block_spans",
		BlockValues:             "block_values",
		MaxEnded:                "max_ended",
		MaxProducers:            "max_producers",
		StepBudget:              "step_budget",
		MinBatch:                "min_batch",
		LedgerMaxChanges:        "ledger_max_changes",
		MaxUnread:               "max_unread",
		OutputWindow:            "output_window",
		SharedBytes:             "shared_bytes",
		MaxGathered:             "max_gathered",
		ResendBytes:             "resend_bytes",
		MaxUncommitted:          "max_uncommitted",
		CatchUpBytes:            "catch_up_bytes",
		FrameBytes:              "frame_bytes",
		RetainedItemBytes:       "retained_item_bytes",
		BurstBytes:              "burst_bytes",
		PiecePartitions:         "piece_partitions",
		PieceBytes:              "piece_bytes",
		MaxRound:                "max_round",
		MoveMost:                "move_most",
		MoveBytes:               "move_bytes",
		ReadGap:                 "read_gap",
		PieceMessages:           "piece_messages",
		MaxCopyMessages:         "max_copy_messages",
		MaxCopyBytes:            "max_copy_bytes",
		MaxReadBytes:            "max_read_bytes",
		MaxPeekBytes:            "max_peek_bytes",
		MaxMoves:                "max_moves",
		FirstAsked:              "first_asked",
		MaxOldestReads:          "max_oldest_reads",
		WakeBatch:               "wake_batch",
		MaxRemembered:           "max_remembered",
		ManyTopics:              "many_topics",
		DyingMessageGone:        "dying-message-gone",
		DyingMessageRevived:     "dying-message-revived",
		DeadLetterTopicMissing:  "dead-letter-topic-missing",
		MoveOutdated:            "move-outdated",
		MoveRepeated:            "move-repeated",
		SmallEntryPassed:        "small-entry-passed",
		TooManyDeaths:           "too-many-deaths",
		DeadLetterEntryOutdated: "dead-letter-entry-outdated",
		RedriveNotAgreed:        "redrive-not-agreed",
		RedriveHeldUp:           "redrive-held-up",
		RedriveRewound:          "redrive-rewound",
		RedrivePartitionGone:    "redrive-partition-gone",
		RedriveEntryOutdated:    "redrive-entry-outdated",
		SeekOvertaken:           "seek-overtaken",
		SeekWithoutChannel:      "seek-without-channel",
		KeyInEarlierPartition:   "key-in-earlier-partition",
		KeyShareKept:            "key-share-kept",
		RoutingAfterAbsence:     "routing-after-absence",
		PullCancelled:           "pull-cancelled",
		PullGivenBack:           "pull-given-back",
		StrayPartition:          "stray-partition",
		StrayChannel:            "stray-channel",
		AbandonedTwice:          "abandoned-twice",
		FinishTooLate:           "finish-too-late",
		OwnerBarred:             "owner-barred",
		OwnerMissing:            "owner-missing",
		DelayedMessageSpared:    "delayed-message-spared",
		LifetimeOnDisk:          "lifetime-on-disk",
		RelayOverflow:           "relay-overflow",
		ReferenceResolved:       "reference-resolved",
		ReferenceDeclined:       "reference-declined",
	}
}

// Counts holds the number of decisions of each guard. A nil pointer counts nothing.
type Counts [end]int64

// Add counts a decision.
func (c *Counts) Add(id ID) {
	if c != nil {
		c[id]++
	}
}

// AddIf counts a decision if the condition holds, and returns the condition.
func (c *Counts) AddIf(id ID, decides bool) bool {
	if decides {
		c.Add(id)
	}
	return decides
}

// Each calls visit for every guard.
func (c *Counts) Each(visit func(name string, isThreshold bool, times int64)) {
	all := names()
	for id := ID(1); id < end; id++ {
		visit(all[id], id < firstCheck, c[id])
	}
}

// EachNewState calls visit for every check of a rare state that has decided something since the counts
// were seen, and updates those.
func (c *Counts) EachNewState(seen *Counts, visit func(name string)) {
	for id := firstCheck; id < end; id++ {
		if c[id] != seen[id] {
			seen[id] = c[id]
			visit(names()[id])
		}
	}
}
