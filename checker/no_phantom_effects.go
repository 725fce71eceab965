package checker

import "pestle/services/check"

// NoPhantomEffects is the name (slug) of the property no-phantom-effects.
const NoPhantomEffects = check.NoPhantomEffects

func declareNoPhantomEffects() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoPhantomEffects, Class: Safety,
			Statement:  "every effect of an application belongs to an input that was sent and not refused",
			Needs:      "the same as no-lost-effects",
			Exemptions: "a malformed input may have an effect without an id",
			Headline:   "The application had an effect without a valid input",
		},
		causes: []Cause{
			{NoPhantomEffects, check.CauseEffectWithoutInput, "6c6f55ea", nil, "effect belongs to no input that was sent"},
			{NoPhantomEffects, check.CauseEffectOfRefused, "a94ff075", nil, "effect of an input that was refused or aborted"},
		},
		counters: []Counter{
			{NoPhantomEffects, "effects", "effects checked", "effect checked"},
		},
	}
}
