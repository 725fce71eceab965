package promise

import (
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// rememberedProposals is the least number of recent proposals with which a new entry is compared.
const rememberedProposals = 1024

// committedProposals holds the latest proposals of one group that must not be repeated.
type committedProposals struct {
	index  uint64 // of the latest one's entry
	recent []step.FactProposal
}

// checkOnce checks that no proposal enters the log twice if the second entry could store messages again
// or undo a later change.
func (o *Observer) checkOnce(f *step.Fact) {
	c := &o.tracker.group(f.Group).committed
	if f.Index <= c.index || !slices.Contains([]uint8{state.KindPublish, state.KindTopicCreate, state.KindChannelCreate, state.KindSetting}, f.Entry) {
		return
	}
	if slices.Contains(c.recent, f.Proposal) {
		o.fail(invariant.ValidEntries, "entry %d of group %d repeats a proposal of broker-%d that was already committed", f.Index, f.Group, f.Proposal.Node)
	}
	if len(c.recent) == 2*rememberedProposals {
		c.recent = slices.Delete(c.recent, 0, rememberedProposals)
	}
	c.index, c.recent = f.Index, append(c.recent, f.Proposal)
}
