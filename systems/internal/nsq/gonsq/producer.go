package gonsq

import (
	"context"
	"errors"
	"time"

	"github.com/nsqio/go-nsq"

	"pestle/history"
	"pestle/systems/adapter"
	"pestle/systems/nsqclient"
	"pestle/workload"
)

// producer publishes to the first broker only, because a go-nsq producer supports a single
// address.
type producer struct {
	*links
	nsq *nsq.Producer
}

func openProducer(settings *nsq.Config, l *links) (workload.Client, error) {
	made, err := nsq.NewProducer(l.brokers[0].Address, settings)
	if err != nil {
		return nil, err
	}
	made.SetLogger(l, nsq.LogLevelError)
	p := &producer{links: l, nsq: made}
	return adapter.NewProducer(l.report, p.publish), nil
}

// publish implements adapter.Publish. go-nsq connects first if necessary.
func (p *producer) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	var err error
	answer := make(chan *nsq.ProducerTransaction, 1)
	switch body := e.Sends[0].Body; {
	case len(e.Sends) > 1:
		var bodies [][]byte
		for _, one := range e.Sends {
			bodies = append(bodies, one.Body)
		}
		err = p.nsq.MultiPublishAsync(e.Topic, bodies, answer)
	case e.Delay > 0:
		err = p.nsq.DeferredPublishAsync(e.Topic, time.Duration(e.Delay), body, answer)
	default:
		err = p.nsq.PublishAsync(e.Topic, body, answer)
	}
	if err != nil { // go-nsq did not accept the publish, so nothing was sent
		return nil, adapter.Refused(err)
	}
	select {
	case t := <-answer:
		if t.Error == nil {
			p.Up(p.brokers[0].Name)
		}
		return nil, outcome(t.Error)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// outcome marks err as a refusal if the broker definitely rejected the publish. A "not
// connected" error stays unknown, because the publish may have been written to the previous
// connection.
func outcome(err error) error {
	frame, ok := errors.AsType[nsq.ErrProtocol](err)
	if !ok {
		return err
	}
	err = adapter.Because(history.CauseErrorCode, err)
	if nsqclient.Outcome(frame.Reason) == workload.EvFail {
		return adapter.Refused(err)
	}
	return err
}
