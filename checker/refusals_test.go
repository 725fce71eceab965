package checker

import (
	"slices"
	"testing"
)

// A send may wait for an earlier one, such as a message of 1 MiB on a slow disk. Nothing else
// about the producer's other sends explains a missing answer.
func TestOnlyAnEarlierSendDelaysAnAnswer(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		want  Status
	}{
		{"an earlier send is acked just before", []string{"+ 5390 p1 attempt 70", "+ 5400 p1 attempt 71", "+ 6300 p1 ack 70"}, Pass},
		{"an earlier send was acked long before", []string{"+ 5390 p1 attempt 70", "+ 5400 p1 attempt 71", "+ 5450 p1 ack 70"}, Fail},
		{"a later send is acked", []string{"+ 5400 p1 attempt 71", "+ 5410 p1 attempt 72", "+ 6300 p1 ack 72"}, Fail},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, slices.Concat(test.edits, []string{"+ 6400 p1 unknown 71"})...).events(t))
		if got := v.property(t, Refusals).Status; got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

func TestASlowStartExplainsARefusalOnlyForAWhile(t *testing.T) {
	const slowRestart script = `
		0    h phase boot
		2000 h ready broker-1
		2001 h phase warm-up
		2002 h phase chaos
		3000 h fault kill broker-1 effective 1
		3100 h fault kill broker-1 ended 1
		9000 h ready broker-1
		30000 h tick`
	cfg := testConfig()
	cfg.Exact = false
	for at, fails := range map[string]bool{"950": false, "2000": true} {
		events := slowRestart.edit(t, "+ "+at+"0 p1 attempt 1", "+ "+at+"1 p1 fail 1 what=error-code text=E_PUB_FAILED").events(t)
		if got := verdictOf(t, cfg, events).property(t, Refusals).Status == Fail; got != fails {
			t.Errorf("a refusal at %s0 ms fails: %v, want %v", at, got, fails)
		}
	}
}
