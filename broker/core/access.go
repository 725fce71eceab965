package core

import "pestle/broker/step"

// SetAccess says what the client on a connection may do from now on. A driver with access
// control calls it between a connection's EvOpened and its first EvData, in answer to each
// FxAuthenticate, and whenever the client's rights change. Settle must follow, as after Take.
func (c *Core) SetAccess(conn step.ConnID, access step.Access, fx *step.Effects) {
	c.clients.SetAccess(conn, access, fx)
}
