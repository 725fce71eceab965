package appnote

// EffectDeclared says that each input must have an effect with a name. Without such a note, the service has
// one effect, whose name is "" and which Declared describes.
type EffectDeclared struct {
	isNote
	Name        string
	Guarantee   string // a history.Effects… value
	OutputTopic string // the topic that holds it, or ""
}

// Effect says that one more effect was found.
type Effect struct {
	isNote
	Name  string // as in EffectDeclared
	Input string // "" if the effect names no input
	Text  string // the effect, if it names no input

	// These fields describe an effect in a topic, as far as the broker tells them.
	Broker, Position string
	Deliveries       int
}

// EffectsAbsent says how many effects the latest listing lacks that an earlier one had. It is noted when
// that number changes.
type EffectsAbsent struct {
	isNote
	Count int
}

// EffectGone says that an effect of an input was missing from the last listing, or throughout a trial's wait.
type EffectGone struct {
	isNote
	Name       string // as in EffectDeclared
	Input      string
	MissingFor int64 // for how long the listings have lacked the effect
}

// EffectsRead says that the effects have been read.
type EffectsRead struct {
	isNote
	Took int64 // every effect that existed this long before the note has been recorded
}

// EffectsFinal says that the effects were read for the last time.
type EffectsFinal struct {
	isNote
	Backlog        int // the messages that the brokers held for the service and its output
	BacklogUnknown bool
	Malformed      int   // the malformed inputs that they held beside those
	Listed         int   // the part of Backlog that application.pending lists
	SteadyFor      int64 // for how long neither the effects nor the backlog had changed
}

// Backlog says what the brokers held for the service before the malformed inputs, which may stay there.
type Backlog struct {
	isNote
	Messages int
}

// Overdue says that an accepted input has had no effect in a full wait without faults, and none when a
// new input was handled after that wait. An effect that comes later does not make up for it.
type Overdue struct {
	isNote
	Input          string
	Backlog        int // as in EffectsFinal
	BacklogUnknown bool
}

// DeadLetter says that application.dead_letters lists an input without an effect, which is therefore not
// awaited. Only the last listing excuses the input.
type DeadLetter struct {
	isNote
	Input string
	Left  bool // the input is no longer listed, so it is awaited again
}

// EffectsUnknown says that the effects could not be read at the end of the run.
type EffectsUnknown struct {
	isNote
	Why string
}

// SetAside says that the tracer saw an instance give an input up: on an error path, it made a write
// with a word such as "failed" or "dead".
type SetAside struct {
	isNote
	Instance, Input string
	Where           string // the peer or file that got the write, such as "Redis"
	Sample          string // an excerpt of the data
}

// Located says where an input without an effect was found at the end of the run, or when it was overdue.
type Located struct {
	isNote
	Input string
	Where string // a noun phrase, such as `the list "jobs" of Redis`
	As    Keeping
}

// PendingList is Located.Where for an input that application.pending lists.
const PendingList = "the list of application.pending"

// Keeping says how a queue or store keeps an input.
type Keeping string

// The ways to keep an input.
const (
	Queued   Keeping = "queued"   // it waits for a worker, or one has claimed it
	Failed   Keeping = "failed"   // it is in a dead-letter queue or a list of failed jobs
	Recorded Keeping = "recorded" // only a record of it remains, which no queue refers to
	Unread   Keeping = "unread"   // the service seemed to put it among failed work, in a place that Pestle cannot read
)
