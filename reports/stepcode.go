package reports

// StepCode is the stable code of a kind of Step.
type StepCode string

// The kinds of steps. Programs read them from JSON files, so a value never changes.
const (
	StepSent          StepCode = "sent"
	StepAcked         StepCode = "acked"
	StepSendRefused   StepCode = "send-refused"
	StepSendUnknown   StepCode = "send-unknown"
	StepDelivered     StepCode = "delivered"
	StepFinished      StepCode = "finished"
	StepRequeued      StepCode = "requeued"
	StepNote          StepCode = "note"
	StepExited        StepCode = "process-exited"
	StepCrashed       StepCode = "process-crashed"
	StepNotReady      StepCode = "process-not-ready"
	StepFaultBegan    StepCode = "fault-effective"
	StepFaultEnded    StepCode = "fault-ended"
	StepLeaderElected StepCode = "leader-elected"
	StepStored        StepCode = "stored"
	StepStoredTwice   StepCode = "stored-twice"
	StepNotReplicated StepCode = "not-replicated"
	StepLostInMemory  StepCode = "lost-in-memory"
	StepLostUnsynced  StepCode = "lost-unsynced"
	StepLogged        StepCode = "broker-logged"
	StepViolation     StepCode = "violation"
)

// look is how a page draws a step of this kind.
func (c StepCode) look() string {
	switch c {
	case StepSent:
		return "attempt"
	case StepAcked:
		return "ack"
	case StepDelivered:
		return "consume"
	case StepStored:
		return "stored"
	case StepSendRefused, StepSendUnknown, StepStoredTwice, StepNotReplicated, StepLostInMemory, StepLostUnsynced:
		return "bad"
	case StepExited, StepCrashed, StepNotReady, StepFaultBegan:
		return "fault"
	case StepFaultEnded:
		return "healed"
	case StepViolation:
		return "proof"
	}
	return "note"
}

// TimelineEvent is a Step as JSON files have it.
type TimelineEvent struct {
	T         int64    `json:"t"` // ns since the run's first line
	Code      StepCode `json:"code"`
	Processes []string `json:"processes"`    // where it happened
	To        string   `json:"to,omitempty"` // the process that something went to
	Text      string   `json:"text"`         // for people; its wording may change
}

// Timeline returns the story's steps for a JSON file.
func (s Story) Timeline() (events []TimelineEvent) {
	for _, step := range s.Steps {
		events = append(events, TimelineEvent{
			T: step.T, Code: step.Code, Processes: append([]string{}, step.At...), To: step.To, Text: step.Text,
		})
	}
	return events
}
