package faults

// clockDrift describes the fault that makes the broker's wall and monotonic clocks run fast
// or slow. Heartbeat intervals and leases shrink or stretch accordingly.
func clockDrift() Spec {
	return Spec{
		Kind:     ClockDrift,
		Class:    OfClock,
		Does:     "both clocks run fast or slow",
		Imitates: "an oscillator that is warm, a virtual machine that loses ticks",
		Survives: "everything; leases and heartbeats are as wrong as the clock",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "drift", Unit: InPPM, Is: "millionths by which the clocks run fast, or slow when negative", Min: -100_000, Max: 100_000},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),
	}
}
