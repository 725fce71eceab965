//det:ring0

package target

// goNSQ is the client that speaks to the target through go-nsq with its default
// settings.
const goNSQ = "go-nsq"

// OverHTTP is the client whose producers publish over HTTP. Its consumers are the
// harness's own.
const OverHTTP = "http"

func nsq() Kind {
	return Kind{
		Name: "nsq", About: "nsqd",
		Nodes:    []int{1, 3},
		Clients:  []string{goNSQ, OverHTTP},
		HTTP:     true,
		Versions: true,
		Settings: []Setting{
			{Name: "discovery", About: "how consumers of go-nsq find the brokers of a topic: they are told all of them, or ask nsqlookupd", Choices: []string{"none", "nsqlookupd"}, AtStart: true, Optional: true},
		},
		Standalone: true,
		Can:        append(nsqProtocol(), Wipe),
		Cannot: thirdPartyLimits().
			and("each nsqd stands alone, so there are no leaders or followers; use the target broker", Leader, MetadataLeader).
			and("each nsqd stands alone and sends the others nothing; cut a broker off from its clients with silence", PeerLinks).
			and("each nsqd stands alone, so there is no cluster for a new one to join", Replace),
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
