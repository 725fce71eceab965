// Package step defines the interface between the broker's state machine and its driver, the
// code that performs I/O. The state machine takes a Time and an Event, and appends the I/O
// that it needs to Effects. Every decision-making layer of the broker uses this interface,
// and none of them touches a socket, a file or a clock. Future work is scheduled with a
// Deadline.
//
//	c.Take(now, step.Event{Kind: step.EvData, Conn: 7, Data: input}, &fx)
//	c.Settle(now, &fx)
//	for _, e := range fx.List {
//		carryOut(e) // an asynchronous effect, such as a sync, completes with an Event
//	}
//
//det:ring0
package step
