// Package network simulates a network of hosts with TCP-like byte streams. Brokers also
// exchange Frames or Datagrams. Traffic runs over directed links that faults can slow
// down, jam, cut, close or make lossy.
//
// The package tracks data in transit, connection setup and teardown, and arrival times. It
// does not interpret the bytes, run processes or choose faults. It reports events to
// processes as Notices.
//
//	n := network.New(queue, actor, noise, profile)
//	n.Listen(broker)
//	conn := n.Dial(now, producer, broker)
//	for e, ok := queue.Take(end); ok; e, ok = queue.Take(end) {
//		for _, notice := range n.Step(e.At, e) {
//			// Opened at the broker, Connected at the producer, then
//			taken := n.Send(e.At, conn, network.Dialer, []byte("  V2"))
//		}
//	}
//
// A stream gives TCP's guarantees: while both ends are alive, no byte is lost, duplicated
// or reordered, so packet loss or a temporary cut appears as delay. It gives no more than
// TCP does. Boundaries between sends are not preserved. When a process dies, the data that
// the network has not accepted from it is lost. A peer that loses power or is hidden by a
// silent link can only be detected by a timeout.
//
//	operation             what the other end sees
//	Close                 all bytes, then Closed "EOF"
//	Kill                  the accepted bytes, then Closed "EOF", or a reset if data was unread
//	Vanish                nothing; a reset after Boot, if it has sent data
//	Reset                 Closed "connection reset by peer"
//	HalfOpen              nothing; a reset when it sends after the silent period
//	Impose a cut          nothing until Lift and a retransmission
//	Impose HeldUntil      nothing until that time, then all the data
//	Impose Refused        Refused, if the connection is not yet established
//
//det:ring0
package network
