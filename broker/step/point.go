package step

// Point is a named place in the broker's code, like a failpoint, at which the simulator can
// trigger a fault. The broker only appends the points that it passes to Effects.Points.
type Point uint8

// The fault trigger points. The comments in String say when the broker passes each one.
const (
	PointJournalWrite Point = iota
	PointJournalSync
	PointAck
	PointDelivery
	PointRedelivery
	PointLeaseExpired
	PointRequeueDue
	PointDeferralDue
	PointConsumerLost
	PointLedgerWritten
	PointFileRotated
	PointFileRemoved
	PointFileRecycled
	PointBodyMoved
	PointCheckpointWritten
	PointRecoveryTornTail
	PointRecoveryRewrite
	PointReadBack
	PointPageRead
	PointPublishRefusedFull
	PointLogTrimmed
	PointMembersChanged
	PointTailTruncated
	PointLeadLost
	PointLeadGained
	PointLeaderKnown
	PointLeadMoved
	PointTimeoutNow
	PointPreVoteAsked
	PointVoteAsked
	PointVoteGranted
	PointLongerLogLoses
	PointAppendReceived
	PointAppendRejected
	PointForwarded
	PointForwardedAgain
	PointForwardedTwice
	PointProposedAgain
	PointSnapshotSent
	PointSnapshotReceived
	PointBodiesFetched
	PointFetchedAgain
	PointSnapshotInstalled
	PointSnapshotLost
	PointNodeMet
	PointNodeBorn
	PointImpostor
	PointQuarantined
	PointReadOnly
	PointDegraded
	PointElecting
	PointHealthyAgain
	PointRefusedReadOnly
	PointQuorumLost
	PointConsumerSentAway
	PointRepairAsked
	PointRepaired
	PointLearnerAsked
	PointVoterAsked
	PointRemovalAsked
	PointDeadLetterRead
	PointDeadLetterProposed
	PointDeadLetterStored
	PointRedriveStored
	PointRedriveScanned
	PointRedriveMoved
	PointGrowthProposed
	PointGrowthStored
	PointGrowthCopied
	PointSeekStarted
	PointSeekLocated
	PointSeekApplied
	PointChannelCreated
	PointDeletionStored
	PointChannelClosed
	PointEphemeralLeft
	PointSettingStored
	PointOwnersAssigned
	PointHistoryTrimmed
	PointMessageRemoved
	PointCount // Number of fault trigger points.
)

// String returns the name of the fault trigger point, which is stable across releases.
func (p Point) String() string {
	switch p {
	case PointJournalWrite: // Bytes are written to the journal file but not yet synced.
		return "journal-write"
	case PointJournalSync: // A sync of the journal completed.
		return "journal-sync"
	case PointAck: // A publish is acknowledged.
		return "ack"
	case PointDelivery: // A message is delivered to a consumer for the first time.
		return "delivery"
	case PointRedelivery: // A message is delivered to a consumer again.
		return "redelivery"
	case PointLeaseExpired: // A delivery was neither finished nor requeued in time.
		return "lease-expired"
	case PointRequeueDue: // The delay of a requeued message has elapsed.
		return "requeue-due"
	case PointDeferralDue: // The delay of a deferred publish has elapsed.
		return "deferral-due"
	case PointConsumerLost: // A consumer with messages in flight disconnected.
		return "consumer-lost"
	case PointLedgerWritten: // An entry with a channel's delivery progress is committed.
		return "ledger-written"
	case PointFileRotated: // The journal switches to a new file.
		return "file-rotated"
	case PointFileRemoved: // The oldest journal file is removed.
		return "file-removed"
	case PointFileRecycled: // The oldest journal file is reused as the next one.
		return "file-recycled"
	case PointBodyMoved: // Compaction moved a message out of the oldest journal file.
		return "body-moved"
	case PointCheckpointWritten: // The first batch of a new file, with its checkpoints, is written.
		return "checkpoint-written"
	case PointRecoveryTornTail: // Recovery found a torn tail and truncates it.
		return "recovery-torn-tail"
	case PointRecoveryRewrite: // Recovery rewrites data that may not be durable.
		return "recovery-rewrite"
	case PointReadBack: // A message body was read back from the journal.
		return "read-back"
	case PointPageRead: // An index page was requested from the disk.
		return "page-read"
	case PointPublishRefusedFull: // A publish is refused because the disk is full.
		return "publish-refused-full"
	case PointLogTrimmed: // The oldest entries leave memory; a node that lacks them now needs a snapshot.
		return "log-trimmed"
	case PointMembersChanged: // A membership change is applied.
		return "members-changed"
	case PointTailTruncated: // Uncommitted entries are overwritten by those of a new leader.
		return "tail-truncated"
	case PointLeadLost: // The node loses the leadership of a group.
		return "lead-lost"
	case PointLeadGained: // The node leads a group and has applied all entries of earlier terms.
		return "lead-gained"
	case PointLeaderKnown: // The node learns which node leads a group.
		return "leader-known"
	case PointLeadMoved: // A leader starts a leadership transfer.
		return "lead-moved"
	case PointTimeoutNow: // A leader tells its successor to start an election.
		return "timeout-now"
	case PointPreVoteAsked: // A node requests a pre-vote.
		return "pre-vote-asked"
	case PointVoteAsked: // A node requests a vote.
		return "vote-asked"
	case PointVoteGranted: // A vote is durable and is sent to the candidate.
		return "vote-granted"
	case PointLongerLogLoses: // A candidate with a longer log but an older last term requests a vote.
		return "longer-log-loses"
	case PointAppendReceived: // Entries arrive from a leader.
		return "append-received"
	case PointAppendRejected: // A follower rejects entries that do not match its log.
		return "append-rejected"
	case PointForwarded: // A proposal is forwarded to the leader.
		return "forwarded"
	case PointForwardedAgain: // A forwarded proposal got no response and is resent.
		return "forwarded-again"
	case PointForwardedTwice: // A leader receives a duplicate of a forwarded proposal.
		return "forwarded-twice"
	case PointProposedAgain: // A proposal that an earlier leader lost is submitted to the new leader.
		return "proposed-again"
	case PointSnapshotSent: // A node that lags too far is sent a snapshot.
		return "snapshot-sent"
	case PointSnapshotReceived: // A node learns that it needs a snapshot.
		return "snapshot-received"
	case PointBodiesFetched: // Messages fetched for a snapshot are written to the journal.
		return "bodies-fetched"
	case PointFetchedAgain: // A part of a snapshot did not arrive and is requested again.
		return "fetched-again"
	case PointSnapshotInstalled: // A snapshot replaces the node's own state.
		return "snapshot-installed"
	case PointSnapshotLost: // A node that was sent a snapshot has stopped responding.
		return "snapshot-lost"
	case PointNodeMet: // The node records the identity of a new peer.
		return "node-met"
	case PointNodeBorn: // Enough peers have recorded a new node's identity for it to take part in Raft.
		return "node-born"
	case PointImpostor: // A known node ID is used with a different data directory.
		return "impostor"
	case PointQuarantined: // A node enters quarantine and stops taking part in Raft.
		return "quarantined"
	case PointReadOnly: // A group becomes read-only because it has no quorum.
		return "read-only"
	case PointDegraded: // A leader sees a voter that does not keep up.
		return "degraded"
	case PointElecting: // A node no longer knows a leader.
		return "electing"
	case PointHealthyAgain: // A group returns to the healthy state.
		return "healthy-again"
	case PointRefusedReadOnly: // A request is refused because there is no quorum; nothing was written.
		return "refused-read-only"
	case PointQuorumLost: // A request timed out waiting for a quorum; it may still take effect.
		return "quorum-lost"
	case PointConsumerSentAway: // A node that lost leadership disconnects a consumer.
		return "consumer-sent-away"
	case PointRepairAsked: // A leader cannot read a message and requests it from another node.
		return "repair-asked"
	case PointRepaired: // The leader received the message that it could not read.
		return "repaired"
	case PointLearnerAsked: // A leader proposes to add a new node as a learner.
		return "learner-asked"
	case PointVoterAsked: // A leader proposes to promote a caught-up learner to voter.
		return "voter-asked"
	case PointRemovalAsked: // A leader proposes to remove a replaced node.
		return "removal-asked"
	case PointDeadLetterRead: // A leader starts to read a message that has used up its attempts.
		return "dead-letter-read"
	case PointDeadLetterProposed: // A leader proposes moving a message to its dead-letter topic.
		return "dead-letter-proposed"
	case PointDeadLetterStored: // The move of a message to its dead-letter topic is applied.
		return "dead-letter-stored"
	case PointRedriveStored: // The start or cancellation of a redrive is applied to the metadata.
		return "redrive-stored"
	case PointRedriveScanned: // A redrive has read its next dead letters.
		return "redrive-scanned"
	case PointRedriveMoved: // The return of a dead letter is applied.
		return "redrive-moved"
	case PointGrowthProposed: // A node proposes a higher partition count.
		return "growth-proposed"
	case PointGrowthStored: // A higher partition count is applied to the metadata.
		return "growth-stored"
	case PointGrowthCopied: // A partition learns the new partition count of its topic.
		return "growth-copied"
	case PointSeekStarted: // A node asks the leaders to replicate their progress before a seek.
		return "seek-started"
	case PointSeekLocated: // A seek has found its offset in every partition.
		return "seek-located"
	case PointSeekApplied: // A seek is applied to one partition.
		return "seek-applied"
	case PointChannelCreated: // The creation of a channel is applied to the metadata.
		return "channel-created"
	case PointDeletionStored: // The deletion of a topic or channel is applied to the metadata.
		return "deletion-stored"
	case PointChannelClosed: // A deleted channel is closed on one partition.
		return "channel-closed"
	case PointEphemeralLeft: // The metadata records that a node has no more clients on an ephemeral channel.
		return "ephemeral-left"
	case PointSettingStored: // A policy, limit or pause is applied to the metadata.
		return "setting-stored"
	case PointOwnersAssigned: // A new assignment of the partitions of an ordered channel is applied.
		return "owners-assigned"
	case PointHistoryTrimmed: // A retention limit is applied to the oldest messages of a partition.
		return "history-trimmed"
	case PointMessageRemoved: // The cancellation or deletion of a message is applied.
		return "message-removed"
	}
	panic("step: unknown point")
}

// Point records that the broker passed the fault trigger point p.
func (fx *Effects) Point(p Point) { fx.Points = append(fx.Points, p) }
