package sim

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"pestle/broker/step"
	"pestle/history"
	"pestle/sim/internal/network"
	"pestle/workload"
)

// This file formats events and effects as human-readable text. No code parses the text.

func describeEvent(ev *step.Event) string {
	end := ""
	if ev.Failed {
		end = " failed: " + ev.Text
	}
	switch ev.Kind {
	case step.EvOpened:
		return fmt.Sprintf("connection %d opened by %s", ev.Conn, ev.Text)
	case step.EvData:
		return fmt.Sprintf("connection %d data %s", ev.Conn, describeData(ev.Data))
	case step.EvSent:
		return fmt.Sprintf("connection %d sent %d bytes", ev.Conn, ev.N)
	case step.EvRefused:
		return fmt.Sprintf("connection %d refused: %s", ev.Conn, ev.Text)
	case step.EvClosed:
		return fmt.Sprintf("connection %d closed", ev.Conn)
	case step.EvTimer:
		return "timer"
	case step.EvCreated:
		return fmt.Sprintf("created token %d%s", ev.Token, end)
	case step.EvExtended:
		return fmt.Sprintf("extended token %d%s", ev.Token, end)
	case step.EvSynced:
		return fmt.Sprintf("synced token %d%s", ev.Token, end)
	case step.EvRead:
		return fmt.Sprintf("read token %d %s%s", ev.Token, describeData(ev.Data), end)
	case step.EvRequest:
		return strings.TrimSpace(fmt.Sprintf("request %d %s %s %s", ev.Request.ID, requestName(ev.Request.Kind), ev.Request.Topic, ev.Request.Channel))
	case step.EvTold:
		return "received from peer " + describeData(ev.Data)
	case step.EvStop:
		return "stop"
	}
	return fmt.Sprintf("kind %d", ev.Kind)
}

func requestName(k step.RequestKind) string {
	return map[step.RequestKind]string{
		step.ReqPublish: "publish", step.ReqCreateTopic: "create", step.ReqCreateChannel: "create", step.ReqDelete: "delete",
		step.ReqEmpty: "empty", step.ReqPause: "pause", step.ReqResume: "unpause", step.ReqStats: "stats", step.ReqRead: "read",
		step.ReqTransfer: "transfer", step.ReqDrain: "drain", step.ReqReplace: "replace",
		step.ReqAdd: "add", step.ReqRemove: "remove", step.ReqUpgrade: "upgrade", step.ReqSet: "set", step.ReqSeek: "seek",
		step.ReqCancel: "cancel", step.ReqDeleteMessage: "delete message",
	}[k]
}

func effectName(k step.EffectKind) string {
	switch k {
	case step.FxSend:
		return "send"
	case step.FxClose:
		return "close"
	case step.FxCreate:
		return "create"
	case step.FxRecycle:
		return "recycle"
	case step.FxWrite:
		return "write"
	case step.FxSync:
		return "sync"
	case step.FxRemove:
		return "remove"
	case step.FxRead:
		return "read"
	case step.FxReply:
		return "reply"
	case step.FxTell:
		return "send to peer"
	case step.FxLog:
		return "log"
	case step.FxExit:
		return "exit"
	case step.FxStopped:
		return "stopped"
	}
	return fmt.Sprintf("kind %d", k)
}

func describeCoreEffect(e *step.Effect) string {
	word := effectName(e.Kind)
	switch e.Kind {
	case step.FxSend:
		return fmt.Sprintf("send on connection %d %s", e.Conn, describeData(e.Data))
	case step.FxClose:
		return fmt.Sprintf("close connection %d", e.Conn)
	case step.FxCreate:
		return fmt.Sprintf("create file %d of %d bytes, token %d", e.File, e.N, e.Token)
	case step.FxRecycle:
		return fmt.Sprintf("recycle file %d as %d, token %d", e.From, e.File, e.Token)
	case step.FxWrite:
		return fmt.Sprintf("write file %d at offset %d, %s", e.File, e.Offset, describeData(e.Data))
	case step.FxSync:
		return fmt.Sprintf("sync file %d, token %d", e.File, e.Token)
	case step.FxRemove:
		return fmt.Sprintf("remove file %d", e.File)
	case step.FxRead:
		return fmt.Sprintf("read file %d at offset %d, %d bytes, token %d", e.File, e.Offset, e.N, e.Token)
	case step.FxTell:
		return fmt.Sprintf("send to peer %s %s", e.Text, describeData(e.Data))
	case step.FxReply:
		return fmt.Sprintf("reply to request %d %s", e.Request, e.Reply.Code)
	}
	return strings.TrimSpace(word + " " + e.Line())
}

func describeNotice(n *network.Notice) string {
	switch n.Kind {
	case network.Connected:
		return fmt.Sprintf("connection %d established", n.Conn)
	case network.Refused:
		return fmt.Sprintf("connection %d refused", n.Conn)
	case network.Opened:
		return fmt.Sprintf("connection %d waiting to be accepted", n.Conn)
	case network.Data:
		return fmt.Sprintf("connection %d received %s", n.Conn, describeData(n.Data))
	case network.Sent:
		return fmt.Sprintf("connection %d sent %d more bytes", n.Conn, n.N)
	default:
		return fmt.Sprintf("connection %d closed: %s", n.Conn, n.Text)
	}
}

func describeClientEvent(e *workload.Event) string {
	switch e.Kind {
	case workload.EvStart:
		return "start"
	case workload.EvTimer:
		return "timer"
	case workload.EvAck:
		return fmt.Sprintf("ack %s try %d", e.ID, e.Try)
	case workload.EvFail:
		return fmt.Sprintf("fail %s try %d: %s", e.ID, e.Try, e.Text)
	case workload.EvUnknown:
		return fmt.Sprintf("unknown %s try %d: %s", e.ID, e.Try, e.Text)
	case workload.EvDelivery:
		return fmt.Sprintf("delivery %s attempts %d %s", e.Delivery.Position, e.Delivery.Attempts, describeData(e.Delivery.Body))
	case workload.EvConnected:
		return "connected to " + e.Target
	case workload.EvDisconnected:
		return "disconnected from " + e.Target + ": " + e.Text
	case workload.EvSilence:
		return "pause publishing"
	case workload.EvDrain:
		return "drain"
	}
	return "stop"
}

func describeClientEffect(e *workload.Effect) string {
	switch e.Kind {
	case workload.FxState:
		return "state " + string(bytes.TrimRight(e.Line, "\n"))
	case workload.FxHistory:
		return "history " + describeHistoryEvent(e.History)
	case workload.FxSend:
		words := "send"
		for _, s := range e.Sends {
			words += fmt.Sprintf(" %s try %d", s.ID, s.Try)
		}
		return words + describeDeferral(e.Delay)
	case workload.FxFinish:
		return fmt.Sprintf("finish delivery %d", e.Token)
	case workload.FxRequeue:
		return fmt.Sprintf("requeue delivery %d after %d ms", e.Token, e.Delay/millisecond)
	case workload.FxForget:
		return fmt.Sprintf("leave delivery %d unanswered", e.Token)
	case workload.FxTouch:
		return fmt.Sprintf("touch delivery %d", e.Token)
	case workload.FxReady:
		return fmt.Sprintf("set RDY to %d", e.Count)
	case workload.FxHangUp:
		return fmt.Sprintf("close the connection of delivery %d", e.Token)
	case workload.FxLeave:
		return fmt.Sprintf("unsubscribe until %d", e.Deadline)
	case workload.FxAside:
		return "publish to " + e.Topic
	case workload.FxMistake:
		return "send an invalid publish that the broker must reject"
	case workload.FxPause:
		return fmt.Sprintf("stop reading until %d", e.Deadline)
	}
	return "done"
}

func describeDeferral(delay int64) string {
	if delay == 0 {
		return ""
	}
	return fmt.Sprintf(", deferred by %d ms", delay/millisecond)
}

func describeHistoryEvent(e history.Event) string {
	return strings.Join(strings.Fields(strings.Join([]string{string(e.Ev), e.What, e.ID, e.Pos, e.Text}, " ")), " ")
}

// describeData returns the length of p and the ids of the messages in it.
func describeData(p []byte) string {
	return strings.TrimSpace(strconv.Itoa(len(p)) + " bytes " + messagesIn(p))
}
