package checker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/hazards"
	"pestle/history"
)

// replicaBacklog checks, for no-data-loss, that each current replica stores the backlog.
//
// A replica must have every message that was acked before the read began, and that a channel had
// not finished when it ended. It may have others. Retention excuses a message, and damage to stored
// data excuses the broker that it hit. See replica_comparison.go for the finished messages.
type replicaBacklog struct {
	topic   *topic // nil unless a read has begun
	askedAt int64
	moving  *excuse // Open while the read may move leaders.

	found   map[string]bool // The messages of the replica whose notes are in progress.
	anyHas  map[string]bool
	lacks   []lack
	excused findings

	whole        []wholeReplica
	reported     map[[2]string]bool // The replica and message ID of each of lacks and diverged.
	diverged     []Violation        // The finished messages that one of whole lacks.
	missesFaults bool               // The replicas keep every message, but had none from before the end of the faults.

	read     int64    // Number of replicas that were read.
	nodes    []string // The brokers that have a replica.
	owing    []string // Those of nodes that had to store a message.
	why      string   // A clause that says why not every replica was judged, or "".
	complete bool     // The read has ended.
}

// lack is a message that a replica does not store.
type lack struct {
	*message
	broker, replica, channel string
	at                       int64
	elsewhere                map[string]bool // The messages that some replica had in that read.
}

// note handles the notes of a read.
func (b *replicaBacklog) note(r *run, e *history.Event) error {
	if e.What == history.NoteReplicasAsked {
		return b.begin(r, e)
	}
	if b.topic == nil || b.complete {
		return errors.New("no read of the replicas is in progress")
	}
	switch e.What {
	case history.NoteReplicaHas:
		id := strings.Clone(e.ID)
		b.found[id], b.anyHas[id] = true, true
	case history.NoteReplicaRead:
		b.checkReplica(r, e)
		b.found = map[string]bool{}
	case history.NoteReplicasDone:
		b.moving.end(e.T)
		b.compare(r)
		b.complete = true
		b.why = cmp.Or(strings.Clone(e.Text), b.why)
	}
	return nil
}

// begin starts a read. Only the violations of the earlier ones remain.
func (b *replicaBacklog) begin(r *run, e *history.Event) error {
	if b.topic != nil && !b.complete {
		return errors.New("a read of the replicas is already in progress")
	}
	if b.topic == nil {
		b.reported = map[[2]string]bool{}
	}
	*b = replicaBacklog{
		topic: r.topicNamed(e.Topic), askedAt: e.T, found: map[string]bool{}, anyHas: map[string]bool{},
		lacks: b.lacks, excused: b.excused, reported: b.reported, diverged: b.diverged,
	}
	if e.Text == history.MovesLeaders {
		b.moving = r.onBrokers.of(anyBroker).open(disruptiveCall, e.T)
	}
	return nil
}

// checkReplica compares the messages that were found on a replica with the backlog.
func (b *replicaBacklog) checkReplica(r *run, e *history.Event) {
	broker, channel, replica := strings.Clone(e.Target), strings.Clone(e.Channel), describeReplica(e)
	if e.Text != "" {
		b.why = cmp.Or(b.why, replica+" was not read: "+e.Text)
		return
	}
	b.read++
	b.nodes = withName(b.nodes, broker)
	damage := r.onBrokers.since(r.brokers.of(broker), r.origin, dataDamaged)
	if r.keeping.declared && channel == r.keeping.channel {
		b.whole = append(b.whole, wholeReplica{broker, replica, strings.Clone(e.Pos), b.found, e.T, damage})
	}
	for m := r.waiting.first; m != nil; m = m.next {
		if !b.owes(m, channel, e.Pos) {
			continue
		}
		switch {
		case b.found[m.String()], b.reported[[2]string{replica, m.String()}]:
			b.owing = withName(b.owing, broker)
		case r.mayHaveExpired(m.topic, m.firstAttempt(), e.T):
			b.excused.excuse(retentionLimit)
		case b.excuseDamage(damage, replica):
		default:
			b.owing = withName(b.owing, broker)
			b.lacks = append(b.lacks, lack{m, broker, replica, channel, e.T, b.anyHas})
			b.reported[[2]string{replica, m.String()}] = true
		}
	}
}

// excuseDamage reports whether damage to a broker's data excuses a message that its replica lacks.
func (b *replicaBacklog) excuseDamage(damage excuseCause, replica string) bool {
	if damage != 0 {
		b.why = cmp.Or(b.why, replica+" lacks messages, but a fault had damaged or erased that broker's data")
	}
	return b.excused.excuse(damage)
}

func withName(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

func describeReplica(e *history.Event) string {
	of := "topic " + e.Topic
	if e.Channel != "" {
		of = "channel " + e.Topic + "/" + e.Channel
	}
	if e.Pos != "" {
		of = "partition " + e.Pos + " of " + of
	}
	return "the replica of " + of + " on " + e.Target
}

// owes reports whether the replicas of a channel and a partition must store m. "" stands for all.
func (b *replicaBacklog) owes(m *message, channel, partition string) bool {
	if m.topic != b.topic || m.reopened || m.ackedLast >= b.askedAt {
		return false
	}
	if partition != "" && !strings.HasPrefix(m.ackedPos, partition+"/") {
		return false
	}
	return slices.ContainsFunc(m.topic.streams, func(s *stream) bool {
		return (channel == "" || s.channel == channel) && !s.ephemeral && m.arrivals[s.slot].expected()
	})
}

// addViolations adds a violation for each message that a replica lacks. A message that no replica
// has is left to the other causes, if one of them can see that it is lost.
func (b *replicaBacklog) addViolations(r *run, found *findings) {
	for i, n := range b.excused.excused {
		found.excused[i] += n
	}
	if r.lostLines > 0 { // The missing lines may be finishes.
		return
	}
	for _, l := range b.lacks {
		if !l.elsewhere[l.String()] && (l.isWaiting || l.topic.read) {
			continue
		}
		found.add(Violation{ID: l.String(), Channel: l.channel, T: l.at, Code: CauseMissingOnReplica, Detail: fmt.Sprintf(
			"%s, acked at %s and not finished, was missing on %s at %s, although the system considered that replica up to date",
			l.message, r.at(l.ackedAt), l.replica, r.at(l.at))})
	}
	for _, v := range b.diverged {
		found.add(v)
	}
}

// describe returns the state of the latest read, for the hazard that it tests.
func (b *replicaBacklog) describe() hazards.ReplicaRead {
	return hazards.ReplicaRead{
		Begun: b.topic != nil, Complete: b.complete, Failure: b.why,
		Replicas: b.read, Brokers: b.nodes, Owing: b.owing, MissesFaults: b.missesFaults,
	}
}
