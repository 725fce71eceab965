package sim

import (
	"pestle/faults"
	"pestle/sim/internal/network"
)

// networkInjection returns the functions that inject and heal a network fault, or false if
// k is not a network fault.
func networkInjection(k faults.Kind) (injection, bool) {
	switch k {
	case faults.Partition, faults.Cut, faults.Silence, faults.Clog, faults.Jam, faults.Latency,
		faults.Loss, faults.Reorder, faults.Duplicate, faults.Corrupt:
		return injection{begin: injectLinkFault, end: healLinkFault}, true
	case faults.Refuse:
		return injection{begin: injectRefusal, end: healLinkFault}, true
	case faults.Reset:
		return injection{
			begin: func(w *world, now int64, a action) {
				w.peerStreams.Reset(now, a.process.host)
				w.notifyReset(now, a, w.net.Reset(now, a.process.host))
			},
		}, true
	case faults.HalfOpen:
		return injection{
			begin: func(w *world, now int64, a action) {
				w.peerStreams.Reset(now, a.process.host)
				w.notifyReset(now, a, w.net.HalfOpen(a.process.host, now+a.fault.For))
			},
			end: func(w *world, now int64, a action) { w.net.Unsilence(now, a.process.host) },
		}, true
	}
	return injection{}, false
}

func injectLinkFault(w *world, now int64, a action) {
	c := conditionOf(now, a.fault)
	for _, l := range w.affectedLinks(a) {
		w.net.Impose(now, a.fault.Ref, l.from, l.to, c)
	}
}

func healLinkFault(w *world, now int64, a action) {
	for _, l := range w.affectedLinks(a) {
		w.net.Lift(now, a.fault.Ref, l.from, l.to)
	}
}

// injectRefusal makes the links refuse new connections and then resets the existing ones.
// The order matters, because a client may reconnect at the instant of the reset.
func injectRefusal(w *world, now int64, a action) {
	injectLinkFault(w, now, a)
	for _, l := range w.affectedLinks(a) {
		if l.from == a.process.host {
			w.notifyReset(now, a, w.net.ResetBetween(now, l.from, l.to))
		}
	}
}

// notifyReset reports that a fault has taken effect and notifies the processes whose
// connections it reset.
func (w *world) notifyReset(now int64, a action, notices []network.Notice) {
	for i := range notices {
		if peer := notices[i].Peer; !w.tenants.isHost(peer) {
			w.faultTookEffect(a.fault.Ref, a.process.name, w.processes[peer].name)
		}
	}
	w.notify(now, notices)
}

// conditionOf returns how a network fault that starts at now degrades each of its links:
// delay, loss and so on.
func conditionOf(now int64, f faults.Fault) network.Condition {
	switch f.Kind {
	case faults.Clog:
		return network.Condition{BytesPerSecond: f.BytesPerSecond, Delay: f.Delay}
	case faults.Jam:
		return network.Condition{HeldUntil: now + f.For}
	case faults.Latency:
		return network.Condition{Delay: f.Delay, Jitter: f.Jitter}
	case faults.Loss:
		return network.Condition{LossPermille: f.Rate}
	case faults.Reorder:
		return network.Condition{ReorderPermille: f.Rate, ReorderBy: f.Delay}
	case faults.Duplicate:
		return network.Condition{DuplicatePermille: f.Rate}
	case faults.Corrupt:
		return network.Condition{CorruptPermille: f.Rate}
	case faults.Refuse:
		return network.Condition{Refused: true}
	default:
		return network.Condition{Cut: true}
	}
}

// direction is one directed link.
type direction struct{ from, to network.Host }

// affectedLinks returns the directed links that a fault affects, in a deterministic order.
func (w *world) affectedLinks(a action) (list []direction) {
	for _, from := range w.processes {
		for _, to := range w.processes {
			if a.fault.Hits(w.faultName(from, to), w.faultName(to, from)) && !w.tenants.isHost(from.host) && !w.tenants.isHost(to.host) {
				list = append(list, direction{from.host, to.host})
			}
		}
	}
	return list
}
