package checker

import (
	"strings"
	"testing"
)

// Each case removes from a passing history the events that satisfy one claim (a "sometimes"
// assertion). Only that claim must become unreached.
func TestClaims(t *testing.T) {
	for claim, edits := range map[string][]string{
		ClaimRetriedFailedSend: {"- 450 p2 attempt 3", "- 451 p2 fail 3", "- 500 p2 attempt 3", "- 501 p2 fail 3", "- 502 p2 gave-up 3",
			"- 310 p1 attempt 3", "- 311 p1 fail 3", "+ 6500 p1 gave-up 5"},
		ClaimGaveUp: {"- 500 p2 attempt 3", "- 501 p2 fail 3"},
		ClaimDuplicateConsumed: {"- 605 s2 consume p1-1 @1 attempts=2", "- 606 s2 finish p1-1 @1",
			"- 5304 s1 requeue p1-80 @80", "- 5310 s2 consume p1-80 @80 attempts=2"},
		ClaimUnknownLaterSeen: {"- 390 p2 unknown 2", "+ 1500 p2 started 2"},
		ClaimConsumerResumed: {"- 1100 h fault kill consumer-ordered-1 effective 4", "- 1200 h fault kill consumer-ordered-1 ended 4",
			"+ 1100 h fault stop consumer-ordered-1 effective 4", "+ 1200 h fault stop consumer-ordered-1 ended 4"},
		ClaimProducerKilledBetween: {"- 800 h fault kill producer-1 effective 3", "- 900 h fault kill producer-1 ended 3",
			"+ 800 h fault stop producer-1 effective 3", "+ 900 h fault stop producer-1 ended 3", // The stop leaves a send without an outcome.
			"+ 7200 h fault kill producer-1 effective 9", "+ 7300 h fault kill producer-1 ended 9"}, // The restarted producer has no pending send when it is killed.
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, edits...).events(t))
		for _, c := range v.Claims {
			gone := c.Name == claim || claim == ClaimRetriedFailedSend && c.Name == ClaimGaveUp
			if c.Reached == gone {
				t.Errorf("without %s: claim %s is met %d times", claim, c.Name, c.Count)
			}
		}
		if v.Status != Inconclusive || !strings.Contains(v.Reason, "claim "+claim+" was not reached") {
			t.Errorf("without %s: %s (%s)", claim, v.Status, v.Reason)
		}
	}
}

// A claim (a "sometimes" assertion) does not count events that only resemble the situation
// it asks for.
func TestSimilarSituationsDoNotReachClaims(t *testing.T) {
	for _, test := range []struct {
		name  string
		claim string
		edits []string
	}{
		{"unknown turned refused, retry open", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 unknown 70", "+ 6300 p1 attempt 70", "+ 6400 p1 fail 70 try=1",
			"+ 6401 o1 consume p1-70 @70"}},
		{"the copy may be the retry's", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 unknown 70", "+ 6300 p1 attempt 70", "+ 6401 o1 consume p1-70 @70"}},
		{"the try was refused", ClaimUnknownLaterSeen, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 fail 70", "+ 6401 o1 consume p1-70 @70"}},
		{"the consume was rebuilt from the state file", ClaimConsumerResumed, []string{
			"+ 8600 h fault kill consumer-shared-1 effective 9", "+ 8700 h fault kill consumer-shared-1 ended 9",
			"+ 8701 s1 consume p1-8 @13 attempts=0 size=0 sum=", "+ 8702 s1 replayed"}},
		{"given up before the last try", ClaimGaveUp, []string{
			"+ 6100 p1 attempt 70", "+ 6200 p1 fail 70", "+ 6201 p1 gave-up 70"}},
	} {
		for _, c := range verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t)).Claims {
			if c.Name == test.claim && c.Count != 1 {
				t.Errorf("%s: claim %s was met %d times, want once as in the clean run", test.name, c.Name, c.Count)
			}
		}
	}
}
