package checker

// connection is a consumer's newest connection to one broker. Only a leader delivers, and
// it closes its consumers' connections when it loses leadership. All deliveries on one
// connection therefore come from one leadership period.
type connection struct {
	broker int   // Number of the broker.
	made   int64 // Time when the connection was established; 0 if unknown.

	// newest is the latest first-attempt time of any message delivered on the connection.
	// Connections preserve order, so the next delivery was sent after this time.
	newest int64

	leads bool  // Whether the connection has delivered a message.
	led   int64 // Time of the first delivery. The broker was leader from then until the last.

	answering
}

// steadySince reports whether the connection's broker is known to have been leader
// continuously since t.
func (c *connection) steadySince(t int64) bool { return c.leads && c.led <= t }

// delivered records that m arrived on the connection. Call it after the delivery has been
// checked.
func (c *connection) delivered(m *message, now int64) {
	c.newest = max(c.newest, m.firstAttempt())
	if !c.leads {
		c.leads, c.led = true, now
	}
}

// over returns the consumer's connection to a broker.
func (by *consumer) over(broker int) *connection {
	by.connections = grown(by.connections, broker)
	if by.connections[broker] == nil {
		by.connections[broker] = &connection{broker: broker}
	}
	return by.connections[broker]
}

// connects records that the consumer opened a new connection to the broker.
func (by *consumer) connects(broker int, now int64) {
	by.connections = grown(by.connections, broker)
	by.connections[broker] = &connection{broker: broker, made: now}
	by.connected++
}
