package checker

import (
	"testing"
)

func TestLossInOneChannelOutranksAnUnprovenDrainOfAnother(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.edit(t, "- 1005 o1 consume p1-4 @6", "- 8501 h drained shared").events(t))
	p := v.property(t, NoDataLoss)
	if p.Status != Fail || p.Total != 1 || p.Exposure["channels proven drained"] != 1 {
		t.Errorf("want one loss and one proven channel, got %s", explain(v))
	}
}

// A message deferred until after the run is not lost if the broker counts it in its
// backlog. But it explains a backlog of only one, even if it was sent twice. Otherwise it
// could mask the loss of another message.
func TestOnlyMessagesNotYetDueMayRemain(t *testing.T) {
	far := []string{"+ 6300 p1 attempt 70 defer=1200000", "+ 6301 p1 unknown 70", "+ 6302 p1 attempt 70 defer=1200000", "+ 6303 p1 ack 70"}
	for name, test := range map[string]struct {
		edits []string
		want  int64
	}{
		"no statistics": {[]string{"- 8500 h drained ordered", "- 8501 h drained shared"}, 0},
		"a message is stuck": {[]string{"- 1005 o1 consume p1-4 @6", "- 8500 h drained ordered", "+ 8500 h drained ordered text=2",
			"- 8501 h drained shared", "+ 8501 h drained shared text=1"}, 1},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, append(test.edits, far...)...).events(t))
		if p := v.property(t, NoDataLoss); p.Total != test.want {
			t.Errorf("%s: %s", name, explain(v))
		}
	}
}
