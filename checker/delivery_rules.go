package checker

import "pestle/checker/internal/model"

// DeliveryRules is the name (slug) of the property delivery-rules. The reference model
// judges it.
const DeliveryRules = "delivery-rules"

func declareDeliveryRules() declaration {
	return declaration{
		Entry: Entry{
			Slug: DeliveryRules, Class: Safety,
			Statement:  "a channel of a side topic delivers a message when it is due and a consumer is idle, but not during a pause or beyond RDY or max_retrying, and counts its attempts",
			Needs:      "a side topic must deliver a message",
			Exemptions: "no delivery is expected while a broker has a fault or a leader changes; a stalled or cut-off leader may not know of a pause; a message may be early if a wrong clock timed it",
			Headline:   "A side topic did not deliver a message when and as it should",
		},
		causes: []Cause{
			{DeliveryRules, string(model.BeforeDue), "56c3ddbf", nil, "delayed message delivered before it was due"},
			{DeliveryRules, string(model.WhilePaused), "8c836167", nil, "message delivered although its topic or channel had to be paused"},
			{DeliveryRules, string(model.OverLimit), "889f529f", nil, "message delivered beyond the RDY count or max_retrying"},
			{DeliveryRules, string(model.WrongAttempts), "e5290820", nil, "attempt count does not match the deliveries"},
			{DeliveryRules, string(model.Stalled), "244939aa", nil, "message not delivered although it was due and a consumer was idle"},
		},
		counters: []Counter{
			{DeliveryRules, "deliveries-checked", "deliveries checked", "delivery checked"},
		},
	}
}
