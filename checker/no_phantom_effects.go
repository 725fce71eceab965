package checker

import (
	"fmt"

	"pestle/history"
)

// NoPhantomEffects is the name (slug) of the property no-phantom-effects.
const NoPhantomEffects = "no-phantom-effects"

const (
	causeEffectWithoutInput = "effect-without-input"
	causeEffectOfRefused    = "effect-of-refused-input"
)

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
			{NoPhantomEffects, causeEffectWithoutInput, "6c6f55ea", nil, "effect belongs to no input that was sent"},
			{NoPhantomEffects, causeEffectOfRefused, "a94ff075", nil, "effect of an input that was refused or aborted"},
		},
		counters: []Counter{
			{NoPhantomEffects, "effects", "", "effects checked", "effect checked"},
		},
	}
}

// noPhantomEffects checks that each effect names an input that a producer had sent by then,
// and of which at least one send was not refused.
type noPhantomEffects struct {
	run *run
	findings
	checked int64 // Number of effects.
}

// found reports an effect whose input is not known.
func (p *noPhantomEffects) found(a *application, e *history.Event, kind *effectKind) {
	switch {
	case p.excuse(malformedInput.when(e.ID == "" && a.trials.malformed)):
	case e.ID == "":
		p.add(asPhantomOf(kind, newViolation(e, causeEffectWithoutInput, "the %s %q, found at %s, contains no input's id", kind.noun(), e.Text, p.run.at(e.T))))
	case p.run.lostLines == 0: // Otherwise the send may be among the missing lines.
		p.add(asPhantomOf(kind, newViolation(e, causeEffectWithoutInput, "an %s of %s was found at %s, but no producer had sent that input", kind.noun(), e.ID, p.run.at(e.T))))
	}
}

// asPhantomOf returns a violation that names its effect, if that has a name.
func asPhantomOf(kind *effectKind, v Violation) Violation {
	if kind.name != "" {
		v.Effect = kind.name
		v.Headline = "the application had the " + kind.noun() + " without a valid input"
	}
	return v
}

func (p *noPhantomEffects) result(a *application) rawResult {
	j := rawResult{findings: p.clone(), exposure: counts{"effects": p.checked}, checked: p.checked}
	for _, in := range a.inputs {
		for _, t := range in.effects {
			if t.isPresent() && in.copies == 0 {
				j.findings.add(asPhantomOf(t.effectKind, Violation{
					ID: in.id, T: t.firstAt, Code: causeEffectOfRefused,
					Detail: fmt.Sprintf("an %s of %s was found at %s, although every send of that input was refused or aborted", t.noun(), in.id, p.run.at(t.firstAt)),
				}))
			}
		}
	}
	return p.run.effectsResult(a, j, "")
}
