package relay

import "pestle/broker/internal/guard"

// Each leader sends a message of any size while its byte allowance lasts, so the allowances alone
// would let every partition add one message to a connection's output. The home therefore lends a
// subscription only as much credit as messages of its usual size fill two client windows, and
// none while the connection has no room. If the messages turn out to be larger, it drops those
// that arrive while three more windows than the connection's own are full, and their leaders take
// them back. So a connection's output never exceeds 832 KiB plus one message, and the growth of its
// window.

// sizeWeight is the inverse of the weight of a message in the average of their sizes.
const sizeWeight = 8

// clientBytes returns clientWindow, or its replacement in a simulation.
func (r *Relay) clientBytes() int64 {
	if w := r.Config.Thresholds.OutputWindow; w != 0 {
		return min(clientWindow, 4*int64(w))
	}
	return clientWindow
}

// noteSize updates the usual size of a subscription's messages.
func (s *Subscription) noteSize(size int64) {
	if s.usualSize == 0 {
		s.usualSize = size
	}
	s.usualSize += (size - s.usualSize) / sizeWeight
}

// overflows reports whether a message of the given size must be dropped, because the connection
// has too much output.
func (r *Relay) overflows(s *Subscription, size int64) bool {
	if s.client.Takes(s.own.Framed - 3*r.clientBytes()) {
		return false
	}
	r.Config.Guards.Add(guard.RelayOverflow)
	s.usualSize = max(s.usualSize, size)
	return true
}

// lendable returns how much of the free credit the connection has room for, and false if it has
// no room at all. Relay.Resume continues in that case.
func (r *Relay) lendable(s *Subscription, free int64) (credit int64, room bool) {
	if len(s.taps) == 1 || s.usualSize == 0 {
		return free, true
	}
	if s.full = !s.client.Takes(s.own.Framed); s.full {
		return 0, false
	}
	return max(0, min(free, max(1, 2*r.clientBytes()/s.usualSize)-s.lent)), true
}
