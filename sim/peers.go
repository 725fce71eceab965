package sim

import (
	"bytes"
	"fmt"

	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/internal/network"
	"pestle/sim/internal/schedule"
)

// peerNetwork carries the frames between brokers.
type peerNetwork interface {
	Send(now int64, p network.Packet)
	Step(ev schedule.Event) (p network.Packet, arrived bool)
	InTransit() bool
	Met() network.Met
}

// connectPeers gives the brokers streams of frames if the plan asks for them, and otherwise datagrams.
func (w *world) connectPeers() {
	w.peerStreams = network.NewFrames(w.net, peerActor)
	w.peers = w.peerStreams
	if !w.plan.Simulation.PeerStreams {
		w.peers = network.NewDatagrams(w.net, peerActor, w.datagramProfile())
	}
}

// datagramProfile returns the rates at which messages between brokers are lost, duplicated
// and reordered without any fault. Each rate is zero in half of the runs.
func (w *world) datagramProfile() network.DatagramProfile {
	r := random.New(w.seed, "datagrams")
	sometimes := func(most int64) int64 {
		if r.Permille(500) {
			return 0
		}
		return r.Between(0, most)
	}
	return network.DatagramProfile{
		LossPermille: sometimes(10), DuplicatePermille: sometimes(10),
		ReorderPermille: sometimes(20), MaxReorder: r.Between(millisecond, 50*millisecond),
	}
}

// sendToPeer sends the message in e to the broker that e names.
func (b *broker) sendToPeer(now int64, e *step.Effect) {
	to := b.process.world.process(e.Text)
	if to == nil {
		b.fail(fmt.Errorf("%s sent a message to node %d at address %q, but this run has no such process", b.name, e.Node, e.Text))
		return
	}
	b.peers.Send(now, network.Packet{From: b.host, To: to.host, Data: bytes.Clone(e.Data)})
}

// deliverFrame delivers a frame to its broker. It is dropped if the broker is not
// running, and buffered, as by a kernel, if the broker is paused.
func (w *world) deliverFrame(ev schedule.Event) {
	packet, ok := w.peers.Step(ev)
	if !ok {
		return
	}
	w.input = input{event: schedule.Event{Kind: evPeerMessage}, peerMessage: packet.Data}
	w.processes[packet.To].deliver(ev.At, &w.input)
}
