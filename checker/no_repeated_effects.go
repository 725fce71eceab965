package checker

import (
	"fmt"
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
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
			Exemptions: "application.promises can allow repeats for a class of faults; with once-per-copy, each send that may have been stored can have an effect, unless the producers are idempotent; in an output topic without positions, a broker's restart may repeat a message",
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

// noRepeatedEffects checks that no input has one of its effects more than once in the last reading. A
// second effect that the application has removed by then does not count.
type noRepeatedEffects struct{ run *run }

func (p *noRepeatedEffects) result(a *application) rawResult {
	var j rawResult
	var resent int64
	suspects := p.run.lineup(a)
	for _, in := range a.repeatsWithoutFaultFirst() {
		if !slices.ContainsFunc(in.effects, effectTally.isPresent) {
			continue
		}
		if j.checked++; in.copies > 1 {
			resent++
		}
		for _, t := range in.effects {
			p.weighRepeat(a, &j, in, t, suspects)
		}
	}
	j.exposure = counts{"inputs-checked": j.checked, "inputs-resent": resent}
	if a.declared && !a.promises.made("", appnote.NoRepeat) {
		return p.run.effectsResult(a, rawResult{anomalies: j.anomalies}, "the application promises only at-least-once")
	}
	switch held := a.backlogOf(""); {
	case held > 0:
		j.missing = append(j.missing, fmt.Sprintf("the brokers still held %s for the application, whose effects could repeat; make phases.drain longer than its message timeout", count(held, "message", "messages")))
	case a.backlog > 0 && a.promises.made(appnote.BadInput, appnote.NoRepeat):
		j.missing = append(j.missing, fmt.Sprintf("after the malformed inputs, the application left %s unfinished, whose effects could repeat; make it set a malformed input aside", count(a.backlog, "message", "messages")))
	}
	return p.run.effectsResult(a, j, "")
}

// repeatsWithoutFaultFirst returns the inputs in the order of clearestFirst, but starts with those that
// were repeated before any fault. Such a service repeats its work anyway, so no fault should get the blame.
func (a *application) repeatsWithoutFaultFirst() []*input {
	var early, others []*input
	for _, in := range a.clearestFirst() {
		if slices.ContainsFunc(in.effects, a.isRepeatedBeforeFaults) {
			early = append(early, in)
		} else {
			others = append(others, in)
		}
	}
	return append(early, others...)
}

// isRepeatedBeforeFaults reports whether an effect was found twice before the first standard fault began.
func (a *application) isRepeatedBeforeFaults(t effectTally) bool {
	if t.count <= 1 || len(a.trials.list) == 0 {
		return false
	}
	hasBegun := func(f trial) bool { return f.began <= t.againAt }
	return !hasBegun(a.trials.list[0]) && !slices.ContainsFunc(a.trials.others, hasBegun)
}

// weighRepeat judges how often an input has one of its effects.
func (p *noRepeatedEffects) weighRepeat(a *application, j *rawResult, in *input, t effectTally, suspects lineup) {
	onlyDoubled := in.doubled && t.count <= in.copies && !a.promises.once // No class of faults has caused that.
	if t.count <= 1 || onlyDoubled {
		return
	}
	by := latePublish.when(t.guarantee == history.EffectsOncePerCopy && t.count <= in.copies && !p.run.deduplicates(in.id))
	by |= notPromised.when(t.guarantee == history.EffectsAtLeastOnce && a.promises.once) // The promise is about other effects.
	if t.unplaced {                                                                      // The second effect may be a redelivery to the harness.
		by |= p.run.onBrokers.during(anyBroker, t.firstAt, t.foundAt, gone)
	}
	if !j.findings.excuse(by) {
		b := a.promises.blame(appnote.NoRepeat, suspects.ofRepeat(in, t))
		a.weigh(j, b, p.repeated(a, in, t, b))
	}
}

func (p *noRepeatedEffects) repeated(a *application, in *input, t effectTally, b blame) Violation {
	v := Violation{ID: in.id, T: t.againAt, Code: causeEffectRepeated, Effect: t.name}
	has := fmt.Sprintf("%d effects", t.count)
	if t.name != "" {
		has = fmt.Sprintf("the %s %d times", t.noun(), t.count)
		v.Headline = "input " + in.id + " has " + has
	}
	if a.isRepeatedBeforeFaults(t) {
		v.Headline = "input " + in.id + " has its " + t.noun() + " again, before any fault"
	}
	v.Detail = fmt.Sprintf("%s was sent %s and has %s; the first was found at %s and the second at %s%s",
		in.id, count(int(in.copies), "time", "times"), has, p.run.at(t.firstAt), p.run.at(t.againAt), t.againFrom)
	return p.run.explain(a, v, in, b, "repeats the "+t.noun()+" of input "+in.id, "has its "+t.noun()+" again", max(t.firstAt+noticeLag, t.againAt))
}
