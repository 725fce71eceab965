package checker

import "pestle/checker/internal/model"

// OneOwner is the name (slug) of the property one-owner.
const OneOwner = "one-owner"

const (
	causeTwoOwners    = "two-owners"
	causeOwnerChanged = "owner-changed"
)

func declareOneOwner() declaration {
	return declaration{
		Entry: Entry{
			Slug: OneOwner, Class: Safety,
			Statement:  "each partition of an ordered channel has one consumer at a time, and moves only after a consumer has joined or left or a message has timed out",
			Needs:      "a partition of an ordered channel must deliver two messages with no fault between them",
			Exemptions: "deliveries are not compared across a fault on a broker or a change of leader, or for 2 s afterwards; after a timeout, the partition may move for as long as the manual keeps it from that consumer",
			Headline:   "A partition of an ordered channel did not stay with one consumer",
		},
		causes: []Cause{
			{OneOwner, causeTwoOwners, "f85e1df3", nil, "two consumers held messages of one partition at once"},
			{OneOwner, causeOwnerChanged, "cedabe03", nil, "partition moved to another consumer although none had joined or left"},
			{OneOwner, string(model.OwnerKept), "48bbac25", nil, "partition stayed with a consumer that let a message time out"},
			{OneOwner, string(model.UnevenShares), "47939f0b", nil, "a client owned more than its share of the partitions"},
		},
		counters: []Counter{
			{OneOwner, "deliveries-checked", "deliveries checked", "delivery checked"},
			{OneOwner, "partitions-moved", "moves of a partition to another consumer", "move of a partition to another consumer"},
			{OneOwner, "deliveries-exempt", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		},
	}
}
