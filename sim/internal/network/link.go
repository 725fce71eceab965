package network

import (
	"strconv"

	"pestle/history/random"
)

const (
	microsecond = int64(1_000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond
)

// Profile describes the network's behaviour without faults. Times are in ns. The zero value
// is a network with no delay.
type Profile struct {
	MinLatency  int64 // minimum one-way latency
	MeanLatency int64 // mean of the exponentially distributed extra latency
	TailLatency int64 // mean of a further delay that one packet in 1000 gets

	AsymmetryPermille int64 // share of directed links that are slower for the whole run
	MaxAsymmetry      int64 // maximum extra latency of such a link

	BytesPerSecond int64 // bandwidth of each directed link; 0 means unlimited
	Window         int   // maximum bytes of a stream sent but not yet read; 0 means 256 KiB
	SplitPermille  int64 // share of sends that are split in two
	MergePermille  int64 // share of arrivals that are delivered together with the following data
}

const (
	retransmitFirst = 200 * millisecond // minimum TCP retransmission timeout on Linux
	maxRetransmits  = 3                 // maximum number of consecutive losses of one packet
	// retransmitAfterCut is the longest delay before waiting data is retransmitted once a
	// cut link heals. Real TCP backs off for up to minutes, which would make a healed
	// network look broken to the test clients.
	retransmitAfterCut = 400 * millisecond
)

// link is the one-way path from one host to another.
type link struct {
	from, to       Host
	stream         *random.Stream
	extra          int64 // permanent extra latency of an asymmetric link, in ns
	free           int64 // time at which the last queued byte has left the sender
	cutSince       int64
	injected       []injectedCondition
	state          Condition // combined effect of all faults on this link
	pendingEffects effectSet // kinds of injected disturbance (loss, delay, ...) that no packet has met yet
	onEffect       func(ref int, from, to Host)
	onNarrowed     func(to Host, bytes int)
	onTimed        func(from, to Host, took int64)
}

type injectedCondition struct {
	ref            int
	condition      Condition
	pendingEffects effectSet // kinds of disturbance that the fault can cause; empty once it has affected a packet
}

func newLink(n *Network, from, to Host) *link {
	l := &link{from: from, to: to, onEffect: n.Felt, onNarrowed: n.Narrowed, onTimed: n.Timed, stream: random.New(n.seed, "link",
		strconv.FormatUint(uint64(from), 10), strconv.FormatUint(uint64(to), 10))}
	if l.stream.Permille(n.profile.AsymmetryPermille) {
		l.extra = l.stream.Between(0, n.profile.MaxAsymmetry)
	}
	return l
}

// markEffective records that a packet has suffered one of the given disturbances (loss,
// delay and so on). Each fault that causes such a disturbance is reported as having taken
// effect, once.
func (l *link) markEffective(by effectSet) {
	if l.pendingEffects&by == 0 {
		return
	}
	l.pendingEffects = 0
	for i := range l.injected {
		if f := &l.injected[i]; f.pendingEffects&by != 0 {
			f.pendingEffects = 0
			if l.onEffect != nil {
				l.onEffect(f.ref, l.from, l.to)
			}
		} else {
			l.pendingEffects |= f.pendingEffects
		}
	}
}

// change adds the fault numbered ref, which degrades the link as c describes. If on is
// false, it removes that fault.
func (l *link) change(now int64, ref int, c Condition, on bool) {
	cut := l.state.Cut
	kept := l.injected[:0]
	for _, i := range l.injected {
		if i.ref != ref {
			kept = append(kept, i)
		}
	}
	if on {
		kept = append(kept, injectedCondition{ref, c, c.effects()})
	}
	l.injected = kept
	l.state, l.pendingEffects = Condition{}, 0
	for _, i := range l.injected {
		l.state.add(i.condition)
		l.pendingEffects |= i.pendingEffects
	}
	if l.state.Cut && !cut {
		l.cutSince = now
	}
}

// arrival returns a random arrival time for a stream packet that is sent now. The link must
// not be cut.
func (l *link) arrival(now int64, size int, p *Profile) int64 {
	at := l.departure(now, size, p) + l.latency(p)
	l.reportTime(at - now)
	pause := retransmitFirst
	for range maxRetransmits {
		if l.state.LossPermille == 0 || !l.stream.Permille(l.state.LossPermille) {
			break
		}
		l.markEffective(losing)
		at += pause
		pause *= 2
	}
	if twice := l.state.DuplicatePermille; twice > 0 && l.stream.Permille(twice) {
		l.markEffective(doubling) // the receiving kernel drops the duplicate
	}
	return at
}

// countNarrowed reports bytes that begin to cross the link, if a fault limits its bandwidth.
func (l *link) countNarrowed(bytes int) {
	if l.state.BytesPerSecond > 0 && l.onNarrowed != nil {
		l.onNarrowed(l.to, bytes)
	}
}

// departure returns the time at which a packet's last byte leaves the sender. The packet
// waits for earlier packets, and for the end of any fault that holds traffic back.
func (l *link) departure(now int64, size int, p *Profile) int64 {
	rate := p.BytesPerSecond
	if r := l.state.BytesPerSecond; r > 0 && (rate == 0 || r < rate) {
		rate = r
		if size > 0 {
			l.markEffective(narrowing)
		}
	}
	l.countNarrowed(size)
	at := max(now, l.free, l.state.HeldUntil)
	if at > max(now, l.free) {
		l.markEffective(holding)
	}
	if rate > 0 {
		at += int64(size) * second / rate
	}
	l.free = at
	return at
}

func (l *link) latency(p *Profile) int64 {
	d := p.MinLatency + l.extra + l.state.Delay
	if p.MeanLatency > 0 {
		d += exponential(l.stream, p.MeanLatency)
	}
	if p.TailLatency > 0 && l.stream.Permille(1) {
		d += exponential(l.stream, p.TailLatency)
	}
	if l.pendingEffects != 0 && l.state.Delay+l.state.Jitter > 0 {
		l.markEffective(delaying)
	}
	if l.state.Jitter > 0 {
		d += l.stream.Below(l.state.Jitter + 1)
	}
	if l.state.ReorderPermille > 0 && l.stream.Permille(l.state.ReorderPermille) {
		l.markEffective(reordering)
		d += l.state.ReorderBy
	}
	return d
}

// resend returns a random time at which data is retransmitted after a cut has healed.
func (l *link) resend(now int64) int64 {
	return now + l.stream.Below(min(max(now-l.cutSince, 1), retransmitAfterCut))
}

// Lost is the time that Network.Timed gets for a datagram or frame that never arrives.
const Lost = -1

func (l *link) reportTime(took int64) {
	if l.onTimed != nil && len(l.injected) == 0 {
		l.onTimed(l.from, l.to, took)
	}
}
