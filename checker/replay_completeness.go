package checker

// ReplayCompleteness is the name (slug) of the property replay-completeness.
const ReplayCompleteness = "replay-completeness"

const causeNotReplayed = "retained-message-not-replayed"

func declareReplayCompleteness() declaration {
	return declaration{
		Entry: Entry{
			Slug: ReplayCompleteness, Class: Safety,
			Statement:  "a channel that is moved back delivers every message from its new position on that the topic must still store",
			Needs:      "a channel must be moved back, deliver a retained message again, and be empty at the end of the run",
			Exemptions: "a message may be missing if a broker's clock may have made it look older than the retention period",
			Headline:   "A replay left out a message that the topic retains",
		},
		causes: []Cause{
			{ReplayCompleteness, causeNotReplayed, "e0b2441b", nil, "message within the retention period missing from a replay"},
		},
		counters: []Counter{
			{ReplayCompleteness, "messages-replayed", "messages replayed", "message replayed"},
			{ReplayCompleteness, "messages-trimmed", "older than the retention period", "older than the retention period"},
		},
	}
}
