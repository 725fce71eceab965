package nats

import (
	"testing"
	"time"

	"pestle/checker"
	"pestle/systems/target"
)

func TestPromisesFollowTheSettings(t *testing.T) {
	const usual = int64(2 * time.Minute)
	for _, c := range []struct {
		setting, value string
		want           checker.Duplication
	}{
		{"max_age_seconds", "2", checker.Duplication{KeyWindow: int64(2 * time.Second)}},
		{"max_age_seconds", "600", checker.Duplication{KeyWindow: usual}},
		{"retention", "interest", checker.Duplication{KeyWindow: usual, ForgetsConsumed: true}},
		{"max_messages", "10", checker.Duplication{KeyWindow: usual, ForgetsAny: true}},
		{"replicas", "one", checker.Duplication{KeyWindow: usual}},
	} {
		got := New(target.Target{Kind: "nats", Nodes: 3, Settings: map[string]string{"double_ack": "final", c.setting: c.value}}.Complete()).Promises()
		if final := got.Not[checker.ConfirmedFinish] == ""; got.Duplication != c.want || final == (c.setting == "replicas") {
			t.Errorf("%+v: got %+v, and final acks: %t", c, got.Duplication, final)
		}
	}
}
