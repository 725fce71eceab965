package appnote

// Handled says that an instance read or wrote an input.
type Handled struct {
	isNote
	Instance, Input string
}

// Untraced says that an instance cannot be traced.
type Untraced struct {
	isNote
	Instance, Why string
}

// Step describes a write with which the service handles an input.
type Step struct {
	isNote
	Number     int    // from 1
	Service    string // the named process that makes the write; "" for application.command
	Key        string // identifies the step across restarts and runs
	Name       string // a noun phrase, such as "the write to PostgreSQL"
	Sample     string // an excerpt of the data
	Medium     Medium
	Child      bool // a child process makes the write
	ByPosition bool // the data is hidden, so the step is known by its destination, size and order
	Continues  bool // the thread that has made the previous step of its service makes it
	SameCall   bool // it follows that step on one connection, with no read between them
}

// Learned says that all steps have been listed.
type Learned struct {
	isNote
	Steps int
}

// Held says that a thread of an instance is held before a step.
type Held struct {
	isNote
	Instance          string
	Input             string // "" if unknown
	StepKey, StepName string
}

// Overtaken says that other threads of an instance have written while one was held.
type Overtaken struct {
	isNote
	Instance string
}

// Blocked says that an instance has worked on no input since one of its threads was held, and that the
// broker has taken that thread's input back: the instance has received it again, or has lost its connections.
type Blocked struct {
	isNote
	Instance string
	CutOff   bool // the brokers have closed all connections of the instance, which has written nothing
}

// ChildKilled says that the process of the held thread was killed.
type ChildKilled struct{ isNote }
