package faults

import "slices"

// Stall is a known bug that only delays a system after a fault. An episode keeps that fault, and the run
// extends the deadlines that the bug would miss.
type Stall struct {
	Bug   string `json:"bug"`   // The name of the bug.
	After []Kind `json:"after"` // The kinds of fault that trigger it.
	On    Role   `json:"on"`    // The role of that fault's target.
	// Lasts is the time in ns for which the stall may outlast that fault, and each later fault on a broker in
	// the same episode.
	Lasts int64 `json:"lasts"`
	// Delays names the properties whose deadlines are extended: producer-progress, consumer-progress or comes-back.
	Delays []string `json:"delays"`
}

// The values of Stall.Delays.
const (
	DelaysAcks       = "producer-progress"
	DelaysDeliveries = "consumer-progress"
	DelaysStarts     = "comes-back"
)

// IsTriggeredBy reports whether a fault of an episode is the stall's trigger.
func (s Stall) IsTriggeredBy(f Fault) bool {
	role, _ := TargetRole(f.Target)
	return f.Episode != 0 && slices.Contains(s.After, f.Kind) && role == s.On
}
