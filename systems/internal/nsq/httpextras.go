package nsq

import (
	"bytes"
	"context"
	"net/url"
	"time"

	"pestle/workload"
)

// extraTimeout limits a publish whose response is ignored.
const extraTimeout = 5 * time.Second

// httpProducer extends the HTTP producer with publishes that the history does not record:
// invalid ones that the broker must reject, and ones to other topics.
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

// extra sends a deliberately invalid publish, or a publish to a topic outside the test, and
// ignores the response. If the broker wrongly stores an invalid publish, the checker
// reports its delivery as a message that was never published.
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
	ctx, cancel := context.WithTimeout(context.Background(), extraTimeout)
	defer cancel()
	to := p.brokers[int(p.turn.Load())%len(p.brokers)]
	_ = p.call(ctx, to.Address, "/pub", query, bytes.NewReader(body))
}
