package proposal

import "slices"

// Taken is a leader's record of the proposals that one node has forwarded to it in the
// current term. Their sequence numbers start at 1.
type Taken struct {
	Last    uint64 // Sequence number of the last proposal that was accepted or refused.
	refused []refusal
}

// refusal records a refused proposal until its sender confirms the response. A duplicate
// must be refused again, because later proposals may have been accepted in the meantime.
type refusal struct {
	seq uint64
	why string
}

// Refuse records that the next proposal, seq, was refused.
func (t *Taken) Refuse(seq uint64, why string) {
	t.Last, t.refused = seq, append(t.refused, refusal{seq, why})
}

// WhyNot returns the reason why a proposal was refused, or "" if it was accepted.
func (t *Taken) WhyNot(seq uint64) string {
	for _, r := range t.refused {
		if r.seq == seq {
			return r.why
		}
	}
	return ""
}

// Forget discards the refusals up to the given sequence number, because the sender has
// confirmed that it received them.
func (t *Taken) Forget(known uint64) {
	t.refused = slices.DeleteFunc(t.refused, func(r refusal) bool { return r.seq <= known })
}
