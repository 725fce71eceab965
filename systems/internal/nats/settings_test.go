package nats

import (
	"encoding/json"
	"testing"

	"github.com/nats-io/nats.go"

	"pestle/systems"
	"pestle/systems/target"
)

func targetWith(setting, value string) target.Target {
	return target.Target{Kind: "nats", Settings: map[string]string{setting: value}}.Complete()
}

func TestLowThresholdsMakeTheServerEstimateAnEmptyStream(t *testing.T) {
	for _, topic := range []string{"a", "ab", "abc", "abcd"} {
		config := System{Target: targetWith("thresholds", "low")}.streams(topic)[0]
		if config.MaxMsgs != unreachableCount {
			t.Errorf("%s has a limit of %d messages", topic, config.MaxMsgs)
		}
		if estimate := uint64(config.MaxMsgs) * uint64(recordOverhead+len(topic)+int(config.MaxMsgSize)); estimate != 0 {
			t.Errorf("%s is estimated at %d bytes", topic, estimate)
		}
	}
}

func TestLowThresholdsExcuseNoDuplicate(t *testing.T) {
	if New(targetWith("thresholds", "low")).Promises().Duplication.ForgetsAny {
		t.Error("a stream with small blocks may forget message IDs")
	}
}

func TestAPurgedStreamIsNotReadBack(t *testing.T) {
	if _, keeps := New(targetWith("purges", "finished")).(systems.Keeper); keeps {
		t.Error("the system is a Keeper")
	}
}

func TestAPurgeSparesWhatAnyConsumerMayNeed(t *testing.T) {
	const a, b = `{"name": "a", "ack_floor": {"stream_seq": 9}}`, `{"name": "b", "ack_floor": {"stream_seq": 4}}`
	for answer, want := range map[string]uint64{
		`{"consumers": [` + a + `]}`:                   9,
		`{"consumers": [` + a + `,` + b + `]}`:         4,
		`{"consumers": [` + b + `]}`:                   0,
		`{"consumers": [` + a + `], "missing": ["b"]}`: 0,
	} {
		var list consumerList
		if err := json.Unmarshal([]byte(answer), &list); err != nil {
			t.Fatal(err)
		}
		if got := list.ackFloor([]string{"a"}); got != want {
			t.Errorf("%s: the floor is %d, want %d", answer, got, want)
		}
	}
}

func TestFlowControlIsAnswered(t *testing.T) {
	for title, c := range map[string]struct {
		m    *nats.Msg
		want string
	}{
		"a message":   {&nats.Msg{Reply: "$JS.ACK.1"}, ""},
		"a heartbeat": {&nats.Msg{Header: nats.Header{"Status": {"100"}}}, ""},
		"a request":   {&nats.Msg{Reply: "$JS.FC.1", Header: nats.Header{"Status": {"100"}}}, "$JS.FC.1"},
		"a stall":     {&nats.Msg{Header: nats.Header{"Status": {"100"}, "Nats-Consumer-Stalled": {"$JS.FC.2"}}}, "$JS.FC.2"},
	} {
		if got := flowControlReply(c.m); got != c.want {
			t.Errorf("%s is answered on %q, want %q", title, got, c.want)
		}
	}
}
