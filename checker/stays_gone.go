package checker

import "pestle/checker/internal/model"

// StaysGone is the name (slug) of the property stays-gone.
const StaysGone = "stays-gone"

const causeRemovedDelivered = "removed-message-delivered"

func declareStaysGone() declaration {
	return declaration{
		Entry: Entry{
			Slug: StaysGone, Class: Safety,
			Statement:  "a message that was cancelled or deleted is never delivered, not even after a failover or by a replay; one that was emptied, skipped or too old returns only by a replay",
			Needs:      "the target must confirm the removal of a message",
			Exemptions: "a leader that was stalled or cut off during the removal may deliver the message before it learns that it was deposed; after a clock fault, the message may already have been on its way",
			Headline:   "A removed message was delivered",
		},
		causes: []Cause{
			{StaysGone, causeRemovedDelivered, "727d2f0f", nil, "message delivered after it was cancelled or deleted"},
			{StaysGone, string(model.DiscardedDelivered), "fc18c599", nil, "message delivered or listed after it was emptied, skipped or deleted with its channel"},
			{StaysGone, string(model.ExpiredDelivered), "7b3abff4", nil, "message delivered or listed after it had to expire"},
		},
		counters: []Counter{
			{StaysGone, "messages-removed", "messages cancelled or deleted", "message cancelled or deleted"},
			{StaysGone, "deliveries-exempt", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		},
	}
}
