package checker

import "pestle/checker/internal/model"

// OrderByKey is the name (slug) of the property order-by-key.
const OrderByKey = "order-by-key"

const (
	causeKeyOutOfOrder = "key-out-of-order"
	causeKeySplit      = "key-in-two-partitions"
)

func declareOrderByKey() declaration {
	return declaration{
		Entry: Entry{
			Slug: OrderByKey, Class: Safety,
			Statement:  "messages with one key share a partition, and an ordered channel first delivers them in the order in which they were published",
			Needs:      "an ordered channel must deliver two messages with the same key",
			Exemptions: "redeliveries are not compared; under a limit on attempts, a fault may bring back an earlier message that had become a dead letter",
			Headline:   "Messages with one key were not delivered in order",
		},
		causes: []Cause{
			{OrderByKey, causeKeyOutOfOrder, "bdabd6fe", nil, "message delivered ahead of an earlier one with the same key"},
			{OrderByKey, causeKeySplit, "907c4179", nil, "messages with one key stored in different partitions"},
			{OrderByKey, string(model.WrongPartition), "271f2458", nil, "message stored in a partition that its publish does not select"},
		},
		counters: []Counter{
			{OrderByKey, "pairs-checked", "pairs of messages with one key checked", "pair of messages with one key checked"},
		},
	}
}
