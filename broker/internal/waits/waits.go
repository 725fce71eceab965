// Package waits describes what a node is waiting for. Each layer of the broker lists its waits in a
// file waits.go, with the time within which each must get on. The simulator samples the lists and
// keeps the time; a real server never asks for them.
//
//	func (w *Writer) ReportWaits(report func(waits.Wait)) {
//		if w.syncing != 0 {
//			report(waits.Local("a sync", w, w.syncing))
//		}
//	}
//
//det:ring0
package waits

// Wait is something that a node has begun and cannot finish yet. A wait for a client or for a
// configured time, such as a lease or a delay, is not listed.
type Wait struct {
	Reason   string // what the node waits for; a constant
	Owner    any    // a pointer that tells apart the waits with one reason
	Progress uint64 // changes whenever the wait gets on, or another takes its place
	Where    string // the topic that is concerned; may be empty

	// Bound is the longest time for which Progress may stay the same, in ns. The time counts only
	// while the node's process and disk work, and while it has what the next three fields name.
	Bound        int64
	NeedsRoom    bool // the disk is not full
	NeedsCluster bool // no fault affects any node or link, and every group has a leader
	NeedsState   bool // no snapshot is arriving, which may take any time as long as it gets on

	IsSnapshot bool // this is the wait for the next part of a snapshot
	IsCreation bool // this is the wait for a new file, which takes as many syncs as it has blocks
}

const (
	// localBound is far above the time of a queue of disk operations, and twice the pause before a
	// failed one is repeated.
	localBound = 2_000_000_000
	// clusterBound leaves time to repeat a lost announcement of a snapshot, which takes 2 s, and to
	// fetch the snapshot. It is below the 5 s after which a request gives up.
	clusterBound = 3_500_000_000
)

// Local returns a wait that the node ends by itself, even if its disk is full.
func Local(reason string, owner any, progress ...uint64) Wait {
	w := Wait{Reason: reason, Owner: owner, Bound: localBound}
	for _, n := range progress {
		w.Progress = w.Progress*1_000_003 + n
	}
	return w
}

// ForRoom returns a wait that may last for as long as the disk is full.
func ForRoom(reason string, owner any, progress ...uint64) Wait {
	w := Local(reason, owner, progress...)
	w.NeedsRoom = true
	return w
}

// ForCluster returns a wait that depends on other nodes.
func ForCluster(reason string, owner any, progress ...uint64) Wait {
	w := ForRoom(reason, owner, progress...)
	w.NeedsCluster, w.Bound = true, clusterBound
	return w
}

// ForOutcome returns the wait of a client, whose answer comes from the node's own copy of the state.
func ForOutcome(reason string, owner any, progress ...uint64) Wait {
	w := ForCluster(reason, owner, progress...)
	w.NeedsState = true
	return w
}

// ForSnapshot returns the wait for the next part of a snapshot.
func ForSnapshot(owner any, progress uint64) Wait {
	w := ForCluster("the next part of a snapshot", owner, progress)
	w.IsSnapshot = true
	return w
}

// ForPeer returns a wait that depends on one other node. Nothing can be expected of a node that is no
// member any more, so no fault excuses waiting for it.
func ForPeer(reason string, owner any, isMember bool, progress ...uint64) Wait {
	if !isMember {
		return Local(reason+" that is no member", owner)
	}
	return ForCluster(reason, owner, progress...)
}

// In returns the wait with the given topic.
func (w Wait) In(topic string) Wait {
	w.Where = topic
	return w
}
