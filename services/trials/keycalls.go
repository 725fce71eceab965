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
	if !b.plan.Application.OwnInputs() || !sameService(s, b.steps[0]) {
		return false
	}
	answer := slices.IndexFunc(b.steps, func(other step) bool { return sameService(s, other) && other.medium == appnote.Caller })
	return s.number <= answer
}

// isKeyCall reports whether a step is a call that makes an effect, or an HTTP request before the last of those.
func (b *bench) isKeyCall(s step) bool {
	return slices.Contains(b.effectCalls(), s) || s.medium == appnote.HTTPRequest && !b.tracer.effectBefore[s.number]
}

// effectCalls returns the call that makes each effect. A handler can give up on one effect and still make
// the others, so the last call does not stand for all.
func (b *bench) effectCalls() (calls []step) {
	for _, effect := range b.inputs.Effects() {
		if last, known := b.lastStepBefore(effect); known {
			calls = append(calls, b.callWithInput(last))
		}
	}
	if len(calls) == 0 {
		return b.likelyEffectCalls()
	}
	return calls
}

// callWithInput returns last if it shows the input. If it does not, as a COMMIT does not, the latest call to
// its peer that does takes its place.
func (b *bench) callWithInput(last step) step {
	for _, s := range slices.Backward(b.steps[:last.number]) {
		isRelated := samePeer(s, last) || s == last || last.medium == "" && sameService(s, last)
		if isRelated && s.carriesInput() {
			return s
		}
	}
	return last
}

// lastStepBefore returns the last step at which a kill has found an effect missing.
func (b *bench) lastStepBefore(effect string) (last step, known bool) {
	for _, s := range slices.Backward(b.steps) {
		if slices.Contains(b.tracer.lackedBefore[s.number], effect) && s.medium != appnote.Caller {
			return s, true
		}
	}
	return last, false
}

// likelyEffectCalls is effectCalls for a run without kills at the steps.
func (b *bench) likelyEffectCalls() []step {
	steps := b.handlerSteps()
	writes := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !s.carriesInput() || slices.Contains(inertVerbs, s.verb) })
	if len(writes) == 0 {
		return steps[:min(1, len(steps))]
	}
	return writes[:min(len(b.inputs.Effects()), len(writes))]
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
