package check

import (
	"math"
	"slices"

	"pestle/history"
	"pestle/internal/finding"
)

// CauseEffectOvertaken is the code of the cause of effect-order.
const CauseEffectOvertaken = "effect-overtaken"

// effectOrder checks that an input's first effect does not follow that of an input with the
// same key that was first sent after its ack. Two inputs share a key if their counters are
// equal modulo the number of keys.
type effectOrder struct {
	run *run
	Findings
	latest map[effectLane]*input // Of the inputs with an effect, the one that was sent last.
	pairs  int64
}

// effectLane is a set of effects whose order the harness can observe.
type effectLane struct {
	effect    string // Its name.
	key       uint64
	partition string
}

// showsOrder reports whether the harness finds the effects of a kind in their order.
func (p *effectOrder) showsOrder(kind *effectKind) bool {
	return kind.output == "" || p.run.cfg.KeepsOrder
}

// found checks an input's first effect of a kind.
func (p *effectOrder) found(a *application, in *input, e *history.Event, kind *effectKind) {
	if a.keys == 0 || !p.showsOrder(kind) {
		return
	}
	lane := effectLane{kind.name, in.counter % a.keys, p.run.Partition(e.Pos)}
	other := p.latest[lane]
	if other != nil {
		p.pairs++
	}
	switch {
	case other == nil || other.sentAt < in.sentAt:
		p.latest[lane] = in
	case in.ackedAt > 0 && in.ackedAt < other.sentAt:
		by := p.run.cfg.Causes.StaleDelivery.When(e.Attempts > 1)
		if kind.output != "" && p.run.cfg.ReordersAfterFaults {
			by |= p.run.OnBrokers(in.sentAt, math.MaxInt64, p.run.cfg.Causes.Redelivery)
		}
		v := finding.New(e, CauseEffectOvertaken, "%s had its %s after %s, which has the same key and was sent at %s, after the first was acked at %s%s",
			in.id, kind.noun(), other.id, p.run.At(other.sentAt), p.run.At(in.ackedAt), p.run.faultOnInput(in, e.T))
		v.Effect = kind.name
		p.addUnless(by, v)
	}
}

func (p *effectOrder) result(a *application) Result {
	j := Result{Findings: p.clone(), Exposure: map[string]int64{"pairs-checked": p.pairs}, Checked: p.pairs}
	switch {
	case a.keys == 0:
		return p.run.effectsResult(a, j, "the application does not promise order by key")
	case !slices.ContainsFunc(a.kinds, p.showsOrder):
		return p.run.effectsResult(a, j, "the target does not keep the order of the output topic; list the effects with a command")
	case p.pairs == 0:
		j.Missing = append(j.Missing, "no two inputs with one key had effects")
	}
	return p.run.effectsResult(a, j, "")
}

func declareEffectOrder() Property {
	return Property{
		Slug:       EffectOrder,
		Statement:  "inputs with one key have their first effects in the order in which they were published, if the application promises that",
		Needs:      "the same as no-lost-effects, and two inputs with one key must have effects",
		Exemptions: "inputs whose sends overlapped are not compared; neither are effects in different partitions of an output topic, or those that the broker may have reordered on their way to Pestle",
		Headline:   "Input {id} had its effect after a later input with the same key",
		Causes: []Cause{
			{CauseEffectOvertaken, "e8368f41", "effect came after that of a later input with the same key"},
		},
		Counters: []Counter{
			{"pairs-checked", "pairs of inputs with one key checked", "pair of inputs with one key checked"},
		},
		result: func(a *application) Result { return a.order.result(a) },
	}
}
