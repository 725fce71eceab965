package check

import (
	"fmt"

	"pestle/history"
	"pestle/internal/finding"
)

// The codes of the causes of no-phantom-effects.
const (
	CauseEffectWithoutInput = "effect-without-input"
	CauseEffectOfRefused    = "effect-of-refused-input"
)

// noPhantomEffects checks that each effect names an input that a producer had sent by then,
// and of which at least one send was not refused.
type noPhantomEffects struct {
	run *run
	Findings
	checked int64 // Number of effects.
}

// found reports an effect whose input is not known.
func (p *noPhantomEffects) found(a *application, e *history.Event, kind *effectKind) {
	switch {
	case p.excuse(p.run.cfg.Causes.MalformedInput.When(e.ID == "" && a.trials.malformed)):
	case e.ID == "":
		p.add(asPhantomOf(kind, finding.New(e, CauseEffectWithoutInput, "the %s %q, found at %s, contains no input's id", kind.noun(), e.Text, p.run.At(e.T))))
	case !p.run.State().LostLines: // Otherwise the send may be among the missing lines.
		p.add(asPhantomOf(kind, finding.New(e, CauseEffectWithoutInput, "an %s of %s was found at %s, but no producer had sent that input", kind.noun(), e.ID, p.run.At(e.T))))
	}
}

// asPhantomOf returns a violation that names its effect, if that has a name.
func asPhantomOf(kind *effectKind, v finding.Violation) finding.Violation {
	if kind.name != "" {
		v.Effect = kind.name
		v.Headline = "the application had the " + kind.noun() + " without a valid input"
	}
	return v
}

func (p *noPhantomEffects) result(a *application) Result {
	j := Result{Findings: p.clone(), Exposure: map[string]int64{"effects": p.checked}, Checked: p.checked}
	for _, in := range a.inputs {
		for _, t := range in.effects {
			if t.isPresent() && in.copies == 0 {
				j.add(asPhantomOf(t.effectKind, finding.Violation{
					ID: in.id, T: t.firstAt, Code: CauseEffectOfRefused,
					Detail: fmt.Sprintf("an %s of %s was found at %s, although every send of that input was refused or aborted", t.noun(), in.id, p.run.At(t.firstAt)),
				}))
			}
		}
	}
	return p.run.effectsResult(a, j, "")
}

func declareNoPhantomEffects() Property {
	return Property{
		Slug:       NoPhantomEffects,
		Statement:  "every effect of an application belongs to an input that was sent and not refused",
		Needs:      "the same as no-lost-effects",
		Exemptions: "a malformed input may have an effect without an id",
		Headline:   "The application had an effect without a valid input",
		Causes: []Cause{
			{CauseEffectWithoutInput, "6c6f55ea", "effect belongs to no input that was sent"},
			{CauseEffectOfRefused, "a94ff075", "effect of an input that was refused or aborted"},
		},
		Counters: []Counter{
			{"effects", "effects checked", "effect checked"},
		},
		result: func(a *application) Result { return a.phantoms.result(a) },
	}
}
