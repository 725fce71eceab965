package sim

import (
	"hash/crc32"
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/run"
	"pestle/workload"
)

// This file carries out the effect run.ReadReplicas, with the requests behind GET /channel/peek.

const (
	// applyWithin is how long a broker may take to catch up, and again to list its messages.
	applyWithin = 20 * second
	peekPage    = 1000
)

// replicaReading is the read in progress. It lists one replica at a time.
type replicaReading struct {
	replicas  []run.Replica
	next      int      // index of the replica whose turn it is
	applied   []uint64 // by group, the highest applied index when the read began
	since     int64    // when that turn began
	listing   bool     // its first request has been sent
	requestID int      // ID of the latest request
}

// readReplicas begins to read the channels on each member. Without channels, it reads the topic.
func (w *world) readReplicas(now int64, channels []string) {
	r := &replicaReading{since: now}
	if len(channels) == 0 {
		channels = []string{""}
	}
	for _, channel := range channels {
		for _, b := range w.brokers {
			if b.ready && w.isVoter(b) {
				r.replicas = append(r.replicas, run.Replica{Node: b.name, Channel: channel})
			}
		}
	}
	for group := range w.groups() {
		r.applied = append(r.applied, w.watch.Applied(group))
	}
	w.replicaReading = r
	w.pollReplica(now)
}

// isVoter reports whether the leader of the workload's group counts a broker as a member. Without
// a leader, every broker may be one.
func (w *world) isVoter(b *broker) bool {
	lead := w.process(w.leaderOf(w.workloadGroup()))
	return lead == nil || slices.Contains(w.brokerOf(lead).core.Voters(w.workloadGroup()), b.number)
}

// pollReplica begins to list the current replica once its broker has caught up, or gives it up.
func (w *world) pollReplica(now int64) {
	r := w.replicaReading
	if r.next == len(r.replicas) {
		w.notifyMachine(run.Event{Kind: run.ReplicasRead, Replicas: r.replicas})
		w.replicaReading = nil
		return
	}
	switch b := w.brokerOf(w.process(r.replicas[r.next].Node)); {
	case !b.ready || !b.core.TakesPart():
		w.endReplica(now, "it takes no part in the cluster")
	case now > r.since+applyWithin:
		w.endReplica(now, "it did not catch up and answer in time")
	case !r.listing && b.hasApplied(r.applied):
		r.listing = true
		w.peekReplica(now, step.Position{Kind: step.AtOffset})
	}
	w.scheduleHostEvent(now+taskPollEvery, evReplicas, 0, 0)
}

// hasApplied reports whether b has reached an index in each group, and has those entries' messages.
func (b *broker) hasApplied(indexes []uint64) bool {
	for group, index := range indexes {
		if uint32(group) >= groupsOf(b.core) {
			return false
		}
		if v := b.core.View(uint32(group)); v.Applied < index || !v.Whole {
			return false
		}
	}
	return true
}

func (w *world) peekReplica(now int64, from step.Position) {
	r := w.replicaReading
	replica := r.replicas[r.next]
	request := step.Request{Kind: step.ReqPeek, Topic: w.plan.Workload.Topic, Channel: replica.Channel}
	request.History.Position, request.History.Count = from, peekPage
	r.requestID = w.sendRequest(now, w.process(replica.Node), request)
}

// replicaAnswered handles the reply to a request of the harness, if that is part of the read.
func (w *world) replicaAnswered(now int64, id int, reply *step.Reply) {
	r := w.replicaReading
	if r == nil || !r.listing || id != r.requestID {
		return
	}
	if reply.Page == nil {
		w.endReplica(now, reply.Code+": "+reply.Text)
		return
	}
	replica := &r.replicas[r.next]
	for _, m := range reply.Page.Messages {
		if m.Stored == nil {
			continue
		}
		if id, ok := w.idOf(state.Open(m.Stored, m.Sum).Body); ok {
			replica.IDs = append(replica.IDs, id)
		}
	}
	if reply.Page.Next == nil {
		w.endReplica(now, "")
		return
	}
	w.peekReplica(now, *reply.Page.Next)
}

// bodyDigest stands for a body. Its head has the ID and the checksum that the body claims.
type bodyDigest struct {
	head [64]byte
	crc  uint32
}

// idOf returns the ID in an intact body. Each read lists a body once for every broker and channel, so its
// checksum is verified only the first time.
func (w *world) idOf(body []byte) (string, bool) {
	digest := bodyDigest{crc: crc32.ChecksumIEEE(body)}
	copy(digest.head[:], body)
	if id, ok := w.replicaIDs[digest]; ok {
		return id, true
	}
	decoded, _, err := workload.Decode(w.plan.Workload.Topic, "", body)
	if err != nil {
		return "", false
	}
	if w.replicaIDs == nil {
		w.replicaIDs = map[bodyDigest]string{}
	}
	id := decoded.ID.String()
	w.replicaIDs[digest] = id
	return id, true
}

// endReplica ends the turn of the current replica. unread is as in run.Replica.
func (w *world) endReplica(now int64, unread string) {
	r := w.replicaReading
	if unread != "" {
		r.replicas[r.next].IDs, r.replicas[r.next].Unread = nil, unread
	}
	r.next++
	r.since, r.listing = now, false
}
