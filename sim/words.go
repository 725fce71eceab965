package sim

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"pestle/broker/step"
	"pestle/history"
	"pestle/sim/disk"
	"pestle/sim/network"
	"pestle/workload"
)

// The kinds of what goes into the trace.
const (
	traceSaid uint64 = iota + 1
	traceCoreEvent
	traceCoreEffect
	traceClientEvent
	traceClientEffect
	traceNetwork
	traceDisk
)

// line writes one line of the log: number, virtual time, who, what.
func (w *world) line(now int64, who, what string) {
	w.log(fmt.Sprintf("%d %d.%09d %s %s", w.trace.events, now/second, now%second, who, what))
}

// say traces something that happens seldom.
func (w *world) say(now int64, who, what string, a, b uint64) {
	w.sayData(now, who, what, a, b, nil)
}

func (w *world) sayData(now int64, who, what string, a, b uint64, data []byte) {
	w.trace.words(traceSaid, uint64(now), a, b)
	w.trace.text(who)
	w.trace.text(what)
	w.trace.bytes(data)
	w.trace.end()
	if w.log == nil {
		return
	}
	if a != 0 || b != 0 {
		what += " " + strconv.FormatUint(a, 10)
	}
	if data != nil {
		what += fmt.Sprintf(" %d bytes", len(data))
	}
	w.line(now, who, what)
}

func (w *world) traceEvent(now int64, p *process, ev *step.Event) {
	w.steps++
	failed := uint64(0)
	if ev.Failed {
		failed = 1
	}
	w.trace.words(traceCoreEvent|uint64(p.host)<<8|uint64(ev.Kind)<<40|failed<<48, uint64(now), uint64(ev.Conn), ev.Token^uint64(ev.N)<<32)
	if len(ev.Data) > 0 {
		w.trace.bytes(ev.Data)
	}
	if r := ev.Request; r != nil {
		w.trace.words(uint64(r.ID), uint64(r.Kind))
	}
	w.trace.end()
	if w.log != nil {
		w.line(now, p.name, "event "+eventWords(ev))
	}
}

func (w *world) traceEffect(now int64, p *process, e *step.Effect) {
	w.trace.words(traceCoreEffect|uint64(p.host)<<8|uint64(e.Kind)<<40|e.Node<<48, uint64(now), uint64(e.Conn), e.Token,
		e.File<<48^uint64(e.Offset)<<20^uint64(e.N))
	if len(e.Data) > 0 {
		w.trace.bytes(e.Data)
	}
	if e.Text != "" {
		w.trace.text(e.Text)
	}
	w.trace.end()
	if w.log != nil {
		w.line(now, p.name, "effect "+coreEffectWords(e))
	}
}

func (w *world) traceNotice(now int64, p *process, n *network.Notice) {
	w.trace.words(traceNetwork|uint64(p.host)<<8|uint64(n.Kind)<<40, uint64(now), uint64(n.Conn), uint64(len(n.Data))<<32|uint64(n.N))
	if p.stream != 0 && len(n.Data) > 0 { // a broker's are hashed as the event of its core
		w.trace.bytes(n.Data)
	}
	w.trace.end()
	if w.log != nil {
		w.line(now, p.name, "network "+noticeWords(n))
	}
}

func (w *world) traceDisk(now int64, p *process, e *step.Effect, out *disk.Outcome) {
	w.trace.words(traceDisk|uint64(p.host)<<8|uint64(e.Kind)<<40, uint64(now), e.File, uint64(e.Offset))
	w.trace.text(out.Text)
	w.trace.end()
	if w.log == nil {
		return
	}
	how := "is done"
	if out.Failed {
		how = "fails: " + out.Text
	}
	w.line(now, p.name, fmt.Sprintf("disk %s of file %d at %d %s", effectWord(e.Kind), e.File, e.Offset, how))
}

func (w *world) traceClientEvent(now int64, p *process, e *workload.Event) {
	w.steps++
	w.trace.words(traceClientEvent|uint64(p.host)<<8|uint64(e.Kind)<<40, uint64(now),
		uint64(e.ID.Producer)<<48^e.ID.Counter, uint64(e.Try)<<32^e.Delivery.Token)
	w.trace.end()
	if w.log != nil {
		w.line(now, p.name, "event "+clientEventWords(e))
	}
}

func (w *world) traceClientEffect(now int64, p *process, e *workload.Effect) {
	w.trace.words(traceClientEffect|uint64(p.host)<<8|uint64(e.Kind)<<40, uint64(now), uint64(e.Deadline), uint64(e.Count)<<32^e.Token)
	switch e.Kind {
	case workload.FxSend:
		for _, s := range e.Sends {
			w.trace.words(uint64(s.ID.Producer)<<48^s.ID.Counter, uint64(s.Try))
		}
	case workload.FxState:
		w.trace.bytes(e.Line)
	case workload.FxHistory:
		w.trace.text(string(e.History.Ev))
		w.trace.text(e.History.ID)
		w.trace.text(e.History.What)
		w.trace.text(e.History.Pos)
		w.trace.text(e.History.Sum)
	}
	w.trace.end()
	if w.log != nil {
		w.line(now, p.name, "effect "+clientEffectWords(e))
	}
}

func eventWords(ev *step.Event) string {
	end := ""
	if ev.Failed {
		end = " failed: " + ev.Text
	}
	switch ev.Kind {
	case step.EvOpened:
		return fmt.Sprintf("connection %d opened by %s", ev.Conn, ev.Text)
	case step.EvData:
		return fmt.Sprintf("connection %d data %s", ev.Conn, dataWords(ev.Data))
	case step.EvSent:
		return fmt.Sprintf("connection %d took %d bytes", ev.Conn, ev.N)
	case step.EvRefused:
		return fmt.Sprintf("connection %d refused: %s", ev.Conn, ev.Text)
	case step.EvClosed:
		return fmt.Sprintf("connection %d closed", ev.Conn)
	case step.EvTimer:
		return "timer"
	case step.EvCreated:
		return fmt.Sprintf("created token %d%s", ev.Token, end)
	case step.EvSynced:
		return fmt.Sprintf("synced token %d%s", ev.Token, end)
	case step.EvRead:
		return fmt.Sprintf("read token %d %s%s", ev.Token, dataWords(ev.Data), end)
	case step.EvRequest:
		return strings.TrimSpace(fmt.Sprintf("request %d %s %s %s", ev.Request.ID, requestWord(ev.Request.Kind), ev.Request.Topic, ev.Request.Channel))
	case step.EvTold:
		return "told " + dataWords(ev.Data)
	case step.EvStop:
		return "stop"
	}
	return fmt.Sprintf("kind %d", ev.Kind)
}

func requestWord(k step.RequestKind) string {
	return [...]string{
		step.ReqPublish: "publish", step.ReqCreateTopic: "create", step.ReqCreateChannel: "create", step.ReqDelete: "delete",
		step.ReqEmpty: "empty", step.ReqPause: "pause", step.ReqResume: "unpause", step.ReqStats: "stats", step.ReqRead: "read",
		step.ReqTransfer: "transfer", step.ReqDrain: "drain", step.ReqReplace: "replace",
	}[k]
}

func effectWord(k step.EffectKind) string {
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
		return "tell"
	case step.FxLog:
		return "log"
	case step.FxExit:
		return "exit"
	case step.FxStopped:
		return "stopped"
	}
	return fmt.Sprintf("kind %d", k)
}

func coreEffectWords(e *step.Effect) string {
	word := effectWord(e.Kind)
	switch e.Kind {
	case step.FxSend:
		return fmt.Sprintf("send on connection %d %s", e.Conn, dataWords(e.Data))
	case step.FxClose:
		return fmt.Sprintf("close connection %d", e.Conn)
	case step.FxCreate:
		return fmt.Sprintf("create file %d of %d bytes, token %d", e.File, e.N, e.Token)
	case step.FxRecycle:
		return fmt.Sprintf("recycle file %d as %d, token %d", e.From, e.File, e.Token)
	case step.FxWrite:
		return fmt.Sprintf("write file %d at %d %s", e.File, e.Offset, dataWords(e.Data))
	case step.FxSync:
		return fmt.Sprintf("sync file %d, token %d", e.File, e.Token)
	case step.FxRemove:
		return fmt.Sprintf("remove file %d", e.File)
	case step.FxRead:
		return fmt.Sprintf("read file %d at %d, %d bytes, token %d", e.File, e.Offset, e.N, e.Token)
	case step.FxTell:
		return fmt.Sprintf("tell %s %s", e.Text, dataWords(e.Data))
	case step.FxReply:
		return fmt.Sprintf("reply to request %d %s", e.Request, e.Reply.Code)
	}
	return strings.TrimSpace(word + " " + e.Text)
}

func noticeWords(n *network.Notice) string {
	switch n.Kind {
	case network.Connected:
		return fmt.Sprintf("connection %d works", n.Conn)
	case network.Refused:
		return fmt.Sprintf("connection %d refused", n.Conn)
	case network.Opened:
		return fmt.Sprintf("connection %d to be accepted", n.Conn)
	case network.Data:
		return fmt.Sprintf("connection %d brings %s", n.Conn, dataWords(n.Data))
	case network.Sent:
		return fmt.Sprintf("connection %d takes %d bytes more", n.Conn, n.N)
	default:
		return fmt.Sprintf("connection %d ends: %s", n.Conn, n.Text)
	}
}

func clientEventWords(e *workload.Event) string {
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
		return fmt.Sprintf("delivery %s attempts %d %s", e.Delivery.Position, e.Delivery.Attempts, dataWords(e.Delivery.Body))
	case workload.EvConnected:
		return "connected to " + e.Target
	case workload.EvDisconnected:
		return "disconnected from " + e.Target + ": " + e.Text
	case workload.EvSilence:
		return "silence"
	case workload.EvDrain:
		return "drain"
	}
	return "stop"
}

func clientEffectWords(e *workload.Effect) string {
	switch e.Kind {
	case workload.FxState:
		return "state " + string(bytes.TrimRight(e.Line, "\n"))
	case workload.FxHistory:
		return "history " + historyWords(e.History)
	case workload.FxSend:
		words := "send"
		for _, s := range e.Sends {
			words += fmt.Sprintf(" %s try %d", s.ID, s.Try)
		}
		return words + deferralWords(e.Delay)
	case workload.FxFinish:
		return fmt.Sprintf("finish delivery %d", e.Token)
	case workload.FxRequeue:
		return fmt.Sprintf("requeue delivery %d after %d ms", e.Token, e.Delay/millisecond)
	case workload.FxForget:
		return fmt.Sprintf("forget delivery %d", e.Token)
	case workload.FxTouch:
		return fmt.Sprintf("touch delivery %d", e.Token)
	case workload.FxReady:
		return fmt.Sprintf("take %d at a time", e.Count)
	case workload.FxHangUp:
		return fmt.Sprintf("end the connection of delivery %d", e.Token)
	case workload.FxLeave:
		return fmt.Sprintf("end the subscription until %d", e.Deadline)
	case workload.FxAside:
		return "publish to " + e.Topic
	case workload.FxMistake:
		return "publish what has to be refused"
	case workload.FxPause:
		return fmt.Sprintf("read nothing until %d", e.Deadline)
	}
	return "done"
}

func deferralWords(delay int64) string {
	if delay == 0 {
		return ""
	}
	return fmt.Sprintf(", deferred by %d ms", delay/millisecond)
}

func historyWords(e history.Event) string {
	return strings.Join(strings.Fields(strings.Join([]string{string(e.Ev), e.What, e.ID, e.Pos, e.Text}, " ")), " ")
}

// dataWords describes bytes by their number and the messages in them.
func dataWords(p []byte) string {
	const mark = "PSTL\x01" // an envelope: see package workload
	words := strconv.Itoa(len(p)) + " bytes"
	for rest := p; ; {
		i := bytes.Index(rest, []byte(mark))
		if i < 0 || i+len(mark) >= len(rest) {
			return words
		}
		rest = rest[i+len(mark):]
		if n := int(rest[0]); len(rest) > n {
			if id, err := workload.ParseID(string(rest[1 : 1+n])); err == nil {
				words += " " + id.String()
			}
		}
	}
}
