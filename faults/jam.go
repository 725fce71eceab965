package faults

// jam describes the fault that holds all traffic between the target and its peers and
// delivers it in one burst on healing. No data is lost, but all of it is late.
func jam() Spec {
	return Spec{
		Kind:     Jam,
		Class:    OfNetwork,
		Does:     "what is sent from or to the target is held back, and all of it arrives in one burst at the end",
		Imitates: "a switch that buffers while it is busy, a virtual machine that is moved with its queues",
		Survives: "everything; sends may time out and be unknown, and what was long given up arrives after all",
		ForIs:    "from the first packet held to the burst",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end; without it, every other one", Optional: true},
		},
		Worlds: everyWorld(),
		Roles:  everyRole(),
	}
}
