package faults

// halfOpen describes the fault that resets the target's connections at its own end only.
// During For, its peers get no response on those connections; afterwards their packets are
// answered with an RST. New connections work throughout.
func halfOpen() Spec {
	return Spec{
		Kind:     HalfOpen,
		Class:    OfNetwork,
		Does:     "every connection of the target is torn and only the target is told",
		Imitates: "a peer that crashed and came back, a firewall that drops",
		Survives: "what was sent and not yet answered is unknown; the broker frees what a dead connection held",
		ForIs:    "how long the peers are not told",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    everyRole(),
	}
}
