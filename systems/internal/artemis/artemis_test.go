package artemis

import (
	"testing"

	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

func TestOneBroker(t *testing.T) {
	systemtest.Run(t, System{Target: target.Target{Kind: "activemq"}.Complete()}, 1, workload.FxRequeue)
}
