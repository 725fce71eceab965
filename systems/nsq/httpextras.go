package nsq

import (
	"bytes"
	"context"
	"net/url"
	"time"

	"pestle/workload"
)

// extraWithin is how long a publish may take whose answer nobody waits for.
const extraWithin = 5 * time.Second

// httpProducer adds the publishes that have no history to a producer over HTTP: those that
// the broker must reject, and those to other topics.
type httpProducer struct {
	workload.Client
	publisher *publisher
}

// Carry implements workload.Client.
func (p httpProducer) Carry(e workload.Effect) {
	if e.Kind != workload.FxMistake && e.Kind != workload.FxAside {
		p.Client.Carry(e)
		return
	}
	go p.publisher.extra(e)
}

// extra sends an FxMistake or FxAside. It ignores the answer: a broker that stores a
// mistake delivers a message that nobody has published, and the checker reports that.
func (p *publisher) extra(e workload.Effect) {
	query, body := url.Values{"topic": {e.Topic}}, []byte("aside")
	switch {
	case e.Kind == workload.FxAside:
	case e.Count == 0:
		query.Set("topic", e.Topic+"?")
	case e.Count == 1:
		body = nil
	case e.Count == 2:
		query.Set("defer", "-1")
	default:
		body = make([]byte, p.largest+1)
	}
	ctx, cancel := context.WithTimeout(context.Background(), extraWithin)
	defer cancel()
	to := p.brokers[int(p.turn.Load())%len(p.brokers)]
	_ = call(ctx, to.Address, "/pub", query, bytes.NewReader(body))
}
