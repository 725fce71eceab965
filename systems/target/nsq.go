//det:ring0

package target

import "pestle/hazards"

// goNSQ is the client that speaks to the target through go-nsq with its default
// settings.
const goNSQ = "go-nsq"

// OverHTTP is the client whose producers publish over HTTP. Its consumers are the
// harness's own.
const OverHTTP = "http"

func nsq() Kind {
	return Kind{
		Name: "nsq", port: 4150, httpPort: 4151, About: "NSQ (nsqd)",
		product: "NSQ",
		files:   fileLayout{size: 256 << 10, overhead: 30}, // a length, a timestamp, the attempts and nsqd's own id
		risks: []risk{
			{setting: "thresholds", values: []string{"default"}, after: BrokerEnded, unless: "mem-queue-size=0", why: "By default, nsqd keeps its queues in memory, so a kill loses them", remedy: "The flags --mem-queue-size=0 and --sync-every=1 in target.flags protect the queued messages, but not those in flight."},
		},
		fragile: map[hazards.Fragility]string{
			hazards.FragileKill: "NSQ promises no durability: a kill loses the messages that are in memory or in flight.",
		},
		Logins:       Logins{Token: true, Advice: "it takes the secret for AUTH from token_env or token_file"},
		Names:        []string{"group"},
		Model:        "One or more independent nsqd processes, without replication. Configure them with `target.flags`.",
		Installation: "`pestle systems install` builds any release of NSQ from source (the newest by default), so it requires Go. If no release is installed, Pestle uses the `nsqd` and `nsqlookupd` on `PATH`.",
		Nodes:        []int{1, 3},
		Clients:      []string{goNSQ, OverHTTP},
		Discovery:    []string{LookupdDiscovery},
		HTTP:         true,
		Versions:     true,
		Settings: []Setting{
			{Name: "discovery", About: "how go-nsq consumers find the brokers: from a fixed list (none) or through nsqlookupd", Choices: []string{"none", "nsqlookupd"}, AtStart: true, NeedsProcess: "nsqlookupd", Optional: true},
			exactThresholdsSetting("a queue keeps no messages in memory, and starts a new file every 256 KiB"),
		},
		Can: append(nsqProtocol(), Wipe),
		Cannot: thirdPartyLimits().
			and("nsqd nodes are independent, so there are no leaders or followers; set the fault's target to broker", Leader, MetadataLeader).
			and("nsqd nodes do not connect to each other; use a silence fault to cut a broker off from its clients", PeerLinks).
			and("nsqd nodes are independent, so there is no cluster for a new node to join", Replace),
	}
}

// nsqProtocol lists the capabilities that Pestle's own client has with any broker that
// speaks NSQ's protocol.
func nsqProtocol() []Capability {
	return []Capability{
		Defer, Batch, BadPublish, OtherTopics, NoHeartbeats, Lease, Requeue, RequeueDelay, Forget, Touch,
		Credit, Unsubscribe, HangUp, StallReads, LateSubscriber, LateChannel, Operate,
	}
}
