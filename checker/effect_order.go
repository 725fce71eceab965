package checker

import "pestle/services/check"

// EffectOrder is the name (slug) of the property effect-order.
const EffectOrder = check.EffectOrder

func declareEffectOrder() declaration {
	return declaration{
		Entry: Entry{
			Slug: EffectOrder, Class: Safety,
			Statement:  "inputs with one key have their first effects in the order in which they were published, if the application promises that",
			Needs:      "the same as no-lost-effects, and two inputs with one key must have effects",
			Exemptions: "inputs whose sends overlapped are not compared; neither are effects in different partitions of an output topic, or those that the broker may have reordered on their way to Pestle",
			Headline:   "Input {id} had its effect after a later input with the same key",
		},
		causes: []Cause{
			{EffectOrder, check.CauseEffectOvertaken, "e8368f41", nil, "effect came after that of a later input with the same key"},
		},
		counters: []Counter{
			{EffectOrder, "pairs-checked", "pairs of inputs with one key checked", "pair of inputs with one key checked"},
		},
	}
}
