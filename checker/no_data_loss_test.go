package checker

import (
	"testing"
)

func TestLossInOneChannelOutranksAnUnprovenDrainOfAnother(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.edit(t, "- 1005 o1 consume p1-4 @6", "- 8501 h drained shared").events(t))
	p := v.property(t, NoDataLoss)
	if p.Status != Fail || p.Total != 1 || p.Counters["channels-proven-drained"] != 1 {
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

func TestALossAfterOnlyDuplicateAcksHasItsOwnCause(t *testing.T) {
	for lines, want := range map[string]string{
		"200 p1 attempt 2; 201 p1 unknown 2; 202 p1 attempt 2; 203 p1 ack 2 what=duplicate;": CauseDuplicateAckLost,
		"200 p1 attempt 2; 201 p1 unknown 2; 202 p1 attempt 2; 203 p1 ack 2;":                causeAckedMessageLost,
	} {
		list := hazardVerdict(t, hazardConfig(1), deliveredAtOnce+lines).property(t, NoDataLoss).Violations
		if len(list) != 1 || list[0].Code != want {
			t.Errorf("%s: got %+v, want one %s", lines, list, want)
		}
	}
}

func TestTheReleasedFingerprintsOfALossStillNameOneAfterADuplicateAck(t *testing.T) {
	duplicate := IdentifyCause(NoDataLoss, CauseDuplicateAckLost, "").Fingerprint
	for _, released := range []string{"2347772a", "139fe18d"} {
		if !Covers(released, duplicate) {
			t.Errorf("%s does not name %s", released, duplicate)
		}
	}
	if Covers(duplicate, "2347772a") {
		t.Error("the narrower cause names the wider one")
	}
}

func TestTheTimeBeforeARestartOfTheClusterIsNoSlowBoot(t *testing.T) {
	c := New(hazardConfig(3))
	for _, e := range script("0 h phase boot\n60000 h rebooted defer=60000\n62000 h phase warm-up").events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	if c.run.boot != 2e9 {
		t.Errorf("the boot took %d ns, want 2 s", c.run.boot)
	}
}
