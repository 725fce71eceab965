package trials

import (
	"path"
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
)

// This file picks the calls that get the backlogs and the poison. Those trials cost too much for every step,
// and an input usually fails in the work of its handler, not in the calls of a queue's library.

// handlerSteps returns the steps that can fail after an input has been accepted. standard.only may name a
// fault at any of them.
func (b *bench) handlerSteps() []step {
	return slices.DeleteFunc(slices.Clone(b.steps), func(s step) bool {
		return s.medium == "" || s.medium == appnote.Caller || b.precedesAnswer(s)
	})
}

// precedesAnswer reports whether the caller that sends an input still waits during a step.
func (b *bench) precedesAnswer(s step) bool {
	if !b.plan.Workload.Application.OwnInputs() || !sameService(s, b.steps[0]) {
		return false
	}
	answer := slices.IndexFunc(b.steps, func(other step) bool { return sameService(s, other) && other.medium == appnote.Caller })
	return s.number <= answer
}

// isKeyCall reports whether a step is the call that makes the effect, or an HTTP request before that.
func (b *bench) isKeyCall(s step) bool {
	return s == b.effectCall() || s.medium == appnote.HTTPRequest && !b.tracer.effectBefore[s.number]
}

// effectCall returns the call that makes the effect, or the zero step. If that call does not show the input,
// as a COMMIT does not, the latest call to its peer that does takes its place.
func (b *bench) effectCall() step {
	last, known := b.lastStepBeforeEffect()
	if !known {
		return b.likelyEffectCall()
	}
	for _, s := range slices.Backward(b.steps[:last.number]) {
		isRelated := samePeer(s, last) || s == last || last.medium == "" && sameService(s, last)
		if isRelated && s.carriesInput() {
			return s
		}
	}
	return last
}

// lastStepBeforeEffect returns the last step at which a kill has found the effect missing.
func (b *bench) lastStepBeforeEffect() (last step, known bool) {
	for _, s := range slices.Backward(b.steps) {
		if had, tried := b.tracer.effectBefore[s.number]; tried && !had && s.medium != appnote.Caller {
			return s, true
		}
	}
	return last, false
}

// likelyEffectCall is effectCall for a run without kills at the steps.
func (b *bench) likelyEffectCall() (none step) {
	steps := b.handlerSteps()
	if len(steps) == 0 {
		return none
	}
	mayWrite := func(s step) bool { return s.carriesInput() && !slices.Contains(inertVerbs, s.verb) }
	return steps[max(slices.IndexFunc(steps, mayWrite), 0)]
}

// carriesInput reports whether a step is likely to have the input's data.
func (s step) carriesInput() bool {
	return s.medium == appnote.FileData || s.medium == appnote.HTTPRequest || path.Base(path.Dir(s.key)) == "id"
}

// plainError returns the tracer's name for the usual failure of a step's call.
func (s step) plainError() string {
	switch s.medium {
	case appnote.FileData:
		return history.AtStepFullDisk
	case appnote.HTTPRequest:
		return history.AtStepUnavailable
	}
	return history.AtStepReset
}
