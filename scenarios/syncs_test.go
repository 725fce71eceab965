package scenarios

import "testing"

func TestWhereSyncAndSyncfsAreSeen(t *testing.T) {
	const (
		described = "target: {file: ../docs/examples/beanstalkd/system.yaml}\n"
		redis     = "target: {kind: redis}\n"
		strict    = "faults: [{kind: power-loss, target: broker, model: total, for: 1s}]"
		plain     = "faults: [{kind: power-loss, target: broker, for: 1s}]"
	)
	for lines, want := range map[string]struct{ traces, misses bool }{
		described + strict: {traces: true},
		described + plain:  {},
		redis + strict:     {misses: true},
		redis + plain:      {},
		strict:             {},
	} {
		plan := expand(t, mustParse(t, lines).In(WorldProcess), 1)
		if plan.TracesSyncs() != want.traces || plan.MayMissSyncs(WorldProcess) != want.misses {
			t.Errorf("%s\ntraces: %t, may miss them: %t", lines, plan.TracesSyncs(), plan.MayMissSyncs(WorldProcess))
		}
	}
}
