package faults

import "pestle/internal/worlds"

// MetersRepair reports whether the fault limits only the links between its target and the other brokers.
// The host then reports how many bytes the target has received.
func (f Fault) MetersRepair() bool { return f.Kind == Clog && f.Among == Broker && f.OnBroker() }

// clog describes the fault that limits the bandwidth between the target and its peers. Each
// direction has its own limit and queue.
func clog() Spec {
	return Spec{
		Kind:     Clog,
		Class:    OfNetwork,
		Does:     "the bandwidth of each of the target's links is limited",
		Imitates: "a saturated link or a slow receiver",
		Survives: "all properties hold; sends may time out with an unknown outcome",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "bytes_per_second", Unit: InBytes, Is: "the bandwidth of the link in each direction", Min: 1, Max: 1 << 30},
			{Name: "delay", Unit: InNanoseconds, Is: "the latency that is added to every packet", Max: minute, Optional: true},
		},
		Worlds:  worlds.Names(),
		Roles:   everyRole(),
		ByProxy: true,
	}
}
