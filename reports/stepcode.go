package reports

// StepCode identifies a kind of step in a failure timeline. Most names say what happened. The others are:
//
//   - note: another history line about the message.
//   - broker-logged: a crash or a serious entry in a broker's log, once for each group of entries.
//   - application-logged, effect: a log line of the application that names the message, and an effect
//     of the message that was found or has disappeared.
//   - violation: the violation is detected. This is always the last step.
//
// Only a simulated run has these:
//
//   - leader-elected: a broker begins to lead a data group.
//   - stored, stored-twice: a broker has synced the message, or writes it to a second place.
//   - not-replicated: a broker sends the message to a peer, and it does not arrive.
//   - lost-in-memory, lost-unsynced: a broker goes down before it has written or synced the message.
//   - lost-channel: a restarted broker lacks the violation's channel, which it had before.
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
	StepLostChannel   StepCode = "lost-channel"
	StepLogged        StepCode = "broker-logged"
	StepAppLogged     StepCode = "application-logged"
	StepEffect        StepCode = "effect"
	StepViolation     StepCode = "violation"
)

// look returns the CSS class for a step of this kind.
func (c StepCode) look() string {
	switch c {
	case StepSent:
		return "attempt"
	case StepAcked:
		return "ack"
	case StepDelivered:
		return "consume"
	case StepStored, StepEffect:
		return "stored"
	case StepSendRefused, StepSendUnknown, StepStoredTwice, StepNotReplicated, StepLostInMemory, StepLostUnsynced, StepLostChannel:
		return "bad"
	case StepExited, StepCrashed, StepNotReady, StepFaultBegan:
		return "fault"
	case StepFaultEnded:
		return "healed"
	case StepLeaderElected:
		return "leader"
	case StepViolation:
		return "proof"
	}
	return "note"
}

// TimelineEvent is the JSON form of a Step.
type TimelineEvent struct {
	T         int64    `json:"t"`            // time in ns since the run's first event
	Code      StepCode `json:"code"`         // stable code of the step
	Processes []string `json:"processes"`    // processes in which the step happened
	To        string   `json:"to,omitempty"` // receiving process, if any
	Text      string   `json:"text"`         // human-readable description; its wording may change
}

// Timeline returns the steps of the failure timeline in their JSON form.
func (s Story) Timeline() (events []TimelineEvent) {
	for _, step := range s.Steps {
		events = append(events, TimelineEvent{
			T: step.T, Code: step.Code, Processes: append([]string{}, step.At...), To: step.To, Text: step.Text,
		})
	}
	return events
}
