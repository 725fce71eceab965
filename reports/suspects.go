package reports

import "pestle/reports/internal/suspects"

// SuspectWatch tells which faults may have caused a violation. Give its method Observe the merged
// history, and then call Of. The zero value is ready to use.
type SuspectWatch = suspects.Watch

// Suspect is an episode, or a fault outside the episodes, that may have caused a violation.
type Suspect = suspects.Suspect
