// Package nsq implements both sides of the NSQ protocol, version V2. Session is the server
// side of one connection, and Client is the client side. Each takes bytes as input, and
// returns parsed commands or notices and the bytes to send.
//
// The package handles framing, command syntax, names, limits, error codes, connection
// states and the order of responses. It uses no sockets, clocks or goroutines. Topics,
// channels, leases and timers are left to the caller.
//
//	s := nsq.NewSession(nsq.DefaultLimits(), "10.0.0.7:51234")
//	s.Feed(received)
//	for c, ok := s.Next(); ok; c, ok = s.Next() {
//		if c.Kind == nsq.CmdPub {
//			s.Reply(c.Slot, nsq.OK) // once c.Bodies are stored
//		}
//	}
//	send(s.TakeOutput())
//	if s.Done() {
//		hangUp()
//	}
//
// # Wire format
//
// All integers are big-endian. A client first sends the four bytes "  V2", and then
// commands. A command is one line of words, separated by single spaces and terminated by LF
// (one CR before the LF is ignored). Some commands are followed by a binary block.
//
//	line                    block
//	IDENTIFY                int32 size, JSON object
//	AUTH                    int32 size, secret
//	SUB <topic> <channel>
//	PUB <topic>             int32 size, body
//	DPUB <topic> <ms>       int32 size, body
//	MPUB <topic>            int32 size of all that follows, which may be wrong,
//	                        int32 count, count times (int32 size, body)
//	RDY [<count>]
//	FIN <id>
//	REQ <id> <ms>
//	TOUCH <id>
//	CLS
//	NOP
//
// These commands need one of the Capabilities.
//
//	REJECT <id>             int32 size, reason
//	POSTPONE <id> <ms>
//	PULL <count> [<ms>]
//	PING
//
// A server sends frames.
//
//	offset  bytes  field
//	0       4      size of what follows, ≥ 4
//	4       4      frame type: 0 response, 1 error, 2 message
//	8       …      response: text · error: code, a space, text · message:
//	8       8      timestamp, ns since the Unix epoch, set at publish
//	16      2      attempts, 1 for the first delivery
//	18      16     message id
//	34      …      body
package nsq
