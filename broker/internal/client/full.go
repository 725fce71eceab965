package client

import "pestle/broker/state"

// isSurelyFull reports whether a publish would be refused for the topic's max_length if it were
// proposed now. Refusing it at once keeps a retrying producer's messages out of the journal. Only
// a leader that has applied its whole log can know that, and only an entry can show that a publish
// is a duplicate.
func (c *operations) isSurelyFull(op *operation, to state.Placement) bool {
	p := c.PartitionAt(to)
	limit := p.Retention.MaxLength
	if limit == 0 || p.Retention.DropOldest || op.messages > limit || op.channel != "" || op.extension != nil && op.extension.IdempotencyKey != "" {
		return false
	}
	s := c.consensus.Replica(to.Group)
	return s.Leads && s.Applied == s.Log.Last() && s.Proposed.Len() == 0 && p.Length()+op.messages > limit
}
