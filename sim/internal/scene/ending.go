package scene

import (
	"slices"

	"pestle/broker/step"
	"pestle/history/queue"
)

const (
	// quietFor is how long a cluster at rest has sent only periodic frames. It exceeds the intervals
	// of heartbeats and of first retransmissions.
	quietFor = 100 * millisecond
	// drainReady is the RDY count of the consumers that drain the channels.
	drainReady = 10
)

// unrest says why the cluster is not at rest, or returns "".
func (w *World) unrest() string {
	switch {
	case len(w.faults) > 0:
		return "a fault is still active"
	case w.hasWaitingClient():
		return "a client still waits for a response"
	case !w.ending && w.now < w.busyAt+quietFor:
		return "the brokers have not become idle"
	case !w.nodesAgree():
		return "the brokers do not agree on their leaders, members and logs"
	case w.began == 0:
		return ""
	case w.cue < len(w.scene.script):
		return "the script still waits for the brokers"
	}
	for _, t := range w.leader(0).core.Stats().Topics {
		for _, ch := range t.Channels {
			if unfinished(&ch) > 0 && w.hasConsumer(t.Name, ch.Name) {
				return "the channel " + t.Name + "/" + ch.Name + " has a consumer, but still has unfinished messages"
			}
		}
	}
	return ""
}

func unfinished(ch *step.ChannelStats) int { return int(ch.Depth + ch.InFlight + ch.Deferred) }

// nodesAgree reports whether every group has a leader and the intended voters, all of which have
// applied its whole log.
func (w *World) nodesAgree() bool {
	for group := range groupCount {
		leader := w.leader(group)
		if leader == nil {
			return false
		}
		last := leader.core.View(group).Last
		for _, n := range w.nodes {
			if slices.Contains(leader.core.Voters(group), uint64(n.id)) == n.leaving {
				return false
			}
			if n.leaving {
				continue
			}
			if !n.serves() || int(group) >= n.core.GroupCount() {
				return false
			}
			if v := n.core.View(group); v.Lead != uint64(leader.id) || v.Applied != last || !v.Whole {
				return false
			}
		}
	}
	return true
}

// Finish ends an execution after Next has returned false. It publishes at every node, drains all
// channels and runs the final checks. An error means that the checker rejects the history, which
// is a defect of this package.
func (w *World) Finish() error {
	w.ending = true
	for _, do := range []func(){w.checkNodes, w.checkDisks, w.drain, w.checkNodes, w.recordAudit} {
		if w.attempt(do); w.violation != nil {
			return nil
		}
	}
	return w.checkHistory()
}

// attempt calls do unless the execution has failed.
func (w *World) attempt(do func()) {
	defer w.recoverPanic()
	if w.violation == nil {
		do()
	}
}

func (w *World) checkNodes() {
	for _, n := range w.nodes {
		n.checkState()
	}
}

func (w *World) checkDisks() {
	for group := range groupCount {
		w.checkMajority(group)
	}
}

func (w *World) drain() {
	w.note(Step{Kind: StepScript}, "The cluster is at rest. Each broker now gets a publish, and all channels are drained.")
	for _, n := range w.nodes {
		if !n.leaving {
			w.publishOverHTTP(n)
		}
	}
	for _, t := range w.leader(0).core.Stats().Topics {
		for _, ch := range t.Channels {
			if !w.hasConsumer(t.Name, ch.Name) {
				w.consume(consumer{home: w.leader(t.Group).id, topic: t.Name, channel: ch.Name, ready: drainReady})
			}
		}
	}
	w.settle()
}

// recordAudit records the final counters, and that the channels are empty.
func (w *World) recordAudit() {
	// The model allows the brokers some seconds to settle after a fault. They are known to be at
	// rest, so only the history's clock needs to pass that time.
	const settled = 5 * second
	w.recordedAt += settled
	w.record(&queue.Final{})
	n := w.leader(0)
	for _, t := range n.core.Stats().Topics {
		request := w.recordRequest(n, queue.Request{Op: queue.Stats, Topic: t.Name})
		w.record(&queue.Counters{N: request, Partitions: t.PartitionCount, Paused: t.Paused, Messages: int(t.MessageCount)})
		for _, ch := range t.Channels {
			w.record(&queue.Counters{
				N: request, Channel: ch.Name, Partitions: t.PartitionCount, Paused: ch.Paused, Unfinished: unfinished(&ch),
				Messages: int(ch.MessageCount), Expired: int(ch.Expired), Dead: int(ch.DeadLetters), Redriven: int(ch.Redriven),
			})
		}
		w.record(&queue.Result{N: request, Outcome: queue.OK})
		w.record(&queue.Audited{Topic: t.Name})
	}
}
