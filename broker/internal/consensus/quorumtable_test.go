package consensus

import (
	"testing"

	"pestle/broker/step"
)

// Every transition matches the documented table, and every state can be reached from every
// other state.
func TestQuorumTable(t *testing.T) {
	want := map[step.QuorumState][quorumSignCount]step.QuorumState{ // Columns: lag, caught up, no leader, leader, waited.
		step.Healthy:  {step.Degraded, step.Healthy, step.Electing, step.Healthy, step.ReadOnly},
		step.Degraded: {step.Degraded, step.Healthy, step.Electing, step.Degraded, step.ReadOnly},
		step.Electing: {step.Electing, step.Electing, step.Electing, step.Healthy, step.ReadOnly},
		step.ReadOnly: {step.ReadOnly, step.ReadOnly, step.ReadOnly, step.Healthy, step.ReadOnly},
	}
	reach := func(from step.QuorumState) map[step.QuorumState]bool {
		seen, next := map[step.QuorumState]bool{from: true}, []step.QuorumState{from}
		for len(next) > 0 {
			q := next[0]
			next = next[1:]
			for sign := range quorumSignCount {
				if to := quorumAfter(q, sign); !seen[to] {
					seen[to], next = true, append(next, to)
				}
			}
		}
		return seen
	}
	for shared, row := range want {
		for sign := range quorumSignCount {
			if got := quorumAfter(shared, sign); got != row[sign] {
				t.Errorf("%s at sign %d: %s, want %s", shared, sign, got, row[sign])
			}
		}
		if n := len(reach(shared)); n != len(want) {
			t.Errorf("from %s only %d of %d states can be reached", shared, n, len(want))
		}
	}
}
