package artemis

import (
	"regexp"

	"pestle/checker"
	"pestle/systems"
)

var journalThresholds = regexp.MustCompile(`<journal-file-size>[^<]*</journal-file-size>`)

// lowerThresholds edits a broker's configuration. A file must still hold the journal's buffer of 490 KiB.
func lowerThresholds(config string) error {
	const low = "<journal-file-size>1M</journal-file-size><journal-compact-min-files>2</journal-compact-min-files>"
	return replaceInFile(config, journalThresholds, low)
}

// Housekeeping implements systems.Housekeeper.
func (System) Housekeeping(string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimSegmentRolled, Files: "journal/*.amq", First: "*-[12].amq"},
	}
}
