package client

import (
	"context"
	"fmt"

	"pestle/systems"
	"pestle/workload"
)

// RunCopier runs the instance o.Name of the plan's built-in application until ctx is done. Like
// any application, it writes no history: the harness observes its effects.
func RunCopier(ctx context.Context, system systems.System, o Options) error {
	copier, can := system.(systems.Copier)
	demands := o.Plan.Demands()
	if !can || len(demands.Topics) == 0 {
		return fmt.Errorf("%s: the plan has no application that is built in for %s", o.Name, o.Plan.Target.Kind)
	}
	brokers, err := o.brokers()
	if err != nil {
		return err
	}
	return copier.Copy(ctx, workload.ClientConfig{Name: o.Name, Brokers: brokers, Topic: o.Plan.Workload.Topic, Channel: demands.Channel}, demands.Topics[0])
}
