package faults

// reset describes the instantaneous fault that resets every connection of the target. Both
// ends see an RST, immediately or with their next packet, and data in flight is lost.
func reset() Spec {
	return Spec{
		Kind:     Reset,
		Class:    OfNetwork,
		Does:     "every connection of the target is torn and both ends are told; what was on its way is gone",
		Imitates: "a firewall or load balancer that resets",
		Survives: "what was sent and not yet answered is unknown; the clients connect again",
		ForIs:    "nothing: it is over at once",
		MinFor:   0,
		MaxFor:   0,
		Worlds:   everyWorld(),
		Roles:    everyRole(),
	}
}
