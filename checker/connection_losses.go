package checker

import "pestle/faults"

// This file counts the connections that a fault has broken while they carried messages.

// connectionLosses is the evidence of the hazard connection-loss.
type connectionLosses struct {
	ofProducers, ofConsumers int64
}

// faultBegan handles a fault that has taken effect on a link.
func (l *connectionLosses) faultBegan(r *run, f *fault) {
	if kind := faults.Kind(f.kind); kind != faults.Reset && kind != faults.HalfOpen && kind != faults.Refuse {
		return
	}
	recently := r.now - noticeLag
	for _, name := range []string{f.target, f.peer} {
		if p := r.producerByName[name]; p != nil && (p.openTries > 0 || p.lastAck.at > recently) {
			l.ofProducers++
		}
		if by := r.consumerByName[name]; by != nil && (by.heldUntil > recently || by.streams[0].lastDeliveredAt > recently) {
			l.ofConsumers++
		}
	}
}

// count returns how often both directions have been met.
func (l *connectionLosses) count() int64 { return min(l.ofProducers, l.ofConsumers) }
