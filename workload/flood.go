package workload

import (
	"cmp"
	"slices"

	"pestle/history/random"
)

// This file has the extra messages that a producer sends when an episode asks for them.

const (
	// LongSize is the payload size of EvRushLong, in bytes. It needs many packets, and is within the
	// default limit of every known broker.
	LongSize = 32 << 10

	// mostFloodBytes is the size of the largest body of a flood.
	mostFloodBytes = 1_000_000
	// One message of a flood in largeEvery is large.
	largeEvery = 40
	// largeSteps is the number of large sizes. Each is about half of the one before.
	largeSteps = 8
)

// extra is the state of those messages.
type extra struct {
	kind EventKind // EvRush, EvRushLong or EvFlood
	left int       // number of messages that may still start

	mostLarge int // see Event.MostLarge
	flooded   int // number of messages that floods have started
	refused   int // the smallest large size that the target did not acknowledge, or 0
}

// startExtra starts the extra messages that are due. Only EvRush sends one at a time.
func (p *Producer) startExtra(now int64, fx *Effects) {
	for p.mayStartExtra() {
		p.extra.left--
		if size := p.nextExtraSize(); size > 0 {
			p.startSized(now, size, fx)
		} else {
			p.startNext(now, start{isExtra: true}, fx)
		}
	}
}

// mayStartExtra reports whether the producer starts an extra message now. A producer with a list of
// messages never does, because those keep their send times.
func (p *Producer) mayStartExtra() bool {
	if p.extra.left == 0 || p.cfg.Only != nil || !p.mayStartOnSchedule() {
		return false
	}
	isSending := func(m *outgoing) bool { return m.sending }
	return p.extra.kind != EvRush || !slices.ContainsFunc(p.open, isSending)
}

// nextExtraSize returns the payload size of the next extra message, or 0 for a size of the plan.
func (p *Producer) nextExtraSize() int {
	id := ID{Producer: p.number, Counter: p.highest + 1}
	largest := min(int(cmp.Or(p.cfg.Largest, maxBody)), mostFloodBytes) - envelopeOverhead(id)
	if p.extra.refused > 0 {
		largest = p.extra.refused * 3 / 4
	}
	switch {
	case p.extra.kind == EvRush, largest <= p.cfg.MaxSize:
		return 0
	case p.extra.kind == EvRushLong:
		return min(LongSize, largest)
	}
	number := p.extra.flooded
	p.extra.flooded++
	hasEnough := p.extra.mostLarge > 0 && number/largeEvery >= p.extra.mostLarge
	if number%largeEvery != 0 || hasEnough {
		return 0
	}
	step := number / largeEvery % largeSteps
	if step == 0 {
		return largest
	}
	most := int64(largest >> (step - 1))
	return int(random.New(p.cfg.Seed, "large", id.String()).Between(most/2, most))
}

// startSized sends a message whose size is not the plan's.
func (p *Producer) startSized(now int64, size int, fx *Effects) {
	p.highest++
	id := ID{Producer: p.number, Counter: p.highest}
	body, sum := Message{ID: id, Topic: p.cfg.Topic, Payload: Payload(p.cfg.Seed, id, size, size)}.Encode()
	m := &outgoing{id: id, body: body, sum: sum.String(), size: size, batch: id.Counter, start: start{isExtra: true}, probesLimit: p.extra.kind == EvFlood}
	p.open = append(p.open, m)
	p.send(now, []*outgoing{m}, fx)
}

// lowerLimit keeps the further large messages below one that the target did not acknowledge.
func (p *Producer) lowerLimit(m *outgoing) {
	p.extra.refused = min(m.size, cmp.Or(p.extra.refused, m.size))
}
