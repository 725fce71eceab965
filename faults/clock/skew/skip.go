package skew

// Skip moves both readings forward by the given ns at virtual time t, as if that much time
// had passed.
func (c *Clock) Skip(t, by int64) {
	c.rebase(t)
	c.mono += by
	c.wall += by
}
