package client

import (
	"bytes"
	"cmp"
	"strings"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// operationKind is the type of a client request.
type operationKind uint8

const (
	opPublish operationKind = iota
	opSubscribe
	opCreateTopic
	opCreateChannel
	opManage // completes when its single entry is applied
	opDelete // completes when the deletion has also been applied to the partition
)

// operation is a client request that needs log entries. It waits until the topic and
// channel that it needs have been created.
type operation struct {
	core    *operations
	kind    operationKind
	topic   string
	channel string
	bodies  [][]byte
	deferMS int64 // delivery delay of a deferred publish, in ms
	size    int64 // approximate memory of a publish, counted in Unanswered until the response
	end     state.Deletion
	rest    map[uint32]uint32 // for a deletion, the group of each partition that may not have applied it yet
	turn    int               // for a publish without a key, 1 plus the number of its partition; 0 until that is chosen
	timer   step.Deadline
	arrival uint64 // sequence number that orders the operations that wait for a topic
	proposal.Share

	extension  *nsq.Extension // key, headers and idempotency key of a publish; nil if it has none
	traced     *nsq.Extension // replaces extension if the feature level allows headers; see withTrace
	partition  *int           // number of the partition that a publish names, or nil
	number     int            // number of the partition to which a publish was proposed
	partitions int            // number of partitions that the topic must have; 0 for any
	messages   int64          // number of messages in a publish
	progress   *openProgress  // nil until the operation needs all partitions of its topic
	maxBytes   int64          // a subscription's limit on the bytes in flight; 0 for none
	confirming bool           // see confirmMissing
	created    bool           // the metadata has the topic or channel that the request creates

	conn step.ConnID // connection that sent the command, unless http is set
	slot nsq.Slot
	verb string
	pipelined

	http    bool // the operation came from an HTTP request
	request step.RequestID
	whole   *fanOut // the request that this operation is a part of, or nil

	done   func(step.Reply, *step.Effects)                      // if not nil, it takes the response to the request
	attach func(*state.Topic, *delivery.Channel, *step.Effects) // completes an opSubscribe, given the channel on the first partition
}

// respond sends the response to an operation that came from an HTTP request.
func (op *operation) respond(code, text string, fx *step.Effects) {
	if op.whole != nil {
		op.whole.partDone(code, text, fx)
		return
	}
	op.reply(step.Reply{Code: code, Text: text}, fx)
}

func (op *operation) reply(r step.Reply, fx *step.Effects) {
	if op.done != nil {
		op.done(r, fx)
		return
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: op.request, Reply: &r})
}

// begin starts an operation and its timeout, and advances the operation as far as possible.
// It fails the operation if the node is shutting down.
func (c *operations) begin(now step.Time, op *operation, fx *step.Effects) {
	op.messages = int64(len(op.bodies))
	if c.Stopping != step.Serving {
		c.fail(op, codeExiting, StopText, fx)
		return
	}
	op.core = c
	if op.kind == opPublish {
		op.size = publishOverhead
	}
	if op.extension.IsZero() {
		op.extension = nil
	}
	overhead := bodyOverhead + int64(envelopeSize(cmp.Or(op.traced, op.extension)))
	for _, body := range op.bodies {
		op.size += int64(len(body)) + overhead
	}
	c.Work.Add(len(op.bodies))
	*c.unanswered += op.size
	c.Deadlines.After(&op.timer, now, operationTimeout, op)
	c.advanceOrWait(now, op, fx)
}

// The approximate memory, in bytes, that a pending publish and each of its messages take in
// addition to the bodies. Counting it also limits the number of small pending publishes.
const (
	publishOverhead = 320
	bodyOverhead    = 24
)

// finish cancels an operation's timeout and removes its bytes from Unanswered. The caller
// sends the response.
func (c *operations) finish(op *operation) {
	c.Deadlines.Cancel(&op.timer)
	*c.unanswered -= op.size
	op.size = 0
	op.unlink()
}

// advanceOrWait advances an operation, and queues it on its topic if it has to wait.
func (c *operations) advanceOrWait(now step.Time, op *operation, fx *step.Effects) {
	known := c.Works[op.topic] != nil
	if !c.advance(now, op, fx) {
		op.copyBodies()
		c.wait(op)
	} else if w := c.Works[op.topic]; !known && w != nil && w.idle() {
		delete(c.Works, op.topic) // the operation was refused before anything was proposed
	}
}

// copyBodies lets a publish wait. Its bodies point into the session's input buffer at first.
func (op *operation) copyBodies() {
	for i, body := range op.bodies {
		op.bodies[i] = bytes.Clone(body)
	}
}

// operationTimeout is the longest time that a client waits for the response to an
// operation.
const operationTimeout = consensus.RequestTimeout

// Expire fails an operation that has timed out.
func (op *operation) Expire(_ step.Time, fx *step.Effects) {
	c := op.core
	if !op.held {
		c.stopWaiting(op)
	}
	if c.waitsForCatchUp(op) {
		c.consensus.Withdraw(op.Entry.Group, op)
		c.deny(op, codeBehind, "this node is catching up with the cluster; nothing was stored, so try another node", fx)
		return
	}
	if !c.withdrawEntry(op) {
		op.Unknown("a majority of the nodes did not confirm the write in time"+unknownText, fx)
		return
	}
	if busy, why := c.consensus.ExplainTimeout(c.groupsOf(op), fx); busy {
		c.deny(op, codeRefused, why, fx)
	} else {
		c.denyReadOnly(op, why, fx)
	}
}

// groupsOf returns the groups that an operation may be waiting for.
func (c *operations) groupsOf(op *operation) []uint32 {
	if !op.waitsForTopic() {
		return []uint32{op.Entry.Group}
	}
	groups := []uint32{0} // the metadata
	if t := c.Meta.ByName[op.topic]; t != nil {
		for n := range t.Width() {
			groups = append(groups, t.At(n).Group)
		}
	}
	return groups
}

// waitsForCatchUp reports whether a publish is still queued because this node is behind its group.
func (c *operations) waitsForCatchUp(op *operation) bool {
	if op.kind != opPublish || op.waitsForTopic() || op.Entry.Term != 0 {
		return false
	}
	s := c.consensus.Replica(op.Entry.Group)
	return s.IsBehind() && s.Quorum.State != step.ReadOnly
}

// unknownText ends the error text of an operation whose entry may still be committed.
const unknownText = "; the request may have been written, or may be written later"

// withdrawEntry ends an operation's wait for its entry, and reports whether it has certainly written nothing.
func (c *operations) withdrawEntry(op *operation) bool {
	return op.waitsForTopic() || c.consensus.Withdraw(op.Entry.Group, op)
}

// denyReadOnly fails an operation that has written nothing, for lack of a quorum.
func (c *operations) denyReadOnly(op *operation, why string, fx *step.Effects) {
	fx.Point(step.PointRefusedReadOnly)
	c.deny(op, consensus.CodeReadOnly, why+"; nothing was written, so try again", fx)
}

// waitsForTopic reports whether the operation's own entry has not been proposed yet.
func (op *operation) waitsForTopic() bool {
	return op.Entry == nil || op.kind == opPublish && op.Entry.Kind != state.KindPublish
}

// Committed is called when the operation's entry has been applied. It responds to the
// client or starts the operation's next step. Failed, Unknown and GiveUp handle the other
// outcomes.
func (op *operation) Committed(fx *step.Effects) {
	switch c := op.core; op.kind {
	case opDelete:
		if t := c.Meta.Changed.Topic; t != nil && t.Partition == op.end.Partition {
			for n := len(op.rest); n < t.Width(); n++ { // the topic has grown since the request began
				op.rest[t.At(n).Partition] = t.At(n).Group
			}
		}
		c.awaitEnd(op, fx)
	case opPublish:
		if c.published(op, fx); !op.http && len(c.conns.Conns) > 0 {
			c.spare.put(op, c.Loop) // its timer is canceled, and its proposal is gone
		}
	case opCreateTopic, opCreateChannel:
		op.created = true
		c.advanceOrWait(c.Now, op, fx)
	default:
		c.succeed(op, fx)
	}
}

func (op *operation) Failed(why string, fx *step.Effects) {
	if op.Cause == proposal.CauseBusy || op.Cause == proposal.CauseWithdrawn {
		op.core.deny(op, codeRefused, why, fx)
		return
	}
	op.core.fail(op, codeOf(op.Cause), why, fx)
}

func (op *operation) Unknown(why string, fx *step.Effects) {
	fx.Point(step.PointQuorumLost)
	op.core.deny(op, consensus.CodeQuorumLost, why, fx)
}

func (op *operation) GiveUp(fx *step.Effects) {
	if op.core.withdrawEntry(op) {
		op.core.denyReadOnly(op, "this node is in quarantine", fx)
		return
	}
	op.Unknown("this node is in quarantine and does not know the outcome"+unknownText, fx)
}

// advance performs the next step of an operation, and reports whether the operation is done
// waiting for its topic. Each step proposes the next missing entry, such as the one that
// creates the topic, unless that entry is already pending.
func (c *operations) advance(now step.Time, op *operation, fx *step.Effects) (over bool) {
	c.Work++
	if op.FollowsFailure() {
		c.deny(op, codeRefused, consensus.WithdrawnText, fx)
		return true
	}
	if c.Meta.Level < state.Level2 && op.feature() != "" {
		return c.awaitLevel(op, fx)
	}
	t := c.Meta.ByName[op.topic]
	switch forbidden, _ := c.forbiddenCreation(op, t); {
	case forbidden != "":
		return c.confirmMissing(now, op, fx)
	case t == nil:
		return c.createTopic(op, fx)
	case op.kind == opPublish:
		return c.advancePublish(op, t, fx)
	case c.declaresCount(op, t):
		c.finish(op)
		c.grow(now, &step.Request{ID: op.request, Kind: step.ReqGrow, Topic: op.topic, Partitions: op.partitions}, fx)
		return true
	case op.partitions != 0 && op.partitions != t.PublishWidth():
		c.deny(op, CodePartitionMismatch, mismatchText(t, op.partitions), fx)
		return true
	}
	if open, over := c.openEverywhere(op, t, state.ChannelInfo{}, fx); !open {
		return over
	}
	if op.kind == opCreateTopic {
		c.succeed(op, fx)
		return true
	}
	info, joined := c.delivery.Joined(t, op.channel)
	if !joined {
		return c.createChannel(op, t, fx)
	}
	if open, over := c.openEverywhere(op, t, info, fx); !open {
		return over
	}
	ch := c.delivery.Channel(t.Partition, info.ID)
	if ch.Leaving != 0 && ch.Leaving == info.JoinOf(c.Config.Node).Number {
		return false // wait until this node's pending removal from the ephemeral channel is applied, then register again
	}
	if op.kind == opSubscribe {
		op.attach(t, ch, fx)
	} else {
		c.succeed(op, fx)
	}
	return true
}

// proposeFor proposes an entry for an operation. If the proposal is refused, it fails the
// operation and returns false.
func (c *operations) proposeFor(op *operation, p proposal.Proposal, fx *step.Effects) bool {
	if !c.mayPropose(op, p.Group, len(p.Payload), p.Essential, fx) {
		return false
	}
	op.Entry = c.consensus.Propose(p)
	return true
}

// mayPropose reports whether an entry of size bytes can be proposed to the group now. If
// not, it fails the operation.
func (c *operations) mayPropose(op *operation, group uint32, size int, essential bool, fx *step.Effects) bool {
	if why, refused := c.consensus.Refusal(group); refused {
		fx.Point(step.PointRefusedReadOnly)
		c.deny(op, consensus.CodeReadOnly, why, fx)
		return false
	}
	if c.consensus.Admits(group, size, essential) == storage.Full || !essential && c.consensus.FollowsWithFullDisk(group) {
		c.refuse(op, proposal.Refusal{Cause: proposal.CauseDiskFull, Text: c.consensus.FullText()}, fx)
		return false
	}
	return true
}

func (c *operations) createTopic(op *operation, fx *step.Effects) (over bool) {
	if op.kind == opCreateChannel || op.kind == opPublish && op.channel != "" {
		c.finish(op)
		op.respond("TOPIC_NOT_FOUND", "there is no topic "+op.topic, fx)
		return true
	}
	if !c.Meta.HasRoomFor(max(1, op.partitions)) {
		why := "no partition id is left for another topic"
		if advice := c.levelAdvice(state.Level2, "creating more topics"); advice != "" {
			why += ": " + advice
		}
		c.fail(op, codeRefused, why, fx)
		return true
	}
	if w := c.work(op.topic); !w.creating {
		w.creating = c.proposeFor(op, c.creationBy(op), fx)
		return !w.creating
	}
	return false
}

func (c *operations) createChannel(op *operation, t *state.Topic, fx *step.Effects) (over bool) {
	if c.Meta.ChannelsFull() {
		c.fail(op, codeRefused, "no channel id is left; move to a new cluster", fx)
		return true
	}
	w := c.work(t.Name)
	if w.channels[op.channel] {
		return false
	}
	if !c.proposeFor(op, c.channelCreateProposal(t.Name, op.channel), fx) {
		return true
	}
	w.channels[op.channel] = true
	return false
}

func (c *node) channelCreateProposal(topic, name string, starts ...state.Start) proposal.Proposal {
	e := state.ChannelCreate{Topic: topic, Name: name, Node: c.Config.Node, Life: c.Config.Salt}
	return proposal.Proposal{Kind: state.KindChannelCreate, Payload: state.ChannelCreateAt{ChannelCreate: e, Starts: starts}.Encode()}
}

// refuse fails an operation because an entry that it needs was refused.
func (c *operations) refuse(op *operation, why proposal.Refusal, fx *step.Effects) {
	if op.kind == opPublish {
		fx.Point(step.PointPublishRefusedFull)
	}
	c.fail(op, codeOf(why.Cause), why.Text, fx)
}

// succeed sends the success response for an operation.
func (c *operations) succeed(op *operation, fx *step.Effects) {
	if op.kind == opPublish {
		fx.Point(step.PointAck)
	}
	c.finish(op)
	if op.http {
		op.respond("", "", fx)
		return
	}
	if cn := c.conns.live(op.conn); cn != nil {
		r := receipt(op.number, &op.Share) // over TCP, only a publish ends here
		cn.session.Published(op.slot, nsq.Receipt{ID: r.ID(0), Partition: r.Partition, Offset: r.Offset, Duplicate: r.Duplicate})
		c.conns.touch(cn)
	}
}

// deny fails an operation with the given error code. A TCP client finds the code at the
// start of the error text.
func (c *operations) deny(op *operation, code, why string, fx *step.Effects) {
	if !op.http {
		why = code + " " + why
	}
	c.fail(op, code, why, fx)
}

// fail sends an error response for an operation. A stock TCP client gets no code. When an
// operation is refused, it has had and will have no effect, except that it may have created its
// topic.
func (c *operations) fail(op *operation, code, why string, fx *step.Effects) {
	if op.withdrawn {
		c.finish(op)
		return
	}
	if op.created && (code == consensus.CodeReadOnly || code == codeDiskFull || code == codeExiting || strings.HasSuffix(why, consensus.BusyText)) { // these promise that nothing was written
		code, why = consensus.CodeQuorumLost, "the creation is stored, but not confirmed on every partition, so repeat it; opening a partition failed with "+code
	}
	c.countRefusal(op, code, fx)
	c.withdrawAfter(op)
	c.finish(op)
	if op.http {
		op.respond(code, why, fx)
		return
	}
	cn := c.conns.live(op.conn)
	if cn == nil {
		return
	}
	if cn.session.Identity().Capabilities.Has(nsq.CapReceipts) && !strings.HasPrefix(why, code+" ") {
		why = code + " " + why
	}
	failed := nsq.CodeSubFailed
	if op.kind == opPublish {
		failed = nsq.PublishFailed(op.verb)
	}
	cn.session.Fail(op.slot, failed, why)
	c.conns.touch(cn)
}
