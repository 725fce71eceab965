package network

import (
	"slices"

	"pestle/sim/internal/schedule"
)

// Datagrams carries independent packets over the links of a Network. Packets can be lost,
// duplicated, reordered and corrupted.
type Datagrams struct {
	network *Network
	actor   schedule.Actor
	profile DatagramProfile
	packets []Packet // packets in transit; an index is reused once its packet arrives
	free    []uint64 // unused indexes in packets
	met     Met
}

// Met counts the packets that faults have duplicated or corrupted.
type Met struct{ Doubled, Damaged int64 }

// Met returns the number of packets that faults have duplicated or corrupted so far.
func (d *Datagrams) Met() Met { return d.met }

// InTransit reports whether any packet is on its way.
func (d *Datagrams) InTransit() bool { return d.network.queue.Has(d.actor) }

// DatagramProfile holds the rates of packet loss, duplication and reordering without any
// fault.
type DatagramProfile struct {
	LossPermille      int64
	DuplicatePermille int64
	// ReorderPermille is the share of packets that are delayed by up to MaxReorder ns, so
	// that others overtake them. Varying latency also causes some reordering.
	ReorderPermille int64
	MaxReorder      int64
}

// Packet is one datagram.
type Packet struct {
	From, To Host
	Data     []byte
}

// NewDatagrams returns a datagram service for the hosts of n. Its events in the queue are
// addressed to actor.
func NewDatagrams(n *Network, actor schedule.Actor, p DatagramProfile) *Datagrams {
	return &Datagrams{network: n, actor: actor, profile: p}
}

// Send sends a packet, which arrives once, twice or not at all. The network takes ownership
// of p.Data.
func (d *Datagrams) Send(now int64, p Packet) {
	l := d.network.link(p.From, p.To)
	copies := 1
	if twice := max(d.profile.DuplicatePermille, l.state.DuplicatePermille); twice > 0 && l.stream.Permille(twice) {
		copies = 2
		if l.state.DuplicatePermille > 0 {
			l.markEffective(doubling)
			d.met.Doubled++
		}
	}
	for range copies {
		d.send(now, l, p)
	}
}

// maxQueue is the longest time that a packet waits for a link with limited bandwidth, in
// ns. A packet that would wait longer is dropped, so that it cannot arrive long after its
// sender has restarted.
const maxQueue = second

func (d *Datagrams) send(now int64, l *link, p Packet) {
	lost := max(d.profile.LossPermille, l.state.LossPermille)
	if l.state.Cut || l.state.Refused {
		l.markEffective(cutting | refusing)
		return
	}
	if lost > 0 && l.stream.Permille(lost) {
		l.markEffective(losing)
		l.reportTime(Lost)
		return
	}
	if c := l.state.CorruptPermille; c > 0 && len(p.Data) > 0 && l.stream.Permille(c) {
		l.markEffective(corrupting)
		p.Data = l.corrupted(p.Data)
		d.met.Damaged++
	}
	free := l.free
	at := l.departure(now, len(p.Data), &d.network.profile)
	if at > max(now, l.state.HeldUntil)+maxQueue {
		l.free = free
		return
	}
	at += l.latency(&d.network.profile)
	if d.profile.ReorderPermille > 0 && l.stream.Permille(d.profile.ReorderPermille) {
		at += l.stream.Between(0, d.profile.MaxReorder)
	}
	l.reportTime(at - now)
	slot := uint64(len(d.packets))
	if last := len(d.free) - 1; last >= 0 {
		slot, d.free = d.free[last], d.free[:last]
		d.packets[slot] = p
	} else {
		d.packets = append(d.packets, p)
	}
	d.network.queue.Add(schedule.Event{At: at, To: d.actor, A: slot})
}

// corrupted returns a copy of data with one bit flipped. It copies because data may be
// shared.
func (l *link) corrupted(data []byte) []byte {
	data = slices.Clone(data)
	bit := l.stream.Below(int64(len(data)) * 8)
	data[bit/8] ^= 1 << (bit % 8)
	return data
}

// Step processes one datagram event and returns the packet that has arrived. It returns
// false if the destination host has no power.
func (d *Datagrams) Step(ev schedule.Event) (Packet, bool) {
	p := d.packets[ev.A]
	d.packets[ev.A] = Packet{}
	d.free = append(d.free, ev.A)
	return p, !d.network.host(p.To).vanished
}
