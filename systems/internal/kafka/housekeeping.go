package kafka

import (
	"pestle/checker"
	"pestle/systems"
)

// Housekeeping implements systems.Housekeeper.
func (*System) Housekeeping(topic string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimSegmentRolled, Files: topic + "-[0-9]*/*.log", First: "00000000000000000000.log"},
		{Claim: checker.ClaimSnapshotTaken, Files: "__cluster_metadata-0/*.checkpoint", First: "00000000000000000000-*"},
	}
}
