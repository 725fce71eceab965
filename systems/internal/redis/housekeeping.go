package redis

import (
	"pestle/checker"
	"pestle/systems"
)

var lowThresholds = []string{"--auto-aof-rewrite-min-size", "32kb", "--auto-aof-rewrite-percentage", "10"}

// Housekeeping implements systems.Housekeeper.
func (System) Housekeeping(string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimLogRewritten, Files: "appendonly.aof"}, // before Redis 7
		{Claim: checker.ClaimLogRewritten, Files: "appendonlydir/*.base.*", First: "*.1.base.*"},
	}
}
