package core

// TakeWork returns the work done since the previous call: one unit for each event, timer
// and applied entry, and for each iteration of a loop over topics, channels, connections,
// operations or messages. The count is deterministic and does not affect the broker's
// behavior, so a test can bound the cost of an event without measuring time.
func (c *Core) TakeWork() int64 { return c.Shared.TakeWork() }
