package sim

import (
	"bytes"
	"fmt"

	"pestle/broker/step"
	"pestle/sim/network"
	"pestle/sim/schedule"
)

// joins reports whether the broker joins the cluster later instead of being an initial
// member.
func (b *broker) joins() bool { return b.number > uint64(max(1, b.plan.Target.Nodes)) }

// members returns the nodes that the broker knows at startup: the initial cluster members,
// the brokers that were added before it, and itself. A broker's address is its name.
func (b *broker) members() (list []step.Member) {
	for _, m := range b.brokers {
		if m.number <= b.number || !m.joins() {
			list = append(list, step.Member{ID: m.number, Address: m.name})
		}
	}
	return list
}

// sendToPeer sends the message in e to the broker that e names.
func (b *broker) sendToPeer(now int64, e *step.Effect) {
	to := b.process.world.process(e.Text)
	if to == nil {
		b.fail(fmt.Errorf("%s sent a message to node %d at address %q, but this run has no such process", b.name, e.Node, e.Text))
		return
	}
	b.datagrams.Send(now, network.Packet{From: b.host, To: to.host, Data: bytes.Clone(e.Data)})
}

// deliverDatagram delivers a datagram to its broker. It is dropped if the broker is not
// running, and buffered, as by a kernel, if the broker is paused.
func (w *world) deliverDatagram(ev schedule.Event) {
	packet, ok := w.datagrams.Step(ev)
	if !ok {
		return
	}
	w.input = input{event: schedule.Event{Kind: evPeerMessage}, peerMessage: packet.Data}
	w.processes[packet.To].deliver(ev.At, &w.input)
}
