package checker

import "pestle/services/check"

// NoRepeatedEffects is the name (slug) of the property no-repeated-effects.
const NoRepeatedEffects = check.NoRepeatedEffects

func declareNoRepeatedEffects() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoRepeatedEffects, Class: Safety,
			Statement:  "no input has its effect twice, if the application promises that",
			Needs:      "the same as no-lost-effects",
			Exemptions: "application.promises can allow repeats for a class of faults; with once-per-copy, each send that may have been stored can have an effect, unless the producers are idempotent; in an output topic without positions, a broker's restart may repeat a message",
			Headline:   "The application applied input {id} more than once",
		},
		causes: []Cause{
			{NoRepeatedEffects, check.CauseEffectRepeated, "051c7e8b", nil, "input had its effect more than once"},
		},
		counters: []Counter{
			{NoRepeatedEffects, "inputs-checked", "inputs checked", "input checked"},
			{NoRepeatedEffects, "inputs-resent", "of them sent more than once", "of them sent more than once"},
		},
	}
}
