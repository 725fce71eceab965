package nats

import (
	"testing"

	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

func TestOneServer(t *testing.T) {
	systemtest.Run(t, New(target.Target{Kind: "nats"}.Complete()), 1, workload.FxRequeue)
}

func TestCluster(t *testing.T) {
	systemtest.Run(t, New(target.Target{Kind: "nats", Nodes: 3}.Complete()), 3, workload.FxRequeue)
}

func TestInterestRetention(t *testing.T) {
	systemtest.Run(t, New(target.Target{Kind: "nats", Settings: map[string]string{"retention": "interest"}}.Complete()), 1, workload.FxRequeue)
}

func TestWorkQueueWithASource(t *testing.T) {
	settings := map[string]string{"retention": "workqueue", "source": "limits"}
	systemtest.Run(t, New(target.Target{Kind: "nats", Settings: settings}.Complete()), 1, workload.FxRequeue)
}

func TestAConsumerDoesNotHideALostChannel(t *testing.T) {
	systemtest.Recreated(t, System{Target: target.Target{Kind: "nats"}.Complete()})
}

func TestPushConsumersOfAnEncryptedStream(t *testing.T) {
	settings := map[string]string{"consumers": "push", "encryption": "aes", "compression": "s2", "thresholds": "low"}
	systemtest.Run(t, New(target.Target{Kind: "nats", Settings: settings}.Complete()), 1, workload.FxRequeue)
}
