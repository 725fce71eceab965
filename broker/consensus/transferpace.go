package consensus

import (
	"cmp"

	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A snapshot transfer competes with the publishers, but ends only if it is faster than they are. It
// therefore owes catchUpFactor messages for each one that is published to its group meanwhile.
//
//   - Without a debt, it requests one small chunk when the last is durable, and rests for as long as
//     it has worked. Publishes then wait behind little data.
//   - With a debt, it does not rest, requests more while the disk writes, and doubles its window
//     of requests until the debt shrinks or the responses become slow.

const (
	catchUpFactor = 3

	// maxDoublings lets the window grow to 8 MiB, which is twice what Raft replicates in a round trip.
	maxDoublings = 6

	// burstBytes is the amount of snapshot data that is fetched before the transfer rests. In
	// practice it is three chunks, because chunks are seldom full.
	burstBytes = 5 * pieceBytes / 2
)

// transferPace decides how fast an incoming snapshot's messages are fetched.
type transferPace struct {
	// A response tells how many entries its sender has applied, but not what they hold. The group's last
	// two known states, which are this many messages and entries apart, give an estimate.
	messages, entries uint64
	stateIndex        uint64            // Last entry of the latest state.
	ends              map[uint32]uint64 // Next offset of each partition in that state, by ID.

	seen      uint64 // Highest applied index that a response has shown.
	debt      uint64 // In messages.
	fetched   uint64 // Messages received since the window was last resized.
	responses int    // Responses that brought them.
	doublings int    // How often the window of one chunk is doubled.

	burstSize  int           // Bytes received since the last rest.
	burstBegan int64         // Monotonic time at which that rest ended.
	rest       step.Deadline // Set while the transfer rests.
}

// noteState records the group's partitions as of a log index.
func (t *transferPace) noteState(index uint64, parts []*state.Partition) {
	if index <= t.stateIndex {
		return
	}
	ends := make(map[uint32]uint64, len(parts))
	t.messages = 0
	for _, p := range parts {
		t.messages += p.Next - min(p.Next, t.ends[p.ID])
		ends[p.ID] = p.Next
	}
	t.entries = index - t.stateIndex
	t.stateIndex = index
	t.ends = ends
}

// noteResponse records that a node with the given applied index has sent a number of messages,
// some ticks after the request. It resizes the window after each window of responses.
func (t *transferPace) noteResponse(applied, messages, ticks uint64) {
	t.seen = cmp.Or(t.seen, t.stateIndex)
	if applied > t.seen {
		owed := catchUpFactor * (applied - t.seen) * t.messages
		t.debt += (owed + t.entries - 1) / t.entries
		t.seen = applied
	}
	t.debt -= min(t.debt, messages)
	t.fetched += messages
	t.responses++
	if t.responses >= 1<<t.doublings {
		t.resize(ticks >= fetchTicks)
	}
}

// resize adapts the window. Slow responses shrink it, because heartbeats queue up behind them.
func (t *transferPace) resize(slow bool) {
	switch {
	case t.debt == 0 || slow:
		t.doublings = max(t.doublings-1, 0)
	case t.debt > t.fetched:
		t.doublings = min(t.doublings+1, maxDoublings)
	}
	t.fetched, t.responses = 0, 0
}

// pipelines reports whether the transfer sends requests without waiting for earlier ones.
func (t *transferPace) pipelines() bool { return t.doublings > 0 }

// restAfterBurst lets a transfer rest if it has fetched burstBytes and can afford to. The rest is
// limited, because the disk may have hung.
func (c *Consensus) restAfterBurst(s *Replica) {
	t := &s.Incoming.pace
	if t.burstSize < cmp.Or(c.Config.Thresholds.BurstBytes, burstBytes) {
		return
	}
	worked := c.Now.Mono - t.burstBegan
	t.burstSize = 0
	t.burstBegan = c.Now.Mono
	if t.debt > 0 || t.pipelines() {
		return
	}
	c.Config.Guards.Add(guard.BurstBytes)
	t.burstBegan += min(max(worked, step.Millisecond), fetchTicks*c.Config.Tick)
	c.Deadlines.Set(&t.rest, t.burstBegan, restTimer{c, s, s.Incoming})
}

// restTimer resumes a transfer after a rest, unless the transfer has ended.
type restTimer struct {
	c        *Consensus
	replica  *Replica
	transfer *incoming
}

func (t restTimer) Expire(step.Time, *step.Effects) {
	if t.replica.Incoming == t.transfer && t.c.Quarantine == "" {
		t.c.fetchIfDue(t.replica)
	}
}
