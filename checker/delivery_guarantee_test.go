package checker

import (
	"strings"
	"testing"
)

// To pass, a run needs an opportunity for a duplicate, but no actual duplicate.
func TestDeliveryGuaranteePassesWithoutADuplicate(t *testing.T) {
	const once script = `
		0   h  phase boot
		100 p1 attempt 1
		200 p1 ack 1
		500 o1 consume p1-1 @1`
	for _, test := range []struct {
		name  string
		edits []string
		want  Status
	}{
		{"nothing happened", nil, Inconclusive},
		{"a resend that the target deduplicated", []string{"+ 110 p1 unknown 1", "+ 120 p1 attempt 1"}, Pass},
		{"a resend after a certain refusal", []string{"+ 110 p1 fail 1", "+ 120 p1 attempt 1"}, Inconclusive},
		{"a fault while the message was stored", []string{"+ 300 h fault kill broker-1 effective 1", "+ 400 h fault kill broker-1 ended 1"}, Pass},
		{"a fault before it was sent", []string{"+ 10 h fault kill broker-1 effective 1", "+ 20 h fault kill broker-1 ended 1"}, Inconclusive},
		{"a fault after it was consumed", []string{"+ 600 h fault kill broker-1 effective 1", "+ 700 h fault kill broker-1 ended 1"}, Inconclusive},
		{"a duplicate without a reason", []string{"+ 600 o1 consume p1-1 @2"}, Fail},
	} {
		t.Run(test.name, func(t *testing.T) {
			v := verdictOf(t, testConfig(), once.edit(t, test.edits...).events(t))
			if v.property(t, DeliveryGuarantee).Status != test.want {
				t.Errorf("want %s\n%s", test.want, explain(v))
			}
		})
	}
}

func TestIdempotentDeliveryAllowsOneCopyAndNeedsARecognizedRetry(t *testing.T) {
	const retried script = `
		0   h  phase boot
		100 p1 attempt 1
		110 p1 unknown 1
		120 p1 attempt 1
		500 o1 consume p1-1 @1`
	cfg := testConfig()
	cfg.Idempotent = true
	for want, edits := range map[Status][]string{
		Pass:         {"+ 200 p1 ack 1 what=duplicate"},
		Inconclusive: {"+ 200 p1 ack 1"},
		Fail:         {"+ 200 p1 ack 1", "+ 600 o1 consume p1-1 @2"},
	} {
		if v := verdictOf(t, cfg, retried.edit(t, edits...).events(t)); v.property(t, DeliveryGuarantee).Status != want {
			t.Errorf("%q: want %s\n%s", edits, want, explain(v))
		}
	}
}

func TestALeaseMayStartWhenTheConsumerAsks(t *testing.T) {
	const published script = `
		0   h  phase boot
		100 p1 attempt 1
		200 p1 ack 1`
	cfg := testConfig() // The message timeout is 5 s.
	cfg.Exact = false
	for _, test := range []struct {
		name, first, second string
		want                Status
	}{
		{"a slow answer", "+ 9000 o1 consume p1-1 @1 defer=4000", "+ 10100 o1 consume p1-1 @1 attempts=2", Pass},
		{"a quick answer", "+ 9000 o1 consume p1-1 @1 defer=10", "+ 10100 o1 consume p1-1 @1 attempts=2", Fail},
		{"too early even for the slow answer", "+ 9000 o1 consume p1-1 @1 defer=4000", "+ 9100 o1 consume p1-1 @1 attempts=2", Fail},
		{"a request that waited for the message", "+ 4000 o1 consume p1-1 @1 defer=3990", "+ 4200 o1 consume p1-1 @1 attempts=2", Fail},
	} {
		t.Run(test.name, func(t *testing.T) {
			ignored := "+ " + strings.Fields(test.first)[1] + " o1 forgot p1-1 @1"
			v := verdictOf(t, cfg, published.edit(t, test.first, ignored, test.second, "+ 30000 h phase chaos").events(t))
			if v.property(t, DeliveryGuarantee).Status != test.want {
				t.Errorf("want %s\n%s", test.want, explain(v))
			}
		})
	}
}
