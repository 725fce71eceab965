package nsq

import (
	"pestle/checker"
	"pestle/systems"
)

var lowThresholds = []string{"--mem-queue-size=0", "--max-bytes-per-file=262144"}

// Housekeeping implements systems.Housekeeper.
func (System) Housekeeping(topic string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimSegmentRolled, Files: topic + "*.diskqueue.[0-9]*.dat", First: "*.000000.dat"},
	}
}
