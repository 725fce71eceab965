package delivery

import "cmp"

// minBatch returns the number of messages that a channel may handle in any step.
func (c *Delivery) minBatch() int { return cmp.Or(c.Config.Thresholds.MinBatch, minBatch) }

// ledgerMaxChanges returns the number of a channel's changes that are proposed at once.
func (c *Delivery) ledgerMaxChanges() int {
	return cmp.Or(c.Config.Thresholds.LedgerMaxChanges, ledgerMaxChanges)
}
