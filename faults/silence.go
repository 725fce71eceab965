package faults

// silence describes the fault that drops all packets to and from the target, without FIN or
// RST. Peers notice only through heartbeats and timeouts. Connections that neither end
// closed resume after healing.
func silence() Spec {
	return Spec{
		Kind:     Silence,
		Class:    OfNetwork,
		Does:     "nothing from or to the target arrives, and nobody is told",
		Imitates: "a pulled cable, a machine that hangs",
		Survives: "the broker notices by heartbeat and delivers elsewhere; afterwards all goes on",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    everyRole(),
	}
}
