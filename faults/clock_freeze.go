package faults

// clockFreeze describes the fault that stops the broker's wall and monotonic clocks. Work
// that does not wait for a timer continues.
func clockFreeze() Spec {
	return Spec{
		Kind:     ClockFreeze,
		Class:    OfClock,
		Does:     "both clocks stand still; what waits for a time waits on",
		Imitates: "a virtual machine that is moved",
		Survives: "everything; leases, heartbeats and delays are late by as much",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    brokersOnly(),

		TakesAway: true,
	}
}
