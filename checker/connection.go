package checker

// connection is a consumer's newest connection to one broker. Unless the history records
// elections (see leadership), only a leader delivers, and it closes its consumers'
// connections when it loses leadership. All deliveries on one connection then come from one
// leadership period.
type connection struct {
	broker   int   // Number of the broker.
	openedAt int64 // Time when the connection was established; 0 if unknown.

	// newest is the latest publish time of any message delivered on this connection. The
	// broker must have sent the next delivery after this time.
	newest int64

	hasDelivered    bool  // Whether the connection has delivered a message.
	firstDeliveryAt int64 // Time of the first delivery. The broker was leader from then until its last delivery.

	finishTracker
}

// steadySince reports whether the connection has been delivering since t. Without recorded
// elections, its broker has then been the leader all that time.
func (c *connection) steadySince(t int64) bool { return c.hasDelivered && c.firstDeliveryAt <= t }

// delivered records that m arrived on the connection. Call it after the delivery has been
// checked.
func (c *connection) delivered(m *message, now int64) {
	c.newest = max(c.newest, m.firstAttempt())
	if !c.hasDelivered {
		c.hasDelivered, c.firstDeliveryAt = true, now
	}
}

// connectionTo returns the consumer's connection to a broker.
func (by *consumer) connectionTo(broker int) *connection {
	by.connections = grown(by.connections, broker)
	if by.connections[broker] == nil {
		by.connections[broker] = &connection{broker: broker}
	}
	return by.connections[broker]
}

// connects records that the consumer opened a new connection to the broker.
func (by *consumer) connects(broker int, now int64) {
	by.connections = grown(by.connections, broker)
	by.connections[broker] = &connection{broker: broker, openedAt: now}
	by.connected++
}
