package reports

// StepCode identifies a kind of step in a failure timeline.
type StepCode string

// The kinds of steps. Programs read them from JSON files, so a value never changes.
//
//	sent, acked, send-refused,     a producer sends the message, and learns the outcome or does not
//	send-unknown
//	delivered, finished, requeued  a consumer receives, finishes or requeues it
//	note                           another history line about the message
//	fault-effective, fault-ended   a fault begins or ends
//	process-exited, -crashed,      a process exits unexpectedly, crashes or does not become ready
//	-not-ready
//	application-logged             a log line of an application that names the message
//	effect                         an effect of the message was found or has disappeared
//	broker-logged                  the first of a group of crashes or serious entries in a broker's log
//	violation                      the violation is detected; always the last step
//
// A log line that may explain a vanished topic or channel is placed at the end of the run, when
// the log was read. These steps occur only in simulation:
//
//	leader-elected  a broker begins to lead a data group
//	stored          a broker has synced the message
//	stored-twice    a broker writes it to a second place
//	not-replicated  a broker sends it to a peer, and it does not arrive
//	lost-in-memory  a broker goes down before it has written it
//	lost-unsynced   a broker goes down before it has synced it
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
