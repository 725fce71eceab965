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
	why Refusal
}

// RefuseWith records that the next proposal, seq, was refused.
func (t *Taken) RefuseWith(seq uint64, why Refusal) {
	t.Last, t.refused = seq, append(t.refused, refusal{seq, why})
}

// RefusalOf returns why a proposal was refused, or the zero value if it was accepted.
func (t *Taken) RefusalOf(seq uint64) Refusal {
	for _, r := range t.refused {
		if r.seq == seq {
			return r.why
		}
	}
	return Refusal{}
}

// Forget discards the refusals up to the given sequence number, because the sender has
// confirmed that it received them.
func (t *Taken) Forget(known uint64) {
	t.refused = slices.DeleteFunc(t.refused, func(r refusal) bool { return r.seq <= known })
}
