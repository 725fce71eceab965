package workload

import (
	"slices"

	"pestle/history"
)

// This file sends a message twice on purpose, as a producer does whose first response is late. It also
// skips messages, so that two with the same key follow each other.

// sendTwice sends a new message, and sends it again without waiting for a response.
func (p *Producer) sendTwice(now int64, fx *Effects) {
	p.sendFirstCopy(now, fx)
	p.sendSecondCopies(now, fx)
}

// sendFirstCopy sends a new message. Its response is withheld until the second copy has been sent.
func (p *Producer) sendFirstCopy(now int64, fx *Effects) {
	p.startNext(now, start{}, fx)
	p.open[len(p.open)-1].awaitsCopy = true
}

func (p *Producer) sendSecondCopies(now int64, fx *Effects) {
	for _, m := range slices.Clone(p.open) {
		if !m.awaitsCopy {
			continue
		}
		m.awaitsCopy = false
		p.recorder.write(now, history.Event{Ev: history.Unknown, ID: m.id.String(), Try: m.try, Topic: p.cfg.Topic, What: history.CauseNotWaitedFor, Text: "not waited for"}, fx)
		p.send(now, []*outgoing{m}, fx)
		for _, response := range m.withheld {
			p.handleOutcome(now, response, fx)
		}
	}
}

// skip records some messages as never sent. A gap in the numbers would look like a damaged state file.
func (p *Producer) skip(now int64, count int, fx *Effects) {
	for range count {
		p.highest++
		m := &outgoing{id: ID{Producer: p.number, Counter: p.highest}, try: 1}
		fx.add(Effect{Kind: FxState, Line: ProducerLine{ID: m.id}.AppendTo(nil)})
		p.recorder.write(now, history.Event{Ev: history.Attempt, ID: m.id.String(), Try: m.try, Topic: p.cfg.Topic}, fx)
		p.recorder.write(now, history.Event{Ev: history.Fail, ID: m.id.String(), Try: m.try, Topic: p.cfg.Topic, What: history.CauseOther, Text: "not sent, to reach the next key"}, fx)
		p.giveUp(now, m, fx)
	}
}
