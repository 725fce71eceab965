package step

import "pestle/broker/nsq"

// Receipt says where the messages of a publish are stored.
type Receipt struct {
	Partition int    // Number of the partition within its topic, from 0.
	Offset    uint64 // Offset of the first message. The others follow it without gaps.
	Count     uint64 // Number of messages.
	First     uint64 // Position of the first message; see nsq.ID.
	Duplicate bool   // An earlier publish with the same idempotency key stored the messages.
}

// ID returns the ID of the publish's i-th message.
func (r Receipt) ID(i uint64) nsq.MessageID { return nsq.ID(r.First + i) }
