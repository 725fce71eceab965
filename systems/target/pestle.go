//det:ring0

package target

func pestle() Kind {
	return Kind{
		Name: "pestle", About: "Pestle's own broker", Own: true,
		Nodes:      []int{1, 3, 5},
		HTTP:       true,
		Durability: []string{"fsync", "memory"},
		Clients:    []string{goNSQ, OverHTTP},
		Can:        append(nsqProtocol(), Ephemeral, Maintenance, Tuning, OtherUsers, Leader, MetadataLeader, PeerLinks, Wipe, Replace),
	}
}
