package client

import (
	"context"

	"pestle/services"
	"pestle/services/app"
	"pestle/systems/adapter"
	"pestle/workload"
)

// This file connects a producer to a service that takes its inputs from the user's program or over HTTP.

// serviceClient is the client of such a producer.
type serviceClient struct {
	workload.Client
	*app.Sender
}

func connectService(plan services.Plan, report func(workload.Event)) (workload.Client, error) {
	sender, err := app.OpenSender(plan)
	if err != nil {
		return nil, err
	}
	producer := adapter.NewProducer(report, func(ctx context.Context, e workload.Effect) ([]string, error) {
		returned, refused, err := sender.Send(ctx, e)
		if refused {
			err = adapter.Refused(err)
		}
		return returned, err
	})
	return serviceClient{producer, sender}, nil
}

// Stop implements workload.Client. The tries in progress end as unknown.
func (c serviceClient) Stop() {
	c.Client.Stop()
	c.Sender.Stop()
}
