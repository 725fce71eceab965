package check

import (
	"cmp"
	"fmt"
	"math"

	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// The codes of the causes of no-lost-effects.
const (
	CauseNoEffect    = "input-without-effect"
	CauseEffectGone  = "effect-disappeared"
	CauseStranded    = "input-stranded"
	CauseSetAside    = "input-set-aside"
	CauseLostInStore = "input-lost-in-store"
)

// noLostEffects checks that every acked input has each of its effects in the last reading. An input whose
// send had no known outcome need not have one.
//
// A missing effect has one of five explanations. The application may have set the input aside as failed.
// It may still be working, or may have stopped, which application-progress reports. If it has handled
// later inputs and has then been idle, the input is stranded if a queue still holds it. It is lost if
// the queue is known to be empty, and otherwise it is only known to have no effect.
type noLostEffects struct{ run *run }

func (p *noLostEffects) result(a *application) Result {
	var j Result
	var had, waiting int64
	var whyWaiting string
	suspects := p.run.lineup(a)
	for _, in := range a.clearestFirst() {
		if in.closure.overdue != nil {
			p.weighOverdue(a, &j, in, suspects.ofLoss(in))
		} else if a.mayHaveBeenFreed(in) {
			p.weighFreed(a, &j, in, suspects.ofLoss(in))
		}
		hasDisappeared := in.firstAt > 0 && !in.hasEffects()
		switch {
		case in.closure.overdue != nil && !hasDisappeared:
		case a.finalAt == 0 && in.isUndecided():
			j.suspectLoss(a.promises.blame(appnote.NoLoss, suspects.ofLoss(in)), in)
		case in.ackedAt == 0 || a.finalAt == 0 && !hasDisappeared || a.effects == 0:
		case in.hasEffects():
			had++
		case in.firstAt > 0:
			b := a.promises.blame(appnote.NoLoss, suspects.ofDisappearance(in.firstLacking()))
			p.run.weigh(a, &j, b, p.disappeared(a, in, b))
		case in.keptAs() == appnote.Failed:
			b := a.promises.blame(appnote.NoDeadLetter, suspects.ofLoss(in))
			p.run.weigh(a, &j, b, p.setAside(a, in, b, absence{at: a.finalAt, kept: in.kept}))
		default:
			if why := p.weighMissing(a, &j, in, suspects.ofLoss(in)); why != "" {
				waiting++
				whyWaiting = why
			}
		}
	}
	if waiting > 0 {
		j.Doubt = phrase.Count(waiting, "acked input", "acked inputs") + " had no effect yet, but " + whyWaiting
	}
	j.Exposure, j.Checked = map[string]int64{"inputs-with-effect": had}, had+int64(len(j.Violations))
	return p.run.effectsResult(a, j, "")
}

// weighMissing judges an input without an effect. If that leaves a promise in doubt, it returns a clause
// that says why.
func (p *noLostEffects) weighMissing(a *application, j *Result, in *input, suspects []trial) (doubt string) {
	b := a.promises.blame(appnote.NoLoss, suspects)
	why := p.whyUnfinished(a, in)
	if why == "" {
		atEnd := absence{at: a.finalAt, backlog: min(a.backlogOf(b.class), a.backlog-a.listed), noBacklog: a.noBacklog, kept: in.kept}
		p.run.weigh(a, j, b, p.missing(a, in, b, atEnd))
		return ""
	}
	j.suspectLoss(b, in)
	if j.excuse(p.run.unpromised(b)) {
		return ""
	}
	j.excuse(p.run.cfg.Causes.Backlog)
	return why
}

// awaited reports whether the harness has waited long enough for an input between two trials, and no
// instance has taken the input up since.
func (p *noLostEffects) awaited(a *application, in *input) bool {
	seenAt := in.seenAt()
	drainedAt := a.trials.drainAfter(seenAt)
	return drainedAt < math.MaxInt64 && (a.backlogOf("") == 0 || p.run.Passed(p.redeliveryBy(seenAt), drainedAt))
}

// redeliveryBy returns the deadline for the brokers to deliver again what they held at a time.
func (p *noLostEffects) redeliveryBy(from int64) Deadline {
	return Deadline{From: from, Allowed: 2*p.run.cfg.MsgTimeout + p.run.cfg.Recovery}
}

// idleBy returns the deadline after which an application without a further effect counts as idle. The
// harness waits for twice that time.
func (p *noLostEffects) idleBy(a *application) Deadline {
	return Deadline{From: a.lastEffectAt, Allowed: p.run.cfg.Recovery / 2}
}

// whyUnfinished returns a clause that says why an input's effect may still come, or "".
func (p *noLostEffects) whyUnfinished(a *application, in *input) string {
	redelivery := p.redeliveryBy(a.finalAt - a.steady)
	switch {
	case in.keptAs() == appnote.Unread:
		return "the application seemed to set " + in.id + " aside as failed: " + in.kept.clause + "; list such inputs with application.dead_letters"
	case in.keptAs() == appnote.Queued && a.waitedInRealTime:
		return "a queue still holds work, and the wait for its leases was cut short; for " + in.id + ", " + in.kept.clause
	case p.awaited(a, in):
		return ""
	case !p.run.Passed(p.idleBy(a), a.finalAt):
		return "the application was still working; make phases.drain longer, or send fewer inputs"
	case a.looksStopped():
		return "the application had stopped working, so they may be waiting for it"
	case a.backlog > 0 && !p.run.Passed(redelivery, a.finalAt):
		return "the brokers held " + phrase.Count(a.backlog, "message", "messages") + " that they may yet deliver; make phases.drain longer than phases.recovery and two message timeouts"
	}
	return ""
}

func (p *noLostEffects) disappeared(a *application, in *input, b blame) finding.Violation {
	t := in.firstLacking()
	v := finding.Violation{
		ID: in.id, T: cmp.Or(a.finalAt, t.goneAt), Code: CauseEffectGone, Effect: t.name,
		Detail: fmt.Sprintf("%s had its %s at %s, but the effect was gone at %s", in.id, t.noun(), p.run.At(t.firstAt), p.run.At(t.goneAt)),
	}
	disappears := "the " + t.noun() + " of input " + in.id + " disappears"
	if t.name != "" {
		v.Headline = disappears
	}
	if b.name != "" {
		v.Trial = b.name
		v.Headline = disappears + " after " + b.what
	} else {
		v.Detail += p.run.faultOnInput(in, a.finalAt)
	}
	return v
}

func (p *noLostEffects) setAside(a *application, in *input, b blame, seen absence) finding.Violation {
	v := finding.Violation{ID: in.id, T: seen.at, Code: CauseSetAside, Headline: "input " + in.id + " is set aside as failed"}
	s := in.shortfallAt(seen.at)
	v.Effect = s.names()
	v.Detail = in.id + " has " + s.describe() + "; " + seen.kept.clause
	return p.run.explain(a, v, in, b, "leaves input "+in.id+" set aside as failed", "is set aside as failed", in.ackedAt+finding.NoticeLag)
}

// stillQueued completes the violation of an input that application.pending lists. It is stranded, but in no broker.
func (p *noLostEffects) stillQueued(a *application, in *input, b blame, seen absence, v finding.Violation) finding.Violation {
	still := "still queued after " + phrase.RoughDuration(seen.at-in.ackedAt)
	v.Code = CauseStranded
	v.Headline = "input " + in.id + " is " + still
	v.Detail += "; " + seen.kept.clause
	return p.run.explain(a, v, in, b, "leaves input "+in.id+" "+still, "is "+still+",", in.ackedAt+finding.NoticeLag)
}

// missing describes an input that is lost or stranded, or of which only the lack of an effect is known.
func (p *noLostEffects) missing(a *application, in *input, b blame, seen absence) finding.Violation {
	s := in.shortfallAt(seen.at)
	v := finding.Violation{ID: in.id, T: seen.at, Code: CauseNoEffect, Effect: s.names()}
	v.Detail = fmt.Sprintf("%s was acked at %s and had %s by %s", in.id, p.run.At(in.ackedAt), s.describe(), p.run.At(seen.at))
	if in.closure.overdue == nil && !p.awaited(a, in) {
		v.Detail += ", when the application had been idle for " + phrase.Duration(seen.at-a.lastEffectAt)
	}
	if seen.kept != nil && seen.kept.listed {
		return p.stillQueued(a, in, b, seen, v)
	}
	if store := p.storeThatLost(a, in, b, seen); store != "" {
		return p.lostInStore(in, b, store, v)
	}
	does, state := "loses input "+in.id, "is lost"
	queued := seen.kept != nil && seen.kept.as == appnote.Queued
	switch {
	case queued || seen.backlog > 0:
		v.Code = CauseStranded
		v.Headline = "input " + in.id + " is stranded in the broker, and no instance takes it"
		does, state = "strands input "+in.id, "is stranded in the broker"
		if seen.kept == nil {
			v.Detail += "; it handled later inputs, but the brokers still held " + phrase.Count(seen.backlog, "message", "messages") + " for it"
		}
	case seen.noBacklog:
		does, state = "leaves input "+in.id+" without an effect", "has no effect"
		v.Detail += "; Pestle does not know whether a queue still holds it"
	}
	if s.isPartial() && v.Code == CauseStranded {
		without := " without " + theEffects(s.lacked)
		v.Headline = "input " + in.id + " is stranded in the broker" + without
		does += without
		state += without
	} else if s.isPartial() {
		does = "loses " + theEffects(s.lacked) + " of input " + in.id
		state = "lacks " + theEffects(s.lacked)
		v.Headline = "input " + in.id + " " + state
	}
	switch {
	case seen.kept != nil:
		v.Detail += "; " + seen.kept.clause
	case v.Code == CauseStranded || s.isPartial():
	case in.delivered:
		v.Detail += "; Pestle's own consumer received it"
	case p.run.cfg.HasConsumers:
		v.Detail += "; Pestle's own consumers did not receive it either, so the broker may have lost it"
	}
	return p.run.explain(a, v, in, b, does, state, in.ackedAt+finding.NoticeLag)
}

func declareNoLostEffects() Property {
	return Property{
		Slug: NoLostEffects, ByClass: true,
		Statement:  "every acked input of an application has its effect at the end of the run",
		Needs:      "a fault must take effect, the application must have an effect, and the effects must be readable after the drain",
		Exemptions: "application.promises can allow a loss for a class of faults, and by default allows dead letters; a missing effect makes the result inconclusive if the application is still working or has stopped, or if the brokers have held the input for less than two message timeouts",
		Headline:   "Input {id} was accepted, but it has no effect",
		Causes: []Cause{
			{CauseNoEffect, "4363f891", "acked input never had an effect"},
			{CauseEffectGone, "f9856845", "effect of an acked input disappeared from the store"},
			{CauseStranded, "3d076fe5", "acked input stays in the broker, and no instance takes it"},
			{CauseSetAside, "4798cd5a", "acked input ended in a dead-letter queue or a list of failed jobs"},
			{CauseLostInStore, "b908dac8", "acked input was lost in a crash of a store, before any instance received it"},
		},
		Counters: []Counter{
			{"inputs-with-effect", "acked inputs had their effect", "acked input had its effect"},
		},
		result: func(a *application) Result { return a.lost.result(a) },
	}
}
