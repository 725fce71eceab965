package checker

import "pestle/services/check"

// NoLostEffects is the name (slug) of the property no-lost-effects.
const NoLostEffects = check.NoLostEffects

func declareNoLostEffects() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoLostEffects, Class: Safety,
			Statement:  "every acked input of an application has its effect at the end of the run",
			Needs:      "a fault must take effect, the application must have an effect, and the effects must be readable after the drain",
			Exemptions: "application.promises can allow a loss for a class of faults, and by default allows dead letters; a missing effect makes the result inconclusive if the application is still working or has stopped, or if the brokers have held the input for less than two message timeouts",
			Headline:   "Input {id} was accepted, but it has no effect",
		},
		causes: []Cause{
			{NoLostEffects, check.CauseNoEffect, "4363f891", nil, "acked input never had an effect"},
			{NoLostEffects, check.CauseEffectGone, "f9856845", nil, "effect of an acked input disappeared from the store"},
			{NoLostEffects, check.CauseStranded, "3d076fe5", nil, "acked input stays in the broker, and no instance takes it"},
			{NoLostEffects, check.CauseSetAside, "4798cd5a", nil, "acked input ended in a dead-letter queue or a list of failed jobs"},
			{NoLostEffects, check.CauseLostInStore, "b908dac8", nil, "acked input was lost in a crash of a store, before any instance received it"},
		},
		counters: []Counter{
			{NoLostEffects, "inputs-with-effect", "acked inputs had their effect", "acked input had its effect"},
		},
	}
}
