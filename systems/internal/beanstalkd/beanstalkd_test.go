package beanstalkd

import (
	"testing"

	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

func TestOneServer(t *testing.T) {
	systemtest.Run(t, System{Target: target.Target{Kind: "beanstalkd"}.Complete()}, 1, workload.FxRequeue)
}
