package reports

import (
	"strings"

	"pestle/checker"
	"pestle/history"
)

// trail follows the message that a violation of no-data-loss quotes, to bound when it was lost.
type trail struct {
	checker.Violation

	producer, partition string
	deferred            bool
	sentAt, ackedAt     int64 // the first send, and the latest ack; 0 if there was none
	storedAt            int64 // the latest ack that did not call the message a duplicate
	deliveredAt         int64 // the latest delivery, on the violation's channel if it has one

	successors map[string]bool // the producer's messages that were first sent after the latest ack
	passedAt   int64           // the first delivery of one of those from the same partition; 0 if there was none
}

func (t *trail) observe(e *history.Event) {
	if t.ID == "" || e.T > t.T {
		return
	}
	onChannel := e.Ev == history.Consume && (t.Channel == "" || e.Channel == t.Channel)
	switch {
	case e.ID == t.ID && e.Ev == history.Attempt && t.sentAt == 0:
		t.sentAt, t.deferred = e.T, e.Defer > 0
	case e.ID == t.ID && e.Ev == history.Ack:
		t.ackedAt, t.producer, t.partition = e.T, strings.Clone(e.Src), strings.Clone(partitionIn(e.Pos))
		t.successors, t.passedAt = map[string]bool{}, 0
		if e.What != history.AckDuplicate {
			t.storedAt = e.T
		}
	case e.ID == t.ID && onChannel:
		t.deliveredAt = e.T
	case t.ackedAt == 0 || t.passedAt != 0:
	case e.Ev == history.Attempt && e.Src == t.producer && e.Try <= 1:
		t.successors[strings.Clone(e.ID)] = true
	case onChannel && t.successors[e.ID] && (t.partition == "" || partitionIn(e.Pos) == t.partition):
		t.passedAt = e.T
	}
}

// partitionIn returns the partition of a position "<partition>/<offset>", and "" for any other.
func partitionIn(position string) string {
	partition, _, found := strings.Cut(position, "/")
	if !found {
		return ""
	}
	return partition
}

// window returns the period in which the message was lost: from when it was last known to be stored,
// until its channel passed it over or the violation was found. An ack of a duplicate stores nothing,
// so the period then begins with the first send.
func (t *trail) window() (from, to int64) {
	from, to = max(t.sentAt, t.storedAt), t.T
	switch {
	case t.Code == checker.CauseMissingOnReplica: // the deliveries came from other replicas
	case t.deliveredAt > 0:
		from = max(from, t.deliveredAt-around) // the delivery may have been on its way
	case t.passedAt > 0 && t.Channel != "" && !t.deferred:
		to = t.passedAt
	}
	return from, to
}
