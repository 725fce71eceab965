package client

import (
	"fmt"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/relay"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file serves the commands that NSQ does not have; see docs/broker/protocol.md.

// leaseLostText explains nsq.CodeLeaseLost.
const leaseLostText = "the message is not in flight to this consumer: it has timed out, or was answered before"

// rejectOrPostpone handles REJECT or POSTPONE. The code is that of the command's error frame.
func (c *connections) rejectOrPostpone(now step.Time, cn *Conn, command nsq.Command, action step.Action, code nsq.Code) {
	cause, text := nsq.CodeLevelTooLow, c.levelAdvice(state.Level3, "rejecting or postponing a message")
	givesBack := action == step.Postpone && command.DelayMS == 0 && cn.session.Withdrawn()
	if text == "" {
		cause = c.relay.Answer(now, &cn.sub, command.ID, step.Answer{Action: action, DelayMS: command.DelayMS, Reason: command.Reason, InPlace: givesBack})
		text = explainAnswer(cause)
	} else if givesBack && cn.session.State() == nsq.StateClosing {
		cn.sub.Excuse() // below level 3, only the end of the connection can give the message back
	}
	if cause != "" {
		cn.session.Fail(0, code, fmt.Sprintf("%s %s %s", cause, command.ID, text))
	}
}

// explainAnswer returns the text for the error code of a consumer's answer.
func explainAnswer(cause nsq.Code) string {
	switch cause {
	case nsq.CodeLeaseLost:
		return leaseLostText
	case nsq.CodeNoAnswer:
		return "the lease had run out, and the partition's leader has not confirmed the finish; the message may be delivered again"
	case nsq.CodeNoDeadLetterTopic:
		return "the channel has no dead-letter topic, so the message stays in flight; set one with pestle channel policy --max-attempts"
	}
	return ""
}

// orderedText explains nsq.CodeChannelOrdered.
const orderedText = "an ordered channel gives its partitions to consumers that are always ready; subscribe with RDY instead of pulling"

// pull handles PULL.
func (c *connections) pull(now step.Time, cn *Conn, command nsq.Command) {
	switch advice := c.levelAdvice(state.Level2, "PULL"); {
	case command.Count == 0:
		c.relay.EndPulls(&cn.sub)
	case advice != "":
		cn.session.RefusePull(nsq.CodeLevelTooLow, advice)
	case cn.sub.Ordered():
		cn.session.RefusePull(nsq.CodeChannelOrdered, orderedText)
	default:
		c.relay.StartPull(now, &cn.sub, &relay.Pull{Count: command.Count, Wait: step.Nanos(command.DelayMS), Lease: cn.Timeout(), Ended: cn.pullEnded})
	}
}

// cutOffText explains why a pull without messages has failed.
const cutOffText = "this node cannot reach a majority of the cluster, so messages may be waiting; try again, or try another node"

func (cn *Conn) pullEnded(messages int64) {
	switch {
	case cn.dead:
		return
	case messages == 0 && cn.can(nsq.CapCauses) && cn.core.relay.CutOff(&cn.sub):
		cn.session.RefusePull(consensus.CodeReadOnly, cutOffText)
	default:
		cn.session.EndPull(messages)
	}
	cn.core.touch(cn)
}
