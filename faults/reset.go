package faults

import "pestle/internal/worlds"

// reset describes the instantaneous fault that resets every connection of the target. Both
// ends see an RST, immediately or with their next packet, and data in flight is lost.
func reset() Spec {
	return Spec{
		Kind:     Reset,
		Noun:     "connection reset",
		Class:    OfNetwork,
		Does:     "every connection of the target is reset at both ends, and data in transit is lost",
		Imitates: "a firewall or load balancer that resets connections",
		Survives: "unanswered sends have an unknown outcome, and the clients reconnect",
		ForIs:    "not used, because the fault has no duration",
		MinFor:   0,
		MaxFor:   0,
		Worlds:   worlds.Names(),
		Roles:    everyRole(),
		ByProxy:  true,
	}
}
