package client

import (
	"bytes"
	"fmt"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// connAccess is what a connection may do, on a broker with access control.
type connAccess struct {
	step.Access
	topic, channel string // of the client's SUB; empty before it
}

// SetAccess replaces a connection's rights. It ends a subscription that they do not allow.
func (c *connections) SetAccess(id step.ConnID, access step.Access, fx *step.Effects) {
	cn := c.Conns[id]
	if cn == nil || cn.dead {
		return
	}
	if cn.access == nil {
		cn.access = &connAccess{}
	}
	a := cn.access
	a.Access = access
	cn.session.EnableAuth(a.AskForAuth)
	switch {
	case a.Rights == nil:
		cn.session.Deny(a.Code, a.Text)
	case a.AnswersAuth:
		cn.session.Authenticated(a.Identity, a.IdentityURL, a.Permissions)
		c.resumed = append(c.resumed, cn)
	case a.topic != "" && !a.Rights.MaySubscribe(a.topic, a.channel):
		cn.session.Deny(cn.refusal("SUB", a.topic, a.channel, fx))
	default:
		return
	}
	c.touch(cn)
}

// authenticate asks the driver who the sender of an AUTH is.
func (cn *Conn) authenticate(command nsq.Command, fx *step.Effects) {
	fx.Add(step.Effect{Kind: step.FxAuthenticate, Conn: cn.id, Data: bytes.Clone(command.Bodies[0])})
}

// permits reports whether the client may execute a command, and answers the command if not.
// The check comes first, so that a refused command creates no topic or channel.
func (cn *Conn) permits(command nsq.Command, fx *step.Effects) bool {
	a, verb := cn.access, command.Verb
	switch {
	case command.Kind != nsq.CmdPub && command.Kind != nsq.CmdSub:
		return true
	case a.Code != "":
		cn.session.Fail(command.Slot, a.Code, a.Text)
		return false
	case command.Kind == nsq.CmdPub && a.Rights.MayPublish(command.Topic):
		return cn.permitsHeaders(command, fx)
	case command.Kind == nsq.CmdSub && a.Rights.MaySubscribe(command.Topic, command.Channel):
		a.topic, a.channel = command.Topic, command.Channel
		return true
	case command.Kind == nsq.CmdSub:
		verb = "SUB"
	}
	cn.forbid(command, verb, fx)
	return false
}

// permitsHeaders is like permits for the headers of a publish. Those that the broker gives a dead
// letter decide where a redrive delivers the message, so only an administrator may set them.
func (cn *Conn) permitsHeaders(command nsq.Command, fx *step.Effects) bool {
	rights, extended := cn.access.Rights.(step.AdminRights)
	for _, topic := range state.ClaimedTopics(command.Topic, command.Extension) {
		if !extended || !rights.MayAdminister(topic) {
			cn.forbid(command, command.Verb+" with dead-letter headers", fx)
			return false
		}
	}
	return true
}

// forbid answers a command that the client may not execute. With nsq.CapCauses, a publish fails
// alone, so that the client's other publishes keep their connection.
func (cn *Conn) forbid(command nsq.Command, verb string, fx *step.Effects) {
	code, text := cn.refusal(verb, command.Topic, command.Channel, fx)
	if command.Kind == nsq.CmdPub && cn.can(nsq.CapReceipts|nsq.CapCauses) {
		cause := nsq.CodeForbidden
		if code == nsq.CodeAuthFirst {
			cause = nsq.CodeNeedsToken
		}
		code, text = nsq.PublishFailed(command.Verb), string(cause)+" "+text
	}
	cn.session.Fail(command.Slot, code, text)
}

// refusal reports a refused command to the driver, and returns nsqd's error for it.
func (cn *Conn) refusal(verb, topic, channel string, fx *step.Effects) (nsq.Code, string) {
	action := verb + " " + topic
	if channel != "" {
		action += " " + channel
	}
	fx.Add(step.Effect{Kind: step.FxDenied, Conn: cn.id, Text: action})
	if !cn.access.Identified {
		return nsq.CodeAuthFirst, "AUTH required before " + verb
	}
	return nsq.CodeUnauthorized, fmt.Sprintf("AUTH failed for %s on %q %q", verb, topic, channel)
}
