package nats

import (
	"pestle/checker"
	"pestle/systems"
)

// Housekeeping implements systems.Housekeeper. NATS has no option that makes snapshots more frequent.
func (System) Housekeeping(topic string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimSegmentRolled, Files: "jetstream/*/streams/" + topic + "/msgs/*.blk", First: "1.blk"},
		{Claim: checker.ClaimSnapshotTaken, Files: "jetstream/*/_js_/*/snapshots/snap.*[0-9]"},
	}
}
