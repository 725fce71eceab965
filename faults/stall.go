package faults

// Stall is a known bug that only delays a system after a fault. An episode keeps that fault, and the run
// extends the deadlines that the bug would miss.
type Stall struct {
	Bug   string `json:"bug"`   // The name of the bug.
	After Kind   `json:"after"` // The kind of fault that triggers it.
	On    Role   `json:"on"`    // The role of that fault's target.
	// Lasts is the time in ns for which the stall may outlast that fault, and each later fault on a broker in
	// the same episode.
	Lasts int64 `json:"lasts"`
	// Delays names the properties whose deadlines are extended: producer-progress, consumer-progress or comes-back.
	Delays []string `json:"delays"`
}

// IsTriggeredBy reports whether a fault of an episode is the stall's trigger.
func (s Stall) IsTriggeredBy(f Fault) bool {
	role, _ := TargetRole(f.Target)
	return f.Episode != 0 && f.Kind == s.After && role == s.On
}
