package adapter

import (
	"context"
	"errors"
	"testing"

	"pestle/systems/target"
	"pestle/workload"
)

// refuses checks that a client treats the request e as unsupported: Check returns an error,
// and Carry, which executes requests, panics.
func refuses(t *testing.T, c workload.Client, e workload.Effect) {
	t.Helper()
	if err := c.(workload.Limited).Check(e); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Check of kind %d returns %v", e.Kind, err)
	}
	defer func() {
		if err, _ := recover().(error); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("Carry of kind %d does not panic with ErrUnsupported: %v", e.Kind, err)
		}
	}()
	c.Carry(e)
}

// A consumer never forwards a request that it does not support to the system under test.
func TestConsumerRefusesWhatItCannotDo(t *testing.T) {
	r, answers := listen(t), make(chan workload.EffectKind, 10)
	config := workload.ClientConfig{Channel: "a", InFlight: 1, Brokers: []workload.Broker{{Name: "broker-1"}}}
	c := NewConsumer(config, r.put, func(_ context.Context, c *Consumer, _ workload.Broker) error {
		c.Deliver(workload.Delivery{Position: "1"}, func(_ context.Context, e workload.Effect) error {
			answers <- e.Kind
			return nil
		})
		<-c.Settled()
		return nil
	})
	defer c.Stop()
	token := r.expect("delivery 1").Delivery.Token
	for _, kind := range []workload.EffectKind{workload.FxHangUp, workload.FxPause, workload.FxLeave} {
		refuses(t, c, workload.Effect{Kind: kind, Token: token})
	}
	queue := Implementing(c, target.Requeue)
	refuses(t, queue, workload.Effect{Kind: workload.FxTouch, Token: token})
	refuses(t, queue, workload.Effect{Kind: workload.FxRequeue, Token: token, Delay: 1e6})
	queue.Carry(workload.Effect{Kind: workload.FxRequeue, Token: token})
	if first := <-answers; first != workload.FxRequeue {
		t.Errorf("the system got an answer of kind %d", first)
	}
}

func TestProducerRefusesWhatItCannotDo(t *testing.T) {
	p := NewProducer(listen(t).put, func(context.Context, workload.Effect) ([]string, error) { return nil, nil })
	for _, kind := range []workload.EffectKind{workload.FxMistake, workload.FxAside, workload.FxFinish} {
		refuses(t, p, workload.Effect{Kind: kind})
	}
	refuses(t, Implementing(p), workload.Effect{Kind: workload.FxSend, Sends: make([]workload.Send, 2)})
	refuses(t, Implementing(p, target.Batch), workload.Effect{Kind: workload.FxSend, Sends: make([]workload.Send, 1), Delay: 1e6})
}
