package checker

import (
	"fmt"
)

// NoLostEffects is the name (slug) of the property no-lost-effects.
const NoLostEffects = "no-lost-effects"

const (
	causeNoEffect   = "input-without-effect"
	causeEffectGone = "effect-disappeared"
	causeStranded   = "input-stranded"
)

func declareNoLostEffects() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoLostEffects, Class: Safety,
			Statement:  "every acked input of an application has its effect at the end of the run",
			Needs:      "a fault must take effect, the application must have an effect, and the effects must be readable after the drain",
			Exemptions: "a missing effect makes the result inconclusive if the application is still working or has stopped, or if the brokers have held the input for less than two message timeouts",
			Headline:   "Input {id} was accepted, but the application lost its effect",
		},
		causes: []Cause{
			{NoLostEffects, causeNoEffect, "4363f891", nil, "acked input never had an effect"},
			{NoLostEffects, causeEffectGone, "f9856845", nil, "effect of an acked input disappeared from the store"},
			{NoLostEffects, causeStranded, "3d076fe5", nil, "acked input stays in the broker, and no instance takes it"},
		},
		counters: []Counter{
			{NoLostEffects, "inputs-with-effect", "", "acked inputs had their effect", "acked input had its effect"},
		},
	}
}

// noLostEffects checks that every acked input has an effect in the last reading. An input whose
// send had no known outcome need not have one.
//
// A missing effect has one of four explanations. The application may still be working, or may have
// stopped, which application-progress reports. If it has handled later inputs and has then been
// idle, the input is stranded if the brokers still hold messages for it, and otherwise lost.
type noLostEffects struct{ *run }

func (p *noLostEffects) result(a *application) rawResult {
	var j rawResult
	var had, waiting int64
	unfinished := p.whyUnfinished(a)
	for _, in := range a.clearestFirst() {
		switch {
		case in.ackedAt == 0 || a.finalAt == 0 || a.effects == 0:
		case in.effects > 0:
			had++
		case in.firstAt > 0:
			j.findings.add(p.disappeared(a, in))
		case j.findings.excuse(backlog.when(unfinished != "")):
			waiting++
		default:
			j.findings.add(p.missing(a, in))
		}
	}
	if waiting > 0 {
		j.findings.doubt = count(waiting, "acked input", "acked inputs") + " had no effect yet, but " + unfinished
	}
	j.exposure, j.checked = counts{"inputs-with-effect": had}, had+j.findings.total
	return p.effectsResult(a, j, "")
}

// whyUnfinished returns a clause that says why a missing effect may still come, or "".
func (p *noLostEffects) whyUnfinished(a *application) string {
	idle := deadline{from: a.lastEffectAt, allowed: p.cfg.Recovery / 2, on: &a.scope} // The harness waits for twice that time.
	redelivery := deadline{from: a.finalAt - a.steady, allowed: 2*p.cfg.MsgTimeout + p.cfg.Recovery, on: &a.scope}
	switch {
	case !p.passed(idle, a.finalAt):
		return "the application was still working; make phases.drain longer, or send fewer inputs"
	case a.looksStopped():
		return "the application had stopped working, so they may be waiting for it"
	case a.backlog > 0 && !p.passed(redelivery, a.finalAt):
		return "the brokers held " + count(a.backlog, "message", "messages") + " that they may yet deliver; make phases.drain longer than phases.recovery and two message timeouts"
	}
	return ""
}

func (p *noLostEffects) disappeared(a *application, in *input) Violation {
	v := Violation{
		ID: in.id, T: a.finalAt, Code: causeEffectGone,
		Detail: fmt.Sprintf("%s had its effect at %s, but the effect was gone at %s", in.id, p.at(in.firstAt), p.at(in.goneAt)),
	}
	if t := a.trials.at(in.goneAt); t.name != "" {
		v.Trial, v.Headline = t.name, "the effect of input "+in.id+" disappears after "+t.what
	} else {
		v.Detail += p.faultOnInput(in, a.finalAt)
	}
	return v
}

// missing describes an input that is lost or stranded.
func (p *noLostEffects) missing(a *application, in *input) Violation {
	v, verb := Violation{ID: in.id, T: a.finalAt, Code: causeNoEffect}, "loses"
	v.Detail = fmt.Sprintf("%s was acked at %s and had no effect by %s, when the application had been idle for %s", in.id, p.at(in.ackedAt), p.at(a.finalAt), duration(a.finalAt-a.lastEffectAt))
	switch {
	case a.backlog > 0:
		v.Code, verb, v.Headline = causeStranded, "strands", "input "+in.id+" is stranded in the broker, and no instance takes it"
		v.Detail += "; it handled later inputs, but the brokers still held " + count(a.backlog, "message", "messages") + " for it"
	case in.delivered:
		v.Detail += "; Pestle's own consumer received it"
	case len(p.cfg.Streams) > 0:
		v.Detail += "; Pestle's own consumers did not receive it either, so the broker may have lost it"
	}
	if a.noBacklog {
		v.Detail += "; Pestle does not know whether a queue still holds it"
	}
	return p.explain(a, v, in, verb, in.sentAt, in.ackedAt+noticeLag)
}
