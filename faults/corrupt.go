package faults

// corrupt describes the fault that flips one bit in some packets between brokers, in both
// directions. It fixes the packet checksums so that the kernel does not notice. It applies
// only between brokers, whose frames have their own checksum. NSQ's protocol has none, so
// corrupting client traffic would blame the broker for damage that it cannot detect.
func corrupt() Spec {
	return Spec{
		Kind:     Corrupt,
		Class:    OfNetwork,
		Does:     "in some packets between brokers a bit turns, each way, and their checksums are made right again",
		Imitates: "memory of a router or a network card that turns bits, behind the checksum of the wire",
		Survives: "everything: what is corrupted is noticed by the broker that receives it, never stored, applied or delivered, and is sent again",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the broker at the other end; without it, every other one", Optional: true},
			{Name: "rate", Unit: InPermille, Is: "packets in which a bit turns", Min: 1, Max: 1000},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),

		Cluster: true,
		Among:   Broker,
	}
}
