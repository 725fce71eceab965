package systems

// Housekeeper is a System whose data directory shows when a node has rewritten a log, taken a
// snapshot or rolled a segment. A run counts these as coverage.
type Housekeeper interface {
	// Housekeeping lists the files that show such work for the workload's topic.
	Housekeeping(topic string) []Housekeeping
}

// Housekeeping describes files of which each new one shows an activity. If Files has no wildcard,
// so does each replacement of that file.
type Housekeeping struct {
	Claim string // the activity, from checker.HousekeepingClaims
	Files string // pattern for path.Match, relative to the data directory
	First string // pattern for the base name of a log's first file, which does not count; may be ""
}
