package checker

import (
	"testing"
)

// In at-most-once mode, a run needs no retry or duplicate to pass, and a message may be
// stored only once.
func TestAtMostOnce(t *testing.T) {
	cfg := testConfig()
	cfg.AtMostOnce, cfg.MaxTries = true, 1
	cfg.Claims = []string{ClaimUnknownLaterSeen, ClaimConsumerResumed, ClaimProducerKilledBetween}
	once := clean.edit(t,
		"- 450 p2 attempt 3", "- 451 p2 fail 3", "- 500 p2 attempt 3", "- 501 p2 fail 3", "- 502 p2 gave-up 3",
		"- 310 p1 attempt 3", "- 311 p1 fail 3", "- 605 s2 consume p1-1 @1 attempts=2", "- 606 s2 finish p1-1 @1")
	if v := verdictOf(t, cfg, once.events(t)); v.Status != Pass {
		t.Errorf("want pass, got %s", explain(v))
	}
	twice := once.edit(t, "+ 622 s2 consume p2-2 @44")
	wantOnly(t, verdictOf(t, cfg, twice.events(t)), DeliveryGuarantee)
}
