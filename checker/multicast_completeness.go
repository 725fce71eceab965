package checker

import "pestle/checker/internal/model"

// MulticastCompleteness is the name (slug) of the property multicast-completeness.
const MulticastCompleteness = "multicast-completeness"

const (
	causeChannelSkipped = "channel-skipped"
	causeBeforeChannel  = "older-than-channel"
)

func declareMulticastCompleteness() declaration {
	return declaration{
		Entry: Entry{
			Slug: MulticastCompleteness, Class: Safety,
			Statement:  "a message goes to every channel that existed when it was published, and to no later channel unless that channel asks for it",
			Needs:      "the run must count the messages of a side topic with several channels",
			Exemptions: "none; a channel that is created during a publish may get the message or not",
			Headline:   "A message did not reach exactly the channels that existed when it was published",
		},
		causes: []Cause{
			{MulticastCompleteness, causeChannelSkipped, "28c17e9e", nil, "acked message delivered on one channel but never on another"},
			{MulticastCompleteness, causeBeforeChannel, "159e53a4", nil, "message delivered on a channel that was created after its ack"},
			{MulticastCompleteness, string(model.PrivateLeaked), "a6c4ba9f", nil, "one channel's private message reached another channel"},
		},
		counters: []Counter{
			{MulticastCompleteness, "copies-checked", "copies of messages checked", "copy of a message checked"},
		},
	}
}
