package faults

import "pestle/internal/worlds"

// halfOpen describes the fault that resets the target's connections at its own end only.
// While the fault lasts, its peers get no response on those connections; afterwards their
// packets are answered with an RST. New connections work throughout.
func halfOpen() Spec {
	return Spec{
		Kind:     HalfOpen,
		Noun:     "half-open connection",
		Class:    OfNetwork,
		Does:     "every connection of the target is dropped on its side only, so its peers are left with half-open connections",
		Imitates: "a peer that crashed and rebooted, or a firewall that drops packets",
		Survives: "unanswered sends have an unknown outcome, and the broker releases the resources of dead connections",
		ForIs:    "the time until the peers can notice the reset",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   worlds.Names(),
		Roles:    everyRole(),
		Abandons: true,
	}
}
