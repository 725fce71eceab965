package proposal

import (
	"pestle/broker/internal/flow"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Refuse records that the next proposal, seq, was refused for CauseOther.
//
// Deprecated: Use RefuseWith.
func (t *Taken) Refuse(seq uint64, why string) { t.RefuseWith(seq, Refusal{Text: why}) }

// WhyNot returns the text of a proposal's refusal, or "" if it was accepted.
//
// Deprecated: Use RefusalOf.
func (t *Taken) WhyNot(seq uint64) string { return t.RefusalOf(seq).Text }

// Overtake moves the unsubmitted publishes of All behind its other unsubmitted proposals, and reports whether
// there are any others.
//
// Deprecated: Use Enqueue. Every proposal in All overtakes the publishes in lanes.
func (o *List) Overtake() bool {
	var others, publishes []*Proposal
	for _, p := range o.All[o.Handed:] {
		if p.Kind == state.KindPublish {
			publishes = append(publishes, p)
		} else {
			others = append(others, p)
		}
	}
	copy(o.All[o.Handed:], append(others, publishes...))
	o.reordered = true
	return len(others) > 0
}

// Flow measures how fast a group applies a node's proposals.
//
// Deprecated: The broker does not use it.
type Flow struct {
	window flow.Window
	latest int64
}

func flowLimits() flow.Limits {
	return flow.Limits{Target: 600 * step.Millisecond, Spare: 32 << 10, Gain: 4}
}

// NoteSubmitted records that p is submitted at a monotonic time.
func (f *Flow) NoteSubmitted(p *Proposal, now int64, _ uint64) { p.Trip = f.window.Begin(now) }

// NoteApplied records that p is applied at a monotonic time.
func (f *Flow) NoteApplied(p *Proposal, now int64, _ uint64) {
	f.latest = now - p.Trip.Began
	f.window.End(now, p.Trip, int64(len(p.Payload)), flow.Rate{}, flowLimits())
}

// Window returns how many bytes of proposals may be submitted and not yet applied.
func (f *Flow) Window() int64 { return f.window.Size(0, flowLimits()) }

// IsSlow reports whether the last applied proposal took longer than 0.1 s.
func (f *Flow) IsSlow() bool { return f.latest > 100*step.Millisecond }

// Latency returns the time that a proposal is expected to take from its submission, in ns.
func (f *Flow) Latency() int64 { return f.window.Latency() }
