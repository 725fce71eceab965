package adapter

import (
	"context"
	"time"

	"pestle/workload"
)

// slowFinishAfter keeps the usual finishes out of the history.
const slowFinishAfter = 20 * time.Millisecond

// watchingFinishes returns an Answer that passes the finish of a delivery through AwaitFinish.
func (c *Consumer) watchingFinishes(d workload.Delivery, answer Answer) Answer {
	return func(ctx context.Context, e workload.Effect) error {
		if e.Kind != workload.FxFinish {
			return answer(ctx, e)
		}
		return c.AwaitFinish(d, func() error { return answer(ctx, e) })
	}
}

// AwaitFinish calls finish. If that is slow or fails, it tells the checker, because the message can
// then time out. Deliver arranges this for every finish, so an Answer need not call it.
func (c *Consumer) AwaitFinish(d workload.Delivery, finish func() error) error {
	reported := make(chan struct{})
	timer := time.AfterFunc(slowFinishAfter, func() {
		defer close(reported)
		c.report(workload.Event{Kind: workload.EvFinishPending, Delivery: d})
	})
	err := finish()
	if timer.Stop() {
		if err != nil {
			c.report(workload.Event{Kind: workload.EvFinishPending, Delivery: d})
		}
		return err
	}
	<-reported
	if err == nil {
		c.report(workload.Event{Kind: workload.EvFinishTaken, Delivery: d})
	}
	return err
}
