//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
)

// This file writes the faults of an episode that breaks the connections of the clients.

const (
	// resets is the number of resets in an episode. Each meets a certain step of a request only by chance.
	resets = 3

	// A link with this many bytes per second needs two seconds for a long message.
	crawl = 16 << 10
	// intoFrame is the time from the start of such a message until its connection is reset.
	intoFrame = 400 * millisecond

	// longestStall bounds a stall that outlasts a send or a lease.
	longestStall = 6 * second
	// deadPeerWithin is the time in which a broker without leases must notice a dead peer. Brokers
	// commonly give up after two heartbeats of a minute.
	deadPeerWithin = 130 * second
)

// faultsOfBreak lists the kinds of fault that an impairment of the connections needs.
func (x episodeSpace) faultsOfBreak(impairment string) []faults.Kind {
	switch impairment {
	case faults.HalfOpenConnections:
		return []faults.Kind{faults.HalfOpen}
	case faults.StalledConnections:
		return []faults.Kind{x.stall()}
	case faults.CutFrames:
		return []faults.Kind{faults.Clog, faults.Reset}
	}
	return []faults.Kind{faults.Reset}
}

// stall returns the fault that stalls connections. If it can, it lets new connections work, so that a
// request arrives after its retry.
func (x episodeSpace) stall() faults.Kind {
	if slices.Contains(x.breaks, faults.CutConnection) {
		return faults.CutConnection
	}
	return faults.Jam
}

// breakConnections adds the impairment. The consumers then answer what they hold, unless a blow follows.
func (w *stepWriter) breakConnections() {
	load := w.plan.Workload
	producers := load.producerNames()
	consumers := load.consumersOf(without(load.channels(), keptChannel)...)
	clients := slices.Concat(producers, consumers)
	switch w.Impairment {
	case faults.ResetConnections:
		for i := range resets {
			if i > 0 {
				w.await(when(faults.Served, 0, briefWithin))
			}
			w.await(when(faults.Publishing, 2, briefWithin))
			w.add(faults.Fault{Kind: faults.Reset, Maybe: true}, clients...)
		}
	case faults.HalfOpenConnections:
		w.await(when(faults.Publishing, 2, briefWithin))
		w.add(faults.Fault{Kind: faults.HalfOpen, For: w.random.Between(300, 1000) * millisecond, Maybe: true}, clients...)
	case faults.StalledConnections:
		w.await(when(faults.Publishing, 2, briefWithin))
		w.add(faults.Fault{Kind: w.space.stall(), For: w.stallLength(), Maybe: true}, clients...)
	case faults.CutFrames:
		w.cutFramesOf(consumers, 2)
		w.cutFramesOf(producers, 0)
	}
}

// stallLength returns a time after which a send, or with Details.Long a delivery, has timed out.
func (w *stepWriter) stallLength() int64 {
	if !w.listed && !w.needed {
		w.Details.Long = w.random.Permille(500)
	}
	timeout := w.plan.Workload.Timeout
	if w.Details.Long {
		timeout = max(timeout, w.plan.Workload.MsgTimeout)
	}
	return min(timeout, longestStall) + w.random.Between(200, 500)*millisecond
}

// cutFramesOf slows the links of some clients, and resets them while a long message is on its way. That
// many long messages must first be acknowledged.
func (w *stepWriter) cutFramesOf(clients []string, acks int64) {
	until := []faults.Condition{when(faults.Acks, acks, briefWithin), when(faults.Elapsed, 0, 2*intoFrame)}
	w.add(faults.Fault{Kind: faults.Clog, BytesPerSecond: crawl, For: longestStall, Until: until, Maybe: true}, clients...)
	w.await(when(faults.Long, acks, briefWithin), when(faults.Elapsed, 0, intoFrame))
	w.add(faults.Fault{Kind: faults.Reset, Maybe: true}, clients...)
}
