package checker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// Codes of the causes of violations. A code never changes once it is released.
// The code of a broken invariant is the invariant's name.
const (
	causeBodyDamaged               = "body-damaged"
	causeChecksumMismatch          = "checksum-mismatch"
	causeUnknownDamagedBody        = "unknown-damaged-body"
	causeNeverSent                 = "never-sent"
	causeNeverSentToTopic          = "never-sent-to-topic"
	causeDeliveredOutOfOrder       = "delivered-out-of-order"
	causeRedeliveredOutOfOrder     = "redelivered-out-of-order"
	causeMissingOnReadBack         = "missing-on-read-back"
	causeAckedMessageLost          = "acked-message-lost"
	causeRequeuedMessageLost       = "requeued-message-lost"
	causeTopicVanished             = "topic-vanished"
	causeChannelVanished           = "channel-vanished"
	causeNoAckInQuietWindow        = "no-ack-in-quiet-window"
	causeNoAckWhileAvailable       = "no-ack-while-available"
	causeBacklogStalled            = "backlog-stalled"
	causeLateInQuietWindow         = "late-in-quiet-window"
	causeNoDeliveryWhileAvailable  = "no-delivery-while-available"
	causeRefusedMessageAppeared    = "refused-message-appeared"
	causeUnexplainedRedelivery     = "unexplained-redelivery"
	causeMoreCopiesThanTries       = "more-copies-than-tries"
	causeRedeliveredAfterFinish    = "redelivered-after-finish"
	causeBacklogNotDrained         = "backlog-not-drained"
	causeFinishedMessageKept       = "finished-message-kept"
	causeMessageStuck              = "message-stuck"
	causeRDYExceeded               = "rdy-exceeded"
	causeDeferredEarly             = "deferred-early"
	causeRequeuedEarly             = "requeued-early"
	causePositionConflict          = "position-conflict"
	causeStoredOutOfOrder          = "stored-out-of-order"
	causeReadBackwards             = "read-backwards"
	causeReadSkipped               = "read-skipped"
	causeCommitAhead               = "commit-ahead"
	causeCommitWentBack            = "commit-went-back"
	causePartitionShared           = "partition-shared"
	causeWrongPartition            = "wrong-partition"
	causeDelayedMessageLate        = "delayed-message-late"
	causeAttemptsMiscounted        = "attempts-miscounted"
	causeDeliveredWhilePaused      = "delivered-while-paused"
	causeDeliveredWithoutChannel   = "delivered-without-channel"
	causeDiscardedMessageDelivered = "discarded-message-delivered"
	causeConnectionClosed          = "connection-closed"
	causeSendRefused               = "send-refused"
	causeSendUnanswered            = "send-unanswered"
	causeMemoryGrows               = "memory-grows"
	causeTablesGrow                = "tables-grow"
	causeFilesGrow                 = "files-grow"
	causeBrokerAbsent              = "broker-absent"
	causeBrokerCrashed             = "broker-crashed"
	causeBrokerExited              = "broker-exited"
	causeBrokerNotReady            = "broker-not-ready"
)

// CauseBatchTorn is the code for a batch of which a channel got only a part. It is the only
// violation of no-data-loss that can concern a message that was never acked.
const CauseBatchTorn = "batch-torn"

// Cause is one way in which a property can be violated. Only Text may change
// from one release to the next.
type Cause struct {
	Property    string   // Slug of the violated property.
	Code        string   // stable name of the cause
	Fingerprint string   // Eight hex digits that identify the finding in policies and trend reports.
	Aliases     []string // Fingerprints that earlier releases gave to the same cause.
	Text        string   // Short human-readable description, without IDs or numbers.
}

// Causes returns every cause that the checker and the simulator report, in the order of the
// catalog. The order within a property is fixed too: if two causes are equally frequent in
// a campaign, it decides which one names the finding.
//
// The fingerprints are written out because older releases derived them from the cause's
// description, not its code. To add a cause, append it to those of its property with the
// fingerprint HashCause(property, code).
func Causes() []Cause {
	return append([]Cause{
		{NoDataCorruption, causeBodyDamaged, "40139a84", nil, "message body does not match its own checksum"},
		{NoDataCorruption, causeChecksumMismatch, "8a989978", nil, "checksum or size differs from what was sent"},
		{NoPhantomMessages, causeUnknownDamagedBody, "6efd34f6", nil, "damaged message body that matches no sent message"},
		{NoPhantomMessages, causeNeverSent, "9c5a387d", nil, "no producer sent this message ID"},
		{NoPhantomMessages, causeNeverSentToTopic, "71279797", nil, "no producer sent this message ID to this topic"},
		{MessageOrdering, causeDeliveredOutOfOrder, "8a3d896e", nil, "message delivered after one that was sent later"},
		{MessageOrdering, causeRedeliveredOutOfOrder, "e1c0bb38", nil, "message redelivered out of order after a lost connection"},
		{NoDataLoss, causeMissingOnReadBack, "9fa31025", nil, "acked and consumed message missing when the topic was read back"},
		{NoDataLoss, causeAckedMessageLost, "2347772a", []string{"139fe18d"}, "acked message neither delivered nor still stored at the end of the drain"},
		{NoDataLoss, causeRequeuedMessageLost, "1b9faaf1", []string{"165865a8"}, "requeued or unfinished message never delivered again"},
		{NoDataLoss, CauseBatchTorn, "756ea8ea", nil, "a channel received only part of a batch"},
		{NoDataLoss, causeTopicVanished, "bae96755", nil, "a topic or stream no longer exists"},
		{NoDataLoss, causeChannelVanished, "fda944a3", nil, "a channel, queue or consumer group no longer exists"},
		{ProducerProgress, causeNoAckInQuietWindow, "c8b7cbb8", nil, "send not acked within the recovery bound while no fault was active"},
		{ProducerProgress, causeNoAckWhileAvailable, "93484049", nil, "no ack within the recovery bound although the target should have been available"},
		{ConsumerProgress, causeBacklogStalled, "9e2466e1", nil, "deliveries from a backlog stalled while no fault was active"},
		{ConsumerProgress, causeLateInQuietWindow, "cdb31ea6", nil, "message not delivered within the recovery bound while no fault was active"},
		{ConsumerProgress, causeNoDeliveryWhileAvailable, "ae266107", nil, "no delivery within the recovery bound although the target should have been available"},
		{DeliveryGuarantee, causeRefusedMessageAppeared, "697ad6a9", nil, "message delivered although every send of it was refused"},
		{DeliveryGuarantee, causeUnexplainedRedelivery, "287f3d89", nil, "message redelivered without a requeue, timeout or fault to explain it"},
		{DeliveryGuarantee, causeMoreCopiesThanTries, "5359cb9a", nil, "message stored more often than it was sent"},
		{AckFinality, causeRedeliveredAfterFinish, "69eeb86f", nil, "message redelivered after it was durably finished"},
		{Drain, causeBacklogNotDrained, "1840f358", nil, "backlog not empty at the end of the drain phase"},
		{Drain, causeFinishedMessageKept, "5b0a626f", nil, "a work queue still stores a message that every channel finished"},
		{Drain, causeMessageStuck, "94e7cd4a", nil, "a work queue stores a message that it does not deliver"},
		{FlowControl, causeRDYExceeded, "280b61ee", nil, "more messages in flight to a consumer than its RDY count allows"},
		{NotEarly, causeDeferredEarly, "d54bb238", nil, "deferred message delivered before it was due"},
		{NotEarly, causeRequeuedEarly, "72e4a2ad", nil, "requeued message delivered before its delay had passed"},
		{PositionConsistency, causePositionConflict, "3bd0fa24", nil, "two different messages at the same position"},
		{AckPositionOrder, causeStoredOutOfOrder, "e3c5c982", nil, "message stored at a lower offset than one that was acked earlier"},
		{PollMonotonic, causeReadBackwards, "e142bb93", nil, "a consumer moved backwards in a partition"},
		{PollMonotonic, causeReadSkipped, "f3762b80", nil, "a consumer skipped a message in a partition"},
		{CommitMonotonic, causeCommitAhead, "530042bd", nil, "committed offset skips a message that was never consumed"},
		{CommitMonotonic, causeCommitWentBack, "2be0310f", nil, "committed offset moved backwards"},
		{ExclusiveDelivery, causePartitionShared, "b71ddb6d", nil, "one partition assigned to two consumers at once"},
		{WrongDestination, causeWrongPartition, "8f246727", nil, "message consumed from a different partition than it was sent to"},
		{Punctual, causeDelayedMessageLate, "64e2845c", nil, "delayed message delivered long after it was due"},
		{AttemptsTruthful, causeAttemptsMiscounted, "0df38805", nil, "attempts field does not match the number of deliveries"},
		{Administration, causeDeliveredWhilePaused, "f6b008c3", nil, "message delivered while its topic or channel was paused"},
		{Administration, causeDeliveredWithoutChannel, "d2a4d766", nil, "message delivered on an ephemeral channel that did not exist when it was sent"},
		{Administration, causeDiscardedMessageDelivered, "26239f07", nil, "message delivered after its channel was emptied or deleted"},
		{Refusals, causeConnectionClosed, "666cf4c5", nil, "connection closed without a fault to explain it"},
		{Refusals, causeSendRefused, "6112c71d", nil, "send refused without a fault to explain it"},
		{Refusals, causeSendUnanswered, "45abe5b3", nil, "send not answered, without a fault to explain it"},
		{BoundedMemory, causeMemoryGrows, "f7716bc7", nil, "memory usage of an idle broker grew beyond the limit"},
		{BoundedMemory, causeTablesGrow, "0b3e3978", nil, "an idle broker has more table entries than expected"},
		{BoundedStorage, causeFilesGrow, "3efc48b2", nil, "disk usage far exceeds the size of the unfinished messages"},
		{ComesBack, causeBrokerAbsent, "ad84611b", nil, "a broker did not become ready or did not join its cluster"},
		{ComesBack, causeBrokerCrashed, "50feb84d", nil, "a broker crashed"},
		{ComesBack, causeBrokerExited, "c3d60e50", nil, "a broker exited unexpectedly"},
		{ComesBack, causeBrokerNotReady, "9e8a62b5", nil, "restarted broker not ready within the recovery bound"},
		{Invariants, "acknowledged", "819a9ccf", nil, "acknowledged"},
		{Invariants, "agreement", "94985d25", nil, "agreement"},
		{Invariants, "attempts", "2f9e7b2b", nil, "attempts"},
		{Invariants, "bounded-work", "ed0c006f", nil, "bounded-work"},
		{Invariants, "catches-up", "ce2795fd", nil, "catches-up"},
		{Invariants, "complete-leader", "3bbecea6", nil, "complete-leader"},
		{Invariants, "descriptors", "8ce924e3", nil, "descriptors"},
		{Invariants, "disk-syncs", "cbf4e425", nil, "disk-syncs"},
		{Invariants, "disk-use", "ccb97aa8", nil, "disk-use"},
		{Invariants, "due-time", "7efb9eda", nil, "due-time"},
		{Invariants, "durable-majority", "6896ab8f", nil, "durable-majority"},
		{Invariants, "fair-share", "644c0297", nil, "fair-share"},
		{Invariants, "let-go", "bcf0df50", nil, "let-go"},
		{Invariants, "limits", "203b4493", nil, "limits"},
		{Invariants, "log-time", "33de1220", nil, "log-time"},
		{Invariants, "long-waits", "afc66557", nil, "long-waits"},
		{Invariants, "neighbours", "cb49e69d", nil, "neighbours"},
		{Invariants, "no-idling", "1c49b660", nil, "no-idling"},
		{Invariants, "no-leaks", "325ddccd", nil, "no-leaks"},
		{Invariants, "no-way-back", "cde0d812", nil, "no-way-back"},
		{Invariants, "one-leader", "198d06df", nil, "one-leader"},
		{Invariants, "order", "1f4ee6b5", nil, "order"},
		{Invariants, "orderly-stop", "89db537a", nil, "orderly-stop"},
		{Invariants, "quarantine", "0bced134", nil, "quarantine"},
		{Invariants, "readable", "907623cb", nil, "readable"},
		{Invariants, "repair", "10e400c9", nil, "repair"},
		{Invariants, "restart", "b573b3eb", nil, "restart"},
		{Invariants, "same-entries", "58a1ee6d", nil, "same-entries"},
		{Invariants, "same-state", "87c7977c", nil, "same-state"},
		{Invariants, "statistics", "98fd29cd", nil, "statistics"},
		{Invariants, "stays-done", "9253d6b1", nil, "stays-done"},
		{Invariants, "stays-paused", "871a2612", nil, "stays-paused"},
		{Invariants, "steady-lead", "e4bb9f4e", nil, "steady-lead"},
		{Invariants, "steps-down", "562a1a3b", nil, "steps-down"},
		{Invariants, "tenants", "9dde9de4", nil, "tenants"},
		{Invariants, "used-once", "ae29ff6d", nil, "used-once"},
		{Invariants, "valid-entries", "f7201090", nil, "valid-entries"},
		{Invariants, "vote-kept", "13c23e02", nil, "vote-kept"},
		{Invariants, "vote-with-data", "8e2fd34c", nil, "vote-with-data"},
		{Invariants, "wrong-start", "d5ce8bbe", nil, "wrong-start"},
	}, slices.Concat(sideCauses(), directoryCauses(), adminCauses())...)
}

// HashCause returns the first 8 hex digits of the SHA-256 of a property's slug,
// a newline and a name. Use IdentifyCause to get a violation's fingerprint.
func HashCause(property, name string) string {
	sum := sha256.Sum256([]byte(property + "\n" + name))
	return hex.EncodeToString(sum[:4])
}

// IdentifyCause returns the cause of a violation. It looks the cause up by code, or by
// description for older files that have no codes.
//
// A cause that Causes does not list gets a fingerprint derived from its code, or from its
// description if it has no code.
func IdentifyCause(property, code, sentence string) Cause {
	return identifyIn(Causes(), property, code, sentence)
}

func identifyIn(causes []Cause, property, code, sentence string) Cause {
	if code == "" && property == Invariants {
		code = sentence // older files have no code, and hold the invariant's name as the description
	}
	hash := HashCause(property, cmp.Or(code, sentence))
	for _, c := range causes {
		if c.Property == property && (c.Code == code || code == "" && (c.Text == sentence || c.hasFingerprint(hash))) {
			return c
		}
	}
	return Cause{Property: property, Code: code, Fingerprint: hash, Text: cmp.Or(sentence, code)}
}

// CauseByFingerprint returns the listed cause that has this fingerprint, or had
// it in an earlier release.
func CauseByFingerprint(fingerprint string) (Cause, bool) {
	for _, c := range Causes() {
		if c.hasFingerprint(fingerprint) {
			return c, true
		}
	}
	return Cause{}, false
}

// CurrentFingerprint translates the fingerprint that an earlier release gave a cause into
// the cause's current fingerprint. It returns any other fingerprint unchanged.
func CurrentFingerprint(fingerprint string) string {
	if c, ok := CauseByFingerprint(fingerprint); ok {
		return c.Fingerprint
	}
	return fingerprint
}

func (c Cause) hasFingerprint(fingerprint string) bool {
	return c.Fingerprint == fingerprint || slices.Contains(c.Aliases, fingerprint)
}

// describe returns the description of the cause with the given code. The cause must be one
// that the checker itself detects.
func describe(code string) string {
	for _, c := range Causes() {
		if c.Code == code {
			return c.Text
		}
	}
	return code
}
