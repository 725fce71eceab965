package client

import (
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A consumer with a sample_rate is assigned messages like any other. The node that holds its
// connection finishes the messages outside the sample on the consumer's behalf, so the
// partition's leader need not know about sampling.

// skippedMessage is a message that was assigned to a consumer and not sent to it.
type skippedMessage struct {
	id   nsq.MessageID
	size int64 // bytes that the message has added to Consumer.Framed
}

// skips reports whether a message is outside the client's sample. If so, it keeps the message
// for FinishSkipped, because the caller is still in the middle of delivering it.
func (cn *Conn) skips(id nsq.MessageID, storedSize int) bool {
	rate := cn.session.Identity().SampleRate
	if rate == 0 || inSample(id, cn.Channel.State.ID, rate) {
		return false
	}
	if len(cn.skipped) == 0 {
		cn.core.samplers = append(cn.core.samplers, cn)
	}
	cn.skipped = append(cn.skipped, skippedMessage{id, int64(storedSize) + int64(nsq.MessageFrame)})
	return true
}

// inSample reports whether a message belongs to a channel's sample of the given percentage.
// The result depends only on the arguments, so a message that a consumer has requeued is in
// its sample again, at any node.
func inSample(id nsq.MessageID, channel uint32, percent int64) bool {
	x, _ := id.Position()
	x = (x + uint64(channel)<<32) * 0x9e3779b97f4a7c15 // SplitMix64
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return int64((x^x>>31)%100) < percent
}

// FinishSkipped finishes the messages that consumers have skipped, and reports whether there
// were any. As in nsqd, they do not appear in the consumer's own counters.
func (c *connections) FinishSkipped(now step.Time) bool {
	return step.Drain(c.Loop, &c.samplers, func(cn *Conn) {
		c.Work.Add(len(cn.skipped))
		finished := cn.Finished
		cn.Skipping = true
		for _, m := range cn.skipped {
			c.relay.Finish(now, &cn.sub, m.id) // has no effect if the consumer has left meanwhile
			cn.Framed = max(0, cn.Framed-m.size)
			cn.Delivered--
		}
		cn.Finished, cn.skipped, cn.Skipping = finished, cn.skipped[:0], false
		c.relay.Resume(&cn.sub)
	})
}
