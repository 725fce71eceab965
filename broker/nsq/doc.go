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
//
// docs/broker/protocol.md specifies the additions to NSQ's protocol.
//
// # Differences from nsqd 1.3.0
//
//   - A failed publish gets nsqd's code, followed by whether the message may have been stored.
//     Publishes that were sent behind it may be stored already; see docs/broker/errors.md.
//   - A client above the connection limit gets E_TOO_MANY_CONNECTIONS.
//   - The error for invalid JSON in IDENTIFY also has the reason. Of several invalid fields, it
//     may name another one than nsqd does.
//   - The error for an unknown command repeats only its first 64 bytes.
//   - An empty number, as in RDY followed by a space, is E_INVALID. nsqd counts it as 0.
//   - An MPUB whose messages exceed --max-body-size is E_BAD_BODY, even if its declared size does
//     not.
//   - Messages are sent at once. output_buffer_size and output_buffer_timeout are checked, and the
//     response repeats them, even -1.
//   - A client's topology_region and topology_zone appear in /stats, and do not affect delivery.
//     In /info and the response to IDENTIFY, both keys are empty.
//   - TLS needs version 1.2 or later. Bytes that are sent before the response to an IDENTIFY that
//     starts TLS or compression get E_IDENTIFY_FAILED, as does a second such IDENTIFY.
//   - Keys and headers have the format of the youzan/nsq fork, but its SUB_ORDERED and MPUB_EXT do
//     not exist.
//
// As in nsqd, a message whose second consumer also disconnects waits for its timeout. An ephemeral
// topic that a publish has created waits for its first channel, unless it holds no message.
//
// # Sampling
//
// A consumer that sets sample_rate in IDENTIFY, from 1 to 99, receives about that percentage of
// the messages that are assigned to it. As in nsqd, the others are finished without being
// delivered, so give a sampling consumer a channel of its own.
//
// Sampling works at any node. The choice depends on the message and the channel, so a message that
// the consumer requeues comes back to it. nsqd draws again at each delivery, and delivers one
// percentage point more than was asked for.
//
// # Other client libraries
//
// nsq-j 1.0, gnsq 1.0.2 and php-nsq 3.9.1 each worked in a single trial against three nodes, the
// last without TLS or compression. The Producer of gnsq raises KeyError with TLS or compression,
// as it does with nsqd.
package nsq
