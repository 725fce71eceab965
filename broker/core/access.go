package core

import "pestle/broker/step"

// MayHaveAccessRules reports whether the cluster has access rules, or whether the journal had a change of
// them at the start that is not known to be committed yet.
func (c *Core) MayHaveAccessRules() bool {
	meta := c.consensus.Replica(0)
	return len(c.Meta.Access.List) > 0 || meta.Applied < min(c.recoveredAccess, meta.Log.Last())
}

// SetAccess says what the client on a connection may do from now on. A driver with access
// control calls it between a connection's EvOpened and its first EvData, in answer to each
// FxAuthenticate, and whenever the client's rights change. Settle must follow, as after Take.
func (c *Core) SetAccess(conn step.ConnID, access step.Access, fx *step.Effects) {
	c.clients.SetAccess(conn, access, fx)
}
