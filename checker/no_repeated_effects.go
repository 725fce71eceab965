package checker

import (
	"fmt"

	"pestle/history"
)

// NoRepeatedEffects is the name (slug) of the property no-repeated-effects.
const NoRepeatedEffects = "no-repeated-effects"

const causeEffectRepeated = "effect-repeated"

func declareNoRepeatedEffects() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoRepeatedEffects, Class: Safety,
			Statement:  "no input has its effect twice, if the application promises that",
			Needs:      "the same as no-lost-effects",
			Exemptions: "with once-per-copy, each send that may have been stored can have an effect, unless the producers are idempotent; in an output topic without positions, a broker's restart may repeat a message",
			Headline:   "The application applied input {id} more than once",
		},
		causes: []Cause{
			{NoRepeatedEffects, causeEffectRepeated, "051c7e8b", nil, "input had its effect more than once"},
		},
		counters: []Counter{
			{NoRepeatedEffects, "inputs-checked", "", "inputs checked", "input checked"},
			{NoRepeatedEffects, "inputs-resent", "", "of them sent more than once", "of them sent more than once"},
		},
	}
}

// noRepeatedEffects checks that no input has more than one effect in the last reading. A
// second effect that the application has removed by then does not count.
type noRepeatedEffects struct{ *run }

func (p *noRepeatedEffects) result(a *application) rawResult {
	var j rawResult
	if a.guarantee == history.EffectsAtLeastOnce {
		return p.effectsResult(a, j, "the application promises only at-least-once")
	}
	var resent int64
	for _, in := range a.clearestFirst() {
		if in.effects == 0 {
			continue
		}
		if j.checked++; in.copies > 1 {
			resent++
		}
		if in.effects == 1 {
			continue
		}
		by := latePublish.when(a.guarantee == history.EffectsOncePerCopy && in.effects <= in.copies && !p.deduplicates(in.id))
		if in.unplaced { // The second effect may be a redelivery to the harness.
			by |= p.onBrokers.during(anyBroker, in.firstAt, a.lastEffectAt, gone)
		}
		v := Violation{
			ID: in.id, T: in.againAt, Code: causeEffectRepeated,
			Detail: fmt.Sprintf("%s was sent %s and has %d effects; the first was found at %s and the second at %s%s",
				in.id, count(int(in.copies), "time", "times"), in.effects, p.at(in.firstAt), p.at(in.againAt), in.againFrom),
		}
		j.findings.addUnless(by, p.explain(a, v, in, "repeats the effect of", in.againAt, max(in.firstAt+noticeLag, in.againAt)))
	}
	j.exposure = counts{"inputs-checked": j.checked, "inputs-resent": resent}
	if a.backlog > 0 {
		j.missing = append(j.missing, fmt.Sprintf("the brokers still held %s for the application, whose effects could repeat; make phases.drain longer than its message timeout", count(a.backlog, "message", "messages")))
	}
	return p.effectsResult(a, j, "")
}
