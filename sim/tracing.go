package sim

import (
	"pestle/broker/step"
	"pestle/history"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/workload"
)

// This file adds the events of a run to the trace hash and passes them to the observer. The
// hash covers codes, numbers, names and the bytes sent or stored. It never covers
// human-readable text, so rewording a message cannot change it.

// Kinds of trace entries.
const (
	traceRare uint64 = iota + 1
	traceCoreEvent
	traceCoreEffect
	traceClientEvent
	traceClientEffect
	traceNetwork
	traceDisk
)

// observer returns a callback that calls both Options.Log and Options.Observe, or nil if
// neither is set.
func observer(o Options) func(history.Moment) {
	if o.Log == nil {
		return o.Observe
	}
	return func(m history.Moment) {
		o.Log(m.String())
		if o.Observe != nil {
			o.Observe(m)
		}
	}
}

// emit passes the most recently traced event to the observer.
func (w *world) emit(now int64, who string, m history.Moment) {
	m.Event, m.T, m.Who = w.trace.events, now, who
	w.observe(m)
}

// traceMoment adds an infrequent event to the trace hash. Only its code and the given name
// and number are hashed, such as a fault's kind and number.
func (w *world) traceMoment(now int64, who string, m history.Moment, name string, number uint64) {
	w.trace.words(traceRare, uint64(now), number)
	w.trace.text(who)
	w.trace.text(string(m.Code))
	w.trace.text(name)
	w.trace.end()
	if w.observe != nil {
		w.emit(now, who, m)
	}
}

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func (w *world) traceEvent(now int64, p *process, ev *step.Event) {
	w.steps++
	w.brokerOf(p).meterEvent(ev)
	w.trace.words(traceCoreEvent|uint64(p.host)<<8|uint64(ev.Kind)<<40|bit(ev.Failed)<<48, uint64(now), uint64(ev.Conn), ev.Token^uint64(ev.N)<<32)
	if len(ev.Data) > 0 {
		w.trace.bytes(ev.Data)
	}
	if r := ev.Request; r != nil {
		w.trace.words(uint64(r.ID), uint64(r.Kind))
	}
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, brokerEventMoment(ev))
	}
}

func (w *world) traceEffect(now int64, p *process, e *step.Effect) {
	w.trace.words(traceCoreEffect|uint64(p.host)<<8|uint64(e.Kind)<<40|e.Node<<48, uint64(now), uint64(e.Conn), e.Token,
		e.File<<48^uint64(e.Offset)<<20^uint64(e.N))
	if len(e.Data) > 0 {
		w.trace.bytes(e.Data)
	}
	switch e.Kind {
	case step.FxTell:
		w.trace.text(e.Text) // the peer's address
	case step.FxReply:
		w.trace.text(e.Reply.Code)
	case step.FxLog:
		w.trace.words(uint64(e.Level)<<32 | uint64(e.Leads))
	}
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, brokerEffectMoment(e))
	}
}

func (w *world) traceNotice(now int64, p *process, n *network.Notice) {
	w.trace.words(traceNetwork|uint64(p.host)<<8|uint64(n.Kind)<<40, uint64(now), uint64(n.Conn), uint64(len(n.Data))<<32|uint64(n.N))
	if p.stream != 0 && len(n.Data) > 0 { // data that a broker receives is hashed later, as input to its state machine
		w.trace.bytes(n.Data)
	}
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, networkMoment(n))
	}
}

func (w *world) traceDisk(now int64, p *process, e *step.Effect, out *disk.Outcome) {
	w.trace.words(traceDisk|uint64(p.host)<<8|uint64(e.Kind)<<40|bit(out.Failed)<<48, uint64(now), e.File, uint64(e.Offset))
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, diskMoment(e, out))
	}
}

func (w *world) traceClientEvent(now int64, p *process, e *workload.Event) {
	w.steps++
	w.trace.words(traceClientEvent|uint64(p.host)<<8|uint64(e.Kind)<<40, uint64(now),
		uint64(e.ID.Producer)<<48^e.ID.Counter, uint64(e.Try)<<32^e.Delivery.Token)
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, clientEventMoment(e))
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
		w.hashHistory(&e.History)
	}
	w.trace.end()
	if w.observe != nil {
		w.emit(now, p.name, clientEffectMoment(e))
	}
}

func (w *world) hashHistory(e *history.Event) {
	w.trace.text(string(e.Ev))
	w.trace.text(e.ID)
	what := e.What
	if e.Ev == history.Fail || e.Ev == history.Unknown {
		what = "" // A send's cause follows from its client's input, as its text does.
	}
	w.trace.text(what)
	w.trace.text(e.Pos)
	w.trace.text(e.Sum)
}
