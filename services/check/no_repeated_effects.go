package check

import (
	"fmt"
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// CauseEffectRepeated is the code of the cause of no-repeated-effects.
const CauseEffectRepeated = "effect-repeated"

// noRepeatedEffects checks that no input has one of its effects more than once in the last reading. A
// second effect that the application has removed by then does not count.
type noRepeatedEffects struct{ run *run }

func (p *noRepeatedEffects) result(a *application) Result {
	var j Result
	var resent int64
	suspects := p.run.lineup(a)
	for _, in := range a.repeatsWithoutFaultFirst() {
		if !slices.ContainsFunc(in.effects, effectTally.isPresent) {
			continue
		}
		j.Checked++
		if in.copies > 1 {
			resent++
		}
		for _, t := range in.effects {
			p.weighRepeat(a, &j, in, t, suspects)
		}
	}
	j.Exposure = map[string]int64{"inputs-checked": j.Checked, "inputs-resent": resent}
	if a.declared && !a.promises.made("", appnote.NoRepeat) {
		return p.run.effectsResult(a, Result{Anomalies: j.Anomalies}, "the application promises only at-least-once")
	}
	switch held := a.backlogOf(""); {
	case held > 0:
		j.Missing = append(j.Missing, fmt.Sprintf("the brokers still held %s for the application, whose effects could repeat; make phases.drain longer than its message timeout", phrase.Count(held, "message", "messages")))
	case a.backlog > 0 && a.promises.made(appnote.BadInput, appnote.NoRepeat):
		j.Missing = append(j.Missing, fmt.Sprintf("after the malformed inputs, the application left %s unfinished, whose effects could repeat; make it set a malformed input aside", phrase.Count(a.backlog, "message", "messages")))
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
func (p *noRepeatedEffects) weighRepeat(a *application, j *Result, in *input, t effectTally, suspects lineup) {
	onlyDoubled := in.doubled && t.count <= in.copies && !a.promises.once // No class of faults has caused that.
	if t.count <= 1 || onlyDoubled {
		return
	}
	by := p.run.cfg.Causes.LatePublish.When(t.guarantee == history.EffectsOncePerCopy && t.count <= in.copies && !p.run.Deduplicates(in.id))
	by |= p.run.cfg.Causes.NotPromised.When(t.guarantee == history.EffectsAtLeastOnce && a.promises.once) // The promise is about other effects.
	// The second effect may be a redelivery to the harness.
	if t.unplaced {
		by |= p.run.OnBrokers(t.firstAt, t.foundAt, p.run.cfg.Causes.Gone)
	}
	if !j.excuse(by) {
		b := a.promises.blame(appnote.NoRepeat, suspects.ofRepeat(in, t))
		p.run.weigh(a, j, b, p.repeated(a, in, t, b))
	}
}

func (p *noRepeatedEffects) repeated(a *application, in *input, t effectTally, b blame) finding.Violation {
	v := finding.Violation{ID: in.id, T: t.againAt, Code: CauseEffectRepeated, Effect: t.name}
	has := fmt.Sprintf("%d effects", t.count)
	if t.name != "" {
		has = fmt.Sprintf("the %s %d times", t.noun(), t.count)
		v.Headline = "input " + in.id + " has " + has
	}
	if a.isRepeatedBeforeFaults(t) {
		v.Headline = "input " + in.id + " has its " + t.noun() + " again, before any fault"
	}
	v.Detail = fmt.Sprintf("%s was sent %s and has %s; the first was found at %s and the second at %s%s",
		in.id, phrase.Count(int(in.copies), "time", "times"), has, p.run.At(t.firstAt), p.run.At(t.againAt), t.againFrom)
	return p.run.explain(a, v, in, b, "repeats the "+t.noun()+" of input "+in.id, "has its "+t.noun()+" again", max(t.firstAt+finding.NoticeLag, t.againAt))
}

func declareNoRepeatedEffects() Property {
	return Property{
		Slug: NoRepeatedEffects, ByClass: true,
		Statement:  "no input has its effect twice, if the application promises that",
		Needs:      "the same as no-lost-effects",
		Exemptions: "application.promises can allow repeats for a class of faults; with once-per-copy, each send that may have been stored can have an effect, unless the producers are idempotent; in an output topic without positions, a broker's restart may repeat a message",
		Headline:   "The application applied input {id} more than once",
		Causes: []Cause{
			{CauseEffectRepeated, "051c7e8b", "input had its effect more than once"},
		},
		Counters: []Counter{
			{"inputs-checked", "inputs checked", "input checked"},
			{"inputs-resent", "of them sent more than once", "of them sent more than once"},
		},
		result: func(a *application) Result { return a.repeated.result(a) },
	}
}
