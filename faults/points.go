package faults

// Point is a place in the broker's code that a fault can wait for: the broker
// reports each time it passes one.
type Point struct {
	Name string
	When string // one sentence on when the broker passes the point
	Step bool   // the point is a step of an operation on a queue, such as a seek or a redrive

}

// Points returns all places in the broker's code that can trigger a fault, under the names
// that the broker reports.
func Points() []Point {
	return []Point{
		{Name: "journal-write", When: "data is written to the journal file but not yet synced"},
		{Name: "journal-sync", When: "a sync of the journal completes"},
		{Name: "ack", When: "a publish is acknowledged"},
		{Name: "delivery", When: "a message is sent to a consumer for the first time"},
		{Name: "redelivery", When: "a message is sent to a consumer again"},
		{Name: "lease-expired", When: "a delivery was neither finished nor requeued in time"},
		{Name: "requeue-due", When: "the delay of a requeued message expires"},
		{Name: "deferral-due", When: "the delay of a deferred message expires"},
		{Name: "consumer-lost", When: "a consumer with messages in flight disconnects"},
		{Name: "ledger-written", When: "a channel's record of delivered and finished messages is written to the journal"},
		{Name: "file-rotated", When: "the journal switches to a new file"},
		{Name: "file-removed", When: "a journal file that is no longer needed is removed"},
		{Name: "file-recycled", When: "a journal file that is no longer needed is reused as the next file"},
		{Name: "body-moved", When: "compaction copies a message from the oldest journal file to the end of the journal"},
		{Name: "checkpoint-written", When: "a checkpoint of the state is written to the journal"},
		{Name: "recovery-torn-tail", When: "recovery finds and discards an incomplete write at the end of the journal"},
		{Name: "recovery-rewrite", When: "recovery rewrites the records after the last journal offset known to be durable"},
		{Name: "read-back", When: "a message body is read back from the journal"},
		{Name: "page-read", When: "a page of the message index is read from the journal"},
		{Name: "publish-refused-full", When: "a publish is refused because the disk is full"},
		{Name: "log-trimmed", When: "the oldest log entries are dropped from memory, so a follower that lacks them needs a snapshot"},
		{Name: "members-changed", When: "a membership change is applied"},
		{Name: "tail-truncated", When: "uncommitted entries are replaced by those of a new leader"},
		{Name: "lead-lost", When: "the node stops leading a Raft group"},
		{Name: "lead-gained", When: "the node has become the leader of a Raft group and has applied all earlier entries"},
		{Name: "leader-known", When: "the node learns which node leads a Raft group"},
		{Name: "lead-moved", When: "a leader asks another node to take over"},
		{Name: "timeout-now", When: "a leader asks its successor to start an election (TimeoutNow in Raft)"},
		{Name: "pre-vote-asked", When: "a node requests pre-votes"},
		{Name: "vote-asked", When: "a node starts an election"},
		{Name: "vote-granted", When: "a node grants a vote after making it durable"},
		{Name: "longer-log-loses", When: "a node with a longer log but an older last term requests a vote"},
		{Name: "append-received", When: "a follower receives entries from the leader"},
		{Name: "append-rejected", When: "a follower rejects entries that do not match its log"},
		{Name: "forwarded", When: "a proposal is forwarded to the leader"},
		{Name: "forwarded-again", When: "a forwarded proposal got no response and is sent again"},
		{Name: "forwarded-twice", When: "a leader receives a duplicate of a proposal"},
		{Name: "proposed-again", When: "a proposal that an earlier leader lost is sent to the new leader"},
		{Name: "snapshot-sent", When: "a node that lags too far is sent a snapshot"},
		{Name: "snapshot-received", When: "a node receives a snapshot, whose message bodies it fetches separately"},
		{Name: "bodies-fetched", When: "a message body that was fetched for a snapshot is written to the journal"},
		{Name: "fetched-again", When: "message bodies did not arrive and are requested from another node"},
		{Name: "snapshot-installed", When: "a snapshot replaces the node's state"},
		{Name: "snapshot-lost", When: "a node that was sent a snapshot does not respond"},
		{Name: "node-met", When: "the node records another node's instance number, which identifies that node's data directory"},
		{Name: "node-born", When: "a new node may start to take part in the cluster, because enough peers have recorded the ID of its data directory (its instance number)"},
		{Name: "impostor", When: "a node connects with a node ID that belongs to another data directory"},
		{Name: "quarantined", When: "a node stops taking part in the cluster"},
		{Name: "read-only", When: "a node cannot reach a quorum and becomes read-only"},
		{Name: "degraded", When: "a leader sees a voter that does not keep up"},
		{Name: "electing", When: "a node no longer knows a leader"},
		{Name: "healthy-again", When: "a Raft group is healthy again"},
		{Name: "refused-read-only", When: "a request is refused because there is no quorum, and nothing was written"},
		{Name: "quorum-lost", When: "a request times out waiting for a quorum, and may still take effect"},
		{Name: "consumer-sent-away", When: "a former leader closes a consumer's connection"},
		{Name: "repair-asked", When: "a leader cannot read a message and asks another node for it"},
		{Name: "repaired", When: "a leader receives a good copy of a message that it could not read"},
		{Name: "learner-asked", When: "a leader proposes adding a new node as a learner"},
		{Name: "voter-asked", When: "a leader proposes promoting a learner that has caught up to a voter"},
		{Name: "removal-asked", When: "a leader proposes removing a replaced node"},

		{Name: "dead-letter-read", When: "a leader starts to read a message that has used up its attempts", Step: true},
		{Name: "dead-letter-proposed", When: "a leader proposes moving a message to its dead-letter topic", Step: true},
		{Name: "dead-letter-stored", When: "the move of a message to its dead-letter topic is applied", Step: true},
		{Name: "redrive-stored", When: "the start or cancellation of a redrive is applied to the metadata", Step: true},
		{Name: "redrive-scanned", When: "a redrive has read its next dead letters", Step: true},
		{Name: "redrive-moved", When: "the return of a dead letter is applied", Step: true},
		{Name: "growth-proposed", When: "a node proposes a higher partition count", Step: true},
		{Name: "growth-stored", When: "a higher partition count is applied to the metadata", Step: true},
		{Name: "growth-copied", When: "a partition learns the new partition count of its topic", Step: true},
		{Name: "seek-started", When: "a node asks the leaders to replicate their progress before a seek", Step: true},
		{Name: "seek-located", When: "a seek has found its offset in every partition", Step: true},
		{Name: "seek-applied", When: "a seek is applied to one partition", Step: true},
		{Name: "channel-created", When: "the creation of a channel is applied to the metadata", Step: true},
		{Name: "deletion-stored", When: "the deletion of a topic or channel is applied to the metadata", Step: true},
		{Name: "channel-closed", When: "a deleted channel is closed on one partition", Step: true},
		{Name: "ephemeral-left", When: "the metadata records that a node has no more clients on an ephemeral channel", Step: true},
		{Name: "setting-stored", When: "a policy, limit or pause is applied to the metadata", Step: true},
		{Name: "owners-assigned", When: "a new assignment of the partitions of an ordered channel is applied", Step: true},
		{Name: "history-trimmed", When: "a retention limit is applied to the oldest messages of a partition", Step: true},
		{Name: "message-removed", When: "the cancellation or deletion of a message is applied", Step: true},
	}
}

// FindPoint returns the fault trigger point with the given name.
func FindPoint(name string) (Point, bool) {
	for _, p := range Points() {
		if p.Name == name {
			return p, true
		}
	}
	return Point{}, false
}
