//det:ring0

package target

// GoLibrary is the client that uses the package pestle/client.
const GoLibrary = "pestle-go"

func pestle() Kind {
	return Kind{
		Name: "pestle", port: 4150, httpPort: 4151, About: "Pestle's own broker", Own: true,
		product:            "Pestle",
		Logins:             Logins{Token: true, Advice: "it takes token_env or token_file, or cert and key"},
		Names:              []string{"group"},
		Model:              "A replicated, durable broker that speaks the NSQ protocol. `target.durability` is `fsync` by default; with `memory`, the broker acknowledges messages that are not on disk yet.",
		Installation:       "The broker is part of the `pestle` binary. To test another release, set `target.program` to the absolute path of its binary.",
		Nodes:              []int{1, 3, 5},
		Discovery:          []string{BuiltInDiscovery, LookupdDiscovery},
		HTTP:               true,
		Durability:         []string{"fsync", "memory"},
		Clients:            []string{goNSQ, OverHTTP, GoLibrary},
		ReadsUnreadChannel: true,
		MovesLeaders:       true,
		Can:                append(nsqProtocol(), Ephemeral, Maintenance, Tuning, OtherUsers, Leader, MetadataLeader, PeerLinks, Wipe, Replace, Resize, Upgrade, FeatureLevels, FinishUpgrade, TopicAdmin, ReplicaRead),
		Cannot: Reasons{Values: "the broker does not compact topics by key", ManyTopics: "the feature drawn-topics does that for Pestle's own broker"}.
			and("every broker holds a replica of every topic", Reassign, ReassignInternal, SetReplicas).
			and("the workload's topic has no partitions; the feature rebalance tests those on a side topic", Keys, Rebalance),
	}
}
