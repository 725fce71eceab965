package appnote

// Trial describes one fault of "faults: standard". It is a part of three notes.
type Trial struct {
	Name     string // stable across runs; at a step, it starts with a history.AtStep… value and a slash
	What     string // a noun phrase, such as "a crash before the write to Redis"
	Class    Class
	Step     int    // the number of the step that the trial is aimed at, or 0
	Instance string // the instance whose thread was held, or ""
	Input    string // the input that this thread was handling, or ""
}

// TrialBegan says that a trial begins.
type TrialBegan struct {
	isNote
	Trial
	Following int // the number of trials that are expected after it, or 0 if that is unknown
}

// Struck says that a trial's fault has taken effect. A second note for the same trial corrects
// its description.
type Struck struct {
	isNote
	Trial
}

// Missed says that a trial's step was not reached, or that its target was not running.
type Missed struct {
	isNote
	Trial
}

// Closed says that the latest trial, or else the warm-up, is over. Each of its accepted inputs has had an
// effect, or has been noted as a DeadLetter, as Overdue or as Undecided.
type Closed struct{ isNote }

// Undecided says that an accepted input has no effect yet, and that its trial has not waited in full.
// An effect that follows a later fault proves nothing.
type Undecided struct {
	isNote
	Input string
}

// Outlook says how the run stands while no fault is active.
type Outlook struct {
	isNote
	Failed bool // a property is violated

	Backlog      int // the messages that the brokers hold for the service
	BacklogKnown bool
	Vacant       bool // the backlog is unknown, but a search of the brokers' data finds no finished input in a queue
}

// OverBudget says that some trials are left out, because they do not fit into the budget.
type OverBudget struct {
	isNote
	Trials int
	Class  Class // "" if the note counts the trials of all classes
}

// Checked says that a check of the recovery from a fault begins.
type Checked struct {
	isNote
	Instance string // the instance that is checked while the others are stopped; "" is the whole service
}

// Recovered says that a new input has had its effect, which ends the check.
type Recovered struct {
	isNote
	Instance string // as in Checked
}

// EnoughCPU is the time in ns without starvation after which a stall is the application's own.
const EnoughCPU = int64(60_000_000_000)

// Stalled says that the harness has stopped waiting for an effect, and restarts the instances.
type Stalled struct {
	isNote
	Instance string // as in Checked
}

// Drained says that the harness has waited for all inputs so far, as long as at the end of a run.
type Drained struct{ isNote }

// Dependent says that an instance does not work alone even after a restart. It may need the others,
// so its check shows nothing.
type Dependent struct {
	isNote
	Instance string
}
