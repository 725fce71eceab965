// Package appnote has one type for each note that the harness writes about a service under test.
// In a history line, the notes borrow the fields of other events. history/application_notes.go
// alone knows which, and this package never encodes anything.
//
//	line := history.AppNote(appnote.Started{Instance: "application-1", Life: 2})
//
//	switch n := line.AppNote().(type) {
//	case appnote.Started:
//		restarted = n.Life > 1
//	}
//
// An input is named by its id, such as producer-1-42. Durations are in ns.
package appnote

// Note is one of the types of this package that embed isNote.
type Note interface{ note() }

type isNote struct{}

func (isNote) note() {}

// Declared says that a service is under test, and what it promises.
type Declared struct {
	isNote
	Guarantee   string // a history.Effects… value
	OrderedKeys int    // the number of keys if the service keeps order by key, or 0
	OutputTopic string // the topic that holds its effects, or ""
}

// Promised lists all that the service promises for one class of faults.
type Promised struct {
	isNote
	Class    Class
	Promises string // separated by spaces
}

// Store says that a process is a store of the service, and no instance.
type Store struct {
	isNote
	Process string
}

// Started says that an instance was started.
type Started struct {
	isNote
	Instance string
	Life     int // counts the instance's starts, from 1
}

// Exited says that an instance exited without a fault that ended it.
type Exited struct {
	isNote
	Instance string
	How      string // the exit status and the end of the log
}

// SenderHung says that a producer had to restart application.send.command.
type SenderHung struct {
	isNote
	Producer string
}

// Unanswered says that the stand-in for outside hosts could not answer the calls of a service.
type Unanswered struct {
	isNote
	Why string // a sentence that names the service, the host and a remedy
}

// SentMalformed says that a producer has sent an input without an id. The producer writes this note.
type SentMalformed struct {
	isNote
	Body    string // the name of a workload.Malformed
	Outcome string // ack, fail or unknown
}

// Starved says that an instance waited for a CPU, and had none, just before the note.
type Starved struct {
	isNote
	Instance string
	For      int64
}

// Logged quotes a line of an instance's log that names an input.
type Logged struct {
	isNote
	Instance, Input, Line string
}

// LogTail quotes the end of a process's log, when the process has stalled or the run ends.
type LogTail struct {
	isNote
	Process string
	Lines   string // separated by newlines
}

// Caveat says that the run cannot show something, or shows it differently from production.
type Caveat struct {
	isNote
	Kind CaveatKind
	Text string // a sentence that says what was seen, and what to do
}

// CaveatKind identifies a Caveat.
type CaveatKind string

// The kinds of caveats.
const (
	RepeatsHidden   CaveatKind = "repeats-hidden"   // the listing of the effects cannot show a repeat
	SignalSwallowed CaveatKind = "signal-swallowed" // a wrapper does not pass SIGTERM on to the service

	PendingIncomplete CaveatKind = "pending-incomplete" // application.pending has failed, or has left out an unfinished input
)
