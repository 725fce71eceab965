// Package workload implements the test clients of a run. Producers send numbered messages
// at a steady rate, and consumers verify and finish (acknowledge) the messages they
// receive. Both keep a state file that survives a SIGKILL at any instant. The "target" is
// the message queue under test.
//
// The package defines message IDs, the message envelope, the state file format, and the
// producer and consumer state machines. A machine takes timestamped events and returns
// effects in the order in which they must be executed. The same input always gives the same
// effects. The package uses no files, sockets or clocks, and checks no properties. Package
// run/client runs a machine as a process, and each directory under systems provides a
// protocol client for it.
//
//	p, err := workload.NewProducer(cfg, workload.Resume{Incarnation: 1})
//	var fx workload.Effects
//	p.Step(now, workload.Event{Kind: workload.EvStart}, &fx)
//	for _, effect := range fx.List {
//		// FxState: append to the state file; FxHistory: to the history;
//		// FxSend: send, and answer EvAck, EvFail or EvUnknown
//	}
//	deadline, _ := p.NextDeadline() // Step(deadline, EvTimer) is due then
//
// A state file is ASCII text with one newline-terminated line per event. A last line
// without a newline is a torn write and is ignored. Any other damage is an error that names the
// line. A line has at most 256 bytes, and both numbers of an id count from 1. A position has 1
// to 128 characters from the set [0-9A-Za-z/._:-]. There is one attempt line for each try.
//
//	producer-1-42, attempt            the producer is about to send this id
//	producer-1-42, ack                the target acknowledged this id
//	producer-1-42, 0000100000000007   the consumer received this id at this position
//
// A client always writes the state line first, then the history line, and only then sends
// to the target. A killed process can therefore lose only the history lines for its last
// state lines. MissingFromProducer and MissingFromConsumer rebuild those.
//
// Since not all systems support headers, each message body is an envelope:
//
//	offset  size  field
//	0       4     "PSTL"
//	4       1     version, 1
//	5       1     n, the length of the id
//	6       n     id, "producer-<n>-<counter>"
//	6+n     32    SHA-256, see below
//	38+n    4     m, the length of the payload, big-endian
//	42+n    m     payload; nothing follows it
//
// The SHA-256 covers the id, topic, key and payload, each prefixed with its length as 4
// big-endian bytes. The topic and key are not stored in the envelope. The reader uses the
// topic and key under which it found the message, so a misrouted message fails the check.
// The key is empty on systems without keys.
package workload
