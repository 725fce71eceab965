package client

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/internal/proposal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// CodePartitionNotFound is the error code of a request for a partition that its topic does
// not have.
const CodePartitionNotFound = "PARTITION_NOT_FOUND"

// CodeTopicFull is the error code of a publish that would exceed its topic's maximum length.
const CodeTopicFull = "TOPIC_FULL"

// codeBatchTooBig is the error code of a publish that would exceed that length even in an empty
// topic.
const codeBatchTooBig = "BATCH_TOO_BIG"

// advancePublish proposes a publish to its partition once that partition is open. It
// reports whether the operation is done waiting.
func (c *operations) advancePublish(op *operation, t *state.Topic, fx *step.Effects) (over bool) {
	if c.isHeld(t.Name) {
		return false
	}
	if c.mayMisroute(op, t) {
		return c.awaitMetadata(op, fx)
	}
	if t.Settling() {
		c.awaitSettling(t)
		return false
	}
	number, ok := op.route(t)
	if !ok {
		c.deny(op, CodePartitionNotFound, noPartition(t.Name, number, t.PublishWidth()), fx)
		return true
	}
	width := 0
	if op.extension != nil && op.extension.IdempotencyKey != "" && c.Meta.Level >= state.Level3 {
		number, width = c.routeRetry(op, t, number)
	}
	x := t.At(number)
	if c.PartitionAt(x) == nil {
		return c.openPartition(op, t, x, fx)
	}
	var only state.ChannelInfo
	if op.channel != "" {
		if only, ok = t.Channel(op.channel); !ok {
			c.denyNoChannel(op, fx)
			return true
		}
	}
	if !c.takeTurn(op, x, fx) {
		return true
	}
	if op.traced != nil && c.Meta.Level >= state.Level2 {
		op.extension = op.traced
	}
	if width != 0 && c.refuseKey(op, t, x, fx) {
		return true
	}
	op.number = number
	c.proposePublish(op, x, state.Run{Channel: only.ID, Width: width, Since: c.firstSent(op, x.Group)}, fx)
	return true
}

// denyNoChannel fails a publish to one channel that does not exist.
func (c *operations) denyNoChannel(op *operation, fx *step.Effects) {
	c.deny(op, "CHANNEL_NOT_FOUND", "topic "+op.topic+" has no channel "+op.channel+": nothing was stored", fx)
}

// route returns the number of the partition that receives a publish, and whether the topic
// has it.
func (op *operation) route(t *state.Topic) (number int, ok bool) {
	if op.partition != nil {
		return *op.partition, *op.partition >= 0 && *op.partition < t.PublishWidth()
	}
	if key := op.routingKey(); key != nil {
		return t.Route(key), true
	}
	// A publish that waits keeps its partition. It could otherwise land behind a later one of its connection.
	if op.turn == 0 || op.turn > t.PublishWidth() {
		op.turn = 1 + t.Route(nil)
	}
	return op.turn - 1, true
}

// routingKey returns the key that selects the partition of a publish, or nil. Without a message
// key, the idempotency key decides: a retry must reach the partition that remembers the first
// attempt.
func (op *operation) routingKey() []byte {
	switch x := op.extension; {
	case x == nil:
		return nil
	case x.Key == nil && x.IdempotencyKey != "":
		return []byte(x.IdempotencyKey)
	default:
		return x.Key
	}
}

// noPartition explains that a topic with the given number of partitions lacks one.
func noPartition(topic string, number, width int) string {
	if width == 1 {
		return fmt.Sprintf("topic %s has no partition %d; its only partition is 0", topic, number)
	}
	return fmt.Sprintf("topic %s has no partition %d; its partitions are 0 to %d", topic, number, width-1)
}

// proposePublish adds an operation's messages to the partition's pending publish entry.
// The run has the fields Channel, Width and Since.
func (c *operations) proposePublish(op *operation, to state.Placement, run state.Run, fx *step.Effects) {
	size, overhead := state.RunHead, state.MessageHead
	if run.Channel != 0 {
		size += binary.MaxVarintLen32
	}
	if run.Width != 0 {
		size += binary.MaxVarintLen16
	}
	if run.Since != 0 {
		size += binary.MaxVarintLen64
	}
	if x := op.extension; x != nil {
		size += state.KeySequenceSize
		overhead += envelopeSize(x)
	}
	for _, body := range op.bodies {
		size += overhead + len(body)
	}
	if c.refuseLarge(op, size, fx) || !c.mayPropose(op, to.Group, size, false, fx) {
		return
	}
	if c.isSurelyFull(op, to) {
		op.Skipped = state.TooLong
		c.published(op, fx)
		return
	}
	c.consensus.EntryFor(to, step.Nanos(op.deferMS), size).AddRouted(op, op.bodies, op.extension, run)
	op.bodies, op.extension = nil, nil
	op.noteProposed()
}

// envelopeSize returns the number of bytes that a key and headers add to each stored
// message. The extension may be nil.
func envelopeSize(x *nsq.Extension) int {
	if x == nil {
		return 0
	}
	stored, _ := state.Content{Key: x.Key, Headers: x.Headers, Body: []byte{}}.Seal()
	return len(stored)
}

// checkExtension validates the key, headers and idempotency key of an HTTP publish. The key
// and the headers are stored with each message, so they count toward the size limits.
func (c *node) checkExtension(r *step.Request) (code, text string) {
	if r.Extension == nil {
		return "", ""
	}
	if code, text := r.Extension.Check(); code != "" {
		return code, text
	}
	extra, total, limits := int64(envelopeSize(r.Extension)), int64(0), c.Config.Limits
	for _, body := range r.Bodies {
		size := extra + int64(len(body))
		if total += size; size > limits.MaxMessageSize {
			return "MSG_TOO_BIG", fmt.Sprintf("a message has %d bytes with its key and headers, which is more than %d", size, limits.MaxMessageSize)
		}
	}
	if extra > 0 && len(r.Bodies) > 1 && total > limits.MaxBodySize {
		return "BODY_TOO_BIG", fmt.Sprintf("the messages have %d bytes with the key and headers of each, which is more than %d; send fewer at once", total, limits.MaxBodySize)
	}
	return "", ""
}

// published responds to a publish whose entry has been applied.
func (c *operations) published(op *operation, fx *step.Effects) {
	switch op.Skipped {
	case state.Duplicate:
		c.countDuplicate(op)
	case state.NoChannel:
		c.denyNoChannel(op, fx)
		return
	case state.TopicPaused:
		c.deny(op, "TOPIC_PAUSED", "topic "+op.topic+" is paused, so its channels take no messages: nothing was stored; unpause the topic", fx)
		return
	case state.NeverFits:
		c.deny(op, codeBatchTooBig, fmt.Sprintf("the batch has %d messages, which is more than the max_length of topic %s: nothing was stored; send smaller batches", op.messages, op.topic), fx)
		return
	case state.Rerouted:
		c.deny(op, codePartitionsChanged, "topic "+op.topic+" got more partitions while the publish was on its way: nothing was stored; try again", fx)
		return
	case state.Forgotten:
		c.denyForgotten(op, fx)
		return
	case state.TooLong:
		c.deny(op, CodeTopicFull, "topic "+op.topic+" has reached its max_length: nothing was stored; try again when its consumers have caught up", fx)
		return
	}
	if !op.http {
		c.succeed(op, fx)
		return
	}
	fx.Point(step.PointAck)
	c.finish(op)
	op.reply(step.Reply{Stored: receipt(op.number, &op.Share)}, fx)
}

func receipt(number int, s *proposal.Share) step.Receipt {
	return step.Receipt{
		Partition: number, Offset: s.Offset, Count: s.Count, Duplicate: s.Skipped != 0,
		First: state.PositionOf(s.Entry.Partition, s.Offset),
	}
}

// feature names the part of an operation that needs feature level 2, or returns "".
func (op *operation) feature() string {
	switch x := op.extension; {
	case x != nil && x.IdempotencyKey != "":
		return "an idempotency key"
	case x != nil:
		return "a message with a key or headers"
	case op.deferMS > op.core.Config.Limits.MaxDeferMS:
		return "a delay above --max-req-timeout"
	case op.kind == opPublish && op.channel != "":
		return "a publish to one channel"
	case op.maxBytes > 0:
		return "max_in_flight_bytes"
	case op.partitions > 1:
		return "a topic with several partitions"
	}
	return ""
}

// awaitLevel handles an operation that needs a higher feature level than the metadata has.
// The operation waits if the level is about to rise, as it does in a new cluster, and fails
// otherwise. awaitLevel reports whether the operation is done waiting.
func (c *operations) awaitLevel(op *operation, fx *step.Effects) (over bool) {
	if id := c.peers.Identity; id.Born && id.Level < state.Level2 {
		c.deny(op, CodeLevelTooLow, c.levelAdvice(state.Level2, op.feature()), fx)
		return true
	}
	c.work(op.topic).awaitsLevel = true
	return false
}

// payload returns what follows the ID in a message frame for this connection, given the
// message's stored bytes and their checksum.
func (cn *Conn) payload(id nsq.MessageID, stored []byte, sum uint32) []byte {
	if !cn.session.Identity().Extended && !cn.can(nsq.CapOrigin) {
		return state.BodyOf(stored, sum)
	}
	m := state.Open(stored, sum)
	return append(cn.appendPreamble(make([]byte, 0, nsq.OriginSize+1+len(stored)), id, m), m.Body...)
}

// appendPreamble appends what the client has asked for between the ID and the body of a message.
func (cn *Conn) appendPreamble(dst []byte, id nsq.MessageID, m state.Content) []byte {
	if cn.can(nsq.CapOrigin) {
		dst = nsq.AppendOrigin(dst, cn.core.relay.OriginOf(&cn.sub, id))
	}
	if cn.session.Identity().Extended {
		dst = nsq.AppendExtended(dst, &nsq.Extension{Key: m.Key, Headers: m.Headers}, nil)
	}
	return dst
}
