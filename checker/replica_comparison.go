package checker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/history"
)

// This file compares the replicas of a topic or channel that keeps every message. Those replicas
// still have the messages from the time of the faults, which the consumers have finished since.

// wholeReplica is a current replica that keeps finished messages.
type wholeReplica struct {
	broker, name, partition string
	has                     map[string]bool
	at                      int64
	damage                  excuseCause
}

// keptMessages says which replicas keep every message.
type keptMessages struct {
	declared bool
	channel  string // "" if the topic itself keeps them.
	bytes    int64  // Size of all messages that were sent since.
}

func (k *keptMessages) attempted(e *history.Event) {
	if k.declared {
		k.bytes += int64(e.Size + messageOverhead)
	}
}

// compare requires each replica to have the acked messages that another replica of its partition has.
func (b *replicaBacklog) compare(r *run) {
	stored := map[string]map[string]bool{} // By partition.
	for _, x := range b.whole {
		if stored[x.partition] == nil {
			stored[x.partition] = map[string]bool{}
		}
		maps.Copy(stored[x.partition], x.has)
	}
	lastFault := r.onBrokers.any.lastEnd(gone | processStalled | networkDown | badDisk | dataDamaged)
	b.missesFaults = r.keeping.declared && lastFault > 0
	for _, x := range b.whole {
		for _, id := range slices.Sorted(maps.Keys(stored[x.partition])) {
			sent, owed := b.ackedBeforeRead(r, id)
			if owed && b.checkCopy(r, x, id, sent) && sent < lastFault {
				b.missesFaults = false
			}
		}
	}
	b.whole = nil
}

// ackedBeforeRead reports whether a message was acked before the read began, and when it was first sent.
func (b *replicaBacklog) ackedBeforeRead(r *run, id string) (sent int64, acked bool) {
	by, counter := r.sender(id)
	if by == nil {
		return 0, false
	}
	if m := by.open[counter]; m != nil {
		return m.firstAttempt(), m.topic == b.topic && m.acked > 0 && m.ackedLast < b.askedAt
	}
	facts, topic := by.compactForm(counter)
	sent = r.origin + int64(facts.sent)*sentUnit
	return sent, topic == b.topic.index && sent+noticeLag < b.askedAt
}

// checkCopy checks that a replica has a message. It reports false if the replica is excused.
func (b *replicaBacklog) checkCopy(r *run, x wholeReplica, id string, sent int64) bool {
	switch {
	case x.has[id] || b.reported[[2]string{x.name, id}]:
	case r.mayHaveExpired(b.topic, sent, x.at):
		b.excused.excuse(retentionLimit)
		return false
	case b.excuseDamage(x.damage, x.name):
		return false
	default:
		b.reported[[2]string{x.name, id}] = true
		b.diverged = append(b.diverged, Violation{ID: strings.Clone(id), T: x.at, Code: CauseMissingOnReplica, Detail: fmt.Sprintf(
			"%s, sent at %s and acked, was missing on %s at %s, although another replica had it and the system considered both up to date",
			id, r.at(sent), x.name, r.at(x.at))})
	}
	b.owing = withName(b.owing, x.broker)
	return true
}
