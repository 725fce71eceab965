package services

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/workload"
)

// Plan is all that the test of a service knows of a run's plan. Times are in ns.
type Plan struct {
	Application *Application // nil if the run has no service
	Standard    *Standard    // nil unless the run has standard faults
	Omissions   []Omission   // what the methods that return a Plan have left out

	// The other fields describe the rest of the run.
	Seed         uint64
	Target       Target
	Compose      *Project // nil without a Compose project
	Workload     Workload
	Phases       Phases
	Others       []faults.Process // the brokers, Pestle's clients, and the project's other services
	HasTimetable bool             // the plan lists faults or quiet windows
}

// Target describes the brokers.
type Target struct {
	Kind      string // the name of their system
	Title     string // their name as a peer, such as "Kafka" or "the broker"
	URLPrefix string // the scheme and the login before an address, or ""

	Absent    bool // the run has no broker
	IsPestles bool // the run starts Pestle's own broker
	Existing  bool // they run before and after the run, and may hold real data
	InProject bool // they, if there are any, are services of a Compose project
	Adopted   bool // the service creates the topics
	HasCopier bool // Pestle has a built-in application for them

	Services      []string      // their Compose services
	LacksCommands []faults.Kind // those of kill, stop and pause for which an existing cluster has no commands
	NameKeys      []string      // the kinds of literal names that the system takes, such as "queue"
	Names         []Names       // the literal names of the topics
}

// Project says what the copy of a Compose project may do.
type Project struct {
	ReachesNetwork  bool
	AllowsPowerLoss bool
}

// Workload has the fields of scenarios.Workload that matter to a service.
type Workload struct {
	Topic     string
	RunSuffix string // the end of Topic that keeps the runs on an existing cluster apart, or ""

	Producers []workload.ProducerPlan
	Consumers []workload.ConsumerPlan

	Tries               int
	Timeout, MsgTimeout int64

	Idempotent, ConsumeAfterChaos, HasClientProgram bool
}

// Phases has the fields of scenarios.Phases that matter to a service.
type Phases struct {
	WarmUpAcks, WarmUpWithin, Chaos, Recovery, DrainWithin int64
}

// Omission is a known trigger of failures that a plan leaves out.
type Omission struct {
	Name   string
	Reason string // what is left out, and why
	Switch string // flags or an instruction that put the trigger back
}

const (
	millisecond = form.Millisecond
	second      = form.Second
	minute      = form.Minute
	hour        = form.Hour
	maxDrain    = 24 * hour
)

// Validate checks the service of a plan that was read from a file.
func (p Plan) Validate() error {
	if err := p.validateApplication(); err != nil {
		return err
	}
	key, why := p.composeContradiction()
	if key == "" && p.Target.Absent {
		key, why = p.Application.needsBroker()
	}
	if key != "" {
		return errors.New(key + " " + why)
	}
	return p.validateStandard()
}

// WithoutDir returns the plan without the directory of its commands, which differs between checkouts.
func (p Plan) WithoutDir() Plan {
	if p.Application != nil {
		moved := *p.Application
		moved.Dir = ""
		p.Application = &moved
	}
	return p
}

// Timetable has the service's parts of a plan's readable form.
type Timetable struct {
	Programs    string // lines about the programs and their effects
	Bodies      string // describes the inputs; "" for the workload's usual messages
	Destination string // where the producers send
	Faults      string // lines about the standard faults, or ""
	Chaos       string // the length of the chaos phase
	Drain       string // the length of the drain
}

// Timetable describes the plan.
func (p Plan) Timetable() Timetable {
	var programs, trials strings.Builder
	t := Timetable{Destination: p.destination(), Chaos: form.FormatDuration(p.Phases.Chaos), Drain: form.FormatDuration(p.Phases.DrainWithin)}
	p.Application.describe(&programs)
	if a := p.Application; a != nil && a.Builtin == "" {
		t.Bodies = fmt.Sprintf("each %.60q", a.Input.Template)
	}
	if p.Standard != nil {
		p.writeStandard(&trials)
		t.Chaos = "until the last fault"
		t.Drain = p.describeWait(p.Phases.DrainWithin, p.Standard.Long.Drain)
	}
	t.Programs, t.Faults = programs.String(), trials.String()
	return t
}

// distinct returns a list without duplicates, in its original order.
func distinct(list []string) (out []string) {
	for _, word := range list {
		if !slices.Contains(out, word) {
			out = append(out, word)
		}
	}
	return out
}
