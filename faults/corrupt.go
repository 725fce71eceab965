package faults

import "pestle/internal/worlds"

// corrupt describes the fault that flips one bit in some packets between brokers, in both
// directions. It fixes the packet checksums so that the kernel does not notice. It applies
// only between brokers, whose frames have their own checksum. NSQ's protocol has none, so
// corrupting client traffic would blame the broker for damage that it cannot detect.
func corrupt() Spec {
	return Spec{
		Kind:     Corrupt,
		Noun:     "packet corruption",
		Class:    OfNetwork,
		Does:     "a bit is flipped in some packets between brokers, in both directions, and the packets' checksums are recomputed",
		Imitates: "faulty memory in a router or network card, which the network's checksums do not detect",
		Survives: "all properties hold; the receiving broker detects corrupted data and never stores, applies or delivers it, and the data is sent again",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the broker at the other end of the link (by default, every other broker)", Optional: true},
			{Name: "rate", Unit: InPermille, Is: "the share of packets that are corrupted", Min: 1, Max: 1000},
		},
		Worlds: worlds.Names(),
		Roles:  brokersOnly(),

		Cluster: true,
		Among:   Broker,
	}
}
