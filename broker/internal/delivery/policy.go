package delivery

import (
	"pestle/broker/internal/policy"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// policyState is the part of a Channel that carries out its policy.
type policyState struct {
	Policy policy.Policy // decoded from the replicated state; zero if the channel has none
	mover  *mover        // nil until a message is dying
	width  int           // the topic's last known number of partitions, or 0

	providing *proposal.Proposal // the last entry that was proposed to provide the dead-letter topic
	pausing   *proposal.Proposal // the last entry that was proposed to pause the channel
	deaths    []int64            // on the topic's first partition, the times of the channel's recent dead letters
}

// SettingApplied updates the node-local state after a setting of a partition, or of one of
// its channels, has changed.
func (c *Delivery) SettingApplied(e state.Setting) {
	ch := c.Channel(e.Partition, e.Channel)
	if ch != nil && e.Name == policy.RedriveName {
		c.startRedrive(ch)
	}
	if ch == nil || e.Name != policy.Name {
		return
	}
	before := ch.Policy
	ch.loadPolicy()
	if ch.Policy != before {
		c.takeBackAllUnsent(ch)
	}
	ch.deaths = nil
	c.Wake(ch)
	if ch.leads && ch.Policy.DeadLetterTopic != "" && c.deadLetterTarget(ch) == nil {
		c.provideTarget(ch)
	}
}

// loadPolicy decodes the channel's policy from the replicated state.
func (ch *Channel) loadPolicy() {
	ch.Policy = policy.MustDecode(ch.core.Group(ch.group).Settings.Get(ch.part.ID, ch.State.ID, policy.Name))
}

// maxRetrying returns this partition's share of Policy.MaxRetrying. The metadata may not know the
// topic yet, or no longer, and a topic can gain partitions. The share must not grow, because
// nothing would wake the channel.
func (ch *Channel) maxRetrying() int64 {
	if t := ch.core.Meta.TopicOf(ch.part.ID); t != nil {
		ch.width = t.Width()
	}
	return max(1, ch.Policy.MaxRetrying/int64(max(1, ch.width)))
}

func (ch *Channel) policyStats() step.PolicyStats {
	s := step.PolicyStats{DeadLetters: int64(ch.State.Dead), Redriven: int64(ch.State.Redriven), Retrying: ch.retrying()}
	if p := ch.Policy; p.IsSet() {
		s.Policy = &p
	}
	return s
}
