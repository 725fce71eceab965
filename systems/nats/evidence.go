package nats

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`Healthcheck failed`}, // the harness causes these by polling /healthz
		Serious: []string{
			`detected orphaned`, `is ahead of stream`, `wrong index`, `error recreating`, `error recovering`, `proposing to delete`, `metafile`, `resetting stream cluster state`,
			`sequence mismatch`, `critical write error`, `out of (space|resources)`, `will be disabled`, `error applying`, `unrecoverable`, `lost \d+ messages`, `malformed`,
		},
		Expected: []string{
			`connect to route`, `waiting for routing`, `established contact with a meta leader`, `has no quorum`, `stalled`, `slow consumer`, `stale (client )?connection`,
			`falling behind`, `not current`, `readloop processing time`, `took too long`, `no metadata leader`, `stream state (outdated|too short)`,
		},
		Variable: []string{`RAFT \[\w+`, `-R\d[FM]-\w+`, `\b(\d[\d.]*(ms|µs|ns|h|m|s))+\b`},
	}
}
