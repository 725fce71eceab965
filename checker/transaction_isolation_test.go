package checker

import (
	"slices"
	"strings"
	"testing"
)

// twoTransactions is a passing history of two overlapping transactions. The second reads the
// first's message after its commit was requested, and before it was acked.
const twoTransactions script = `
	0   h  phase boot
	100 p1 attempt 1
	101 p2 attempt 1
	105 h  fault pause broker-3 effective 1
	106 h  fault pause broker-3 ended 1
	120 p1 txn-commit p1-1 @0/0 try=1 target=broker-1
	130 p2 txn-read p1-1 @0/0 try=1 target=broker-1
	140 p2 txn-commit p2-1 @1/0 try=1 target=broker-2
	150 p1 ack 1 pos=0/0
	151 p2 ack 1 pos=1/0
	160 s1 consume p1-1 @0/0
	161 s1 consume p2-1 @1/0`

func TestTransactionAnomalies(t *testing.T) {
	const commit, ack, consume = "- 140 p2 txn-commit p2-1 @1/0 try=1 target=broker-2", "- 151 p2 ack 1 pos=1/0", "- 161 s1 consume p2-1 @1/0"
	var (
		dirty    = []string{"+ 110 p1 txn-read p2-1 @1/0 try=1 target=broker-2"}
		consumed = []string{consume, "+ 135 s1 consume p2-1 @1/0 target=broker-2"}
		aborted  = []string{commit, ack, consume, "+ 151 p2 fail 1 what=aborted"}
		resent   = []string{"+ 170 p2 attempt 1", "+ 171 p2 txn-commit p2-1 @1/2 try=2", "+ 172 p2 ack 1 pos=1/2", "+ 173 s1 consume p2-1 @1/2"}
	)
	for _, test := range []struct {
		name, code, anomaly string
		saved               string // name in testdata, if the history is saved
		edits               []string
	}{
		{"a read before the ack", "", "", "", nil},
		{"a commit that was recorded late", "", "", "", append(slices.Clone(consumed), commit, "+ 140 p2 txn-commit p2-1 @1/0 try=1 defer=8")},
		{"a read of the copy from an earlier try", "", "", "", append(slices.Clone(resent), ack, "+ 151 p2 unknown 1")},
		{"an aborted message that nobody reads", "", "", "", aborted},
		{"a cycle", causeCircularFlow, "(G1c)", TransactionIsolation, dirty},
		{"a cycle with an unknown commit", causeCircularFlow, "(G1c)", "", append(slices.Clone(dirty), ack, "+ 151 p2 unknown 1")},
		{"half of a cycle", causeReadBeforeCommit, "dirty read", "", append(slices.Clone(dirty), "- 130 p2 txn-read p1-1 @0/0 try=1 target=broker-1")},
		{"a consumer's early read", causeReadBeforeCommit, "dirty read", "", consumed},
		{"a read of one's own write", causeOwnWriteRead, "precommitted read", "", []string{"+ 131 p2 txn-read p2-1 @1/0 try=1 target=broker-2"}},
		{"an aborted read in a transaction", causeRefusedMessageAppeared, "aborted", "", slices.Concat(dirty, aborted)},
		{"an aborted read of a resent message", causeMoreCopiesThanTries, "(G1a)", "",
			[]string{commit, ack, consume, "+ 151 p2 fail 1 what=aborted", resent[0], resent[1], resent[2], "+ 173 s1 consume p2-1 @1/0 target=broker-2", "+ 174 s1 consume p2-1 @1/2"}},
		{"a torn transaction with an unknown outcome", CauseBatchTorn, "torn transaction", "", []string{
			"- 101 p2 attempt 1", "+ 101 p2 attempt 1 batch=1", "+ 101 p2 attempt 2 batch=1", "+ 140 p2 txn-commit p2-2 @0/2 try=1", ack, consume,
			"+ 151 p2 unknown 1", "+ 151 p2 unknown 2", "+ 162 s1 consume p2-2 @0/2", "+ 9000 h phase drain", "+ 9001 p1 sentinel 1",
			"+ 9001 p2 attempt 3", "+ 9002 p2 ack 3", "+ 9003 p2 sentinel 3", "+ 9004 s1 consume p2-3 @0/4", "+ 9100 h drained shared",
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			events, cfg := twoTransactions.edit(t, test.edits...).events(t), logConfig()
			if cfg.AtomicBatches = true; test.saved != "" {
				events = asSaved(t, test.saved, events)
			}
			v := verdictOf(t, cfg, events)
			var found []Violation
			for _, p := range v.Properties {
				found = append(found, p.Violations...)
			}
			if test.code == "" {
				if len(found) > 0 || v.property(t, TransactionIsolation).Status != Pass {
					t.Errorf("want a pass: %s", explain(v))
				}
				return
			}
			if len(found) != 1 || found[0].Code != test.code {
				t.Fatalf("want one %s: %s", test.code, explain(v))
			}
			for _, part := range []string{test.anomaly, "1/0", "broker-2", "pause hit broker-3"} {
				if !strings.Contains(found[0].Detail, part) {
					t.Errorf("%q does not name %q", found[0].Detail, part)
				}
			}
		})
	}
}
