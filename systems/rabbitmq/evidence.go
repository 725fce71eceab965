package rabbitmq

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (*System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`HTTP listener registry`, `deprecated features?`, `by default, this feature`},
		Serious: []string{
			`crasher:`, `CRASH REPORT`, `\*\* (generic server|state machine) .* terminating`, `reached_max_restart_intensity`, `badmatch`, `function_clause`, `case_clause`, `badarg`,
			`inconsistent_database`, `failed to recover`, `missing_key`, `checksum`, `wal_gap`, `segment_writer.*skipping`,
		},
		Expected: []string{
			`closing (AMQP|stream) connection`, `client unexpectedly closed`, `missed heartbeats`, `CONNECTION_FORCED`, `node .* (down|not responding)`, `nodedown`, `noconnection`,
			`net_tick_timeout`, `rebuilding indices from scratch`, `peer discovery`, `could not auto-cluster`, `management API: (failed|could not)`,
		},
	}
}
