package faults

import (
	"fmt"
	"slices"
	"strings"
)

// An operation is a fault of the class OfOperation: a procedure that an operator carries
// out in several steps, such as a rolling upgrade. It has no fixed duration. Operations run
// one at a time, in the order in which they became due, while other faults continue.

// Optional steps before (Fault.First) and after (Fault.Then) an operator procedure, such as
// an upgrade.
const (
	FirstDrain   = "drain"    // move leadership away from each broker before stopping or removing it
	ThenRollback = "rollback" // restart the upgraded brokers with their previous program
	ThenFinalize = "finalize" // raise the cluster's feature level, which rules out a rollback
	ThenReplace  = "replace"  // put a new broker in the place of each removed one
)

// MaxProgram is the maximum length, in bytes, of the path in Fault.Program.
const MaxProgram = 4096

// IsOperation reports whether k is an operator procedure of several steps, such as an
// upgrade, rather than a failure.
func IsOperation(k Kind) bool {
	return k == Upgrade || k == RollingRestart || k == Add || k == Remove || IsAdmin(k)
}

// Choices returns the values that this kind of fault accepts for a parameter. It returns
// nil for a parameter that is not a choice of words.
func (s Spec) Choices(param string) []string {
	switch _, takes := s.Param(param); {
	case !takes:
	case param == "first":
		return []string{FirstDrain}
	case param == "then" && s.Kind == Upgrade:
		return []string{ThenRollback, ThenFinalize}
	case param == "then" && s.Kind == RollingRestart:
		return []string{ThenFinalize}
	case param == "then" && s.Kind == Remove:
		return []string{ThenReplace}
	case param == "then" && s.Kind == SetReplicas:
		return []string{ThenRollback}
	case param == "action" && s.Kind == Topics:
		return []string{ActionCreate, ActionDelete, ActionRecreate}
	case param == "action" && s.Kind == FileDamage:
		return []string{ActionFlip, ActionZero, ActionTruncate, ActionDelete}
	case param == "action" && s.Kind == FsyncError:
		return []string{ActionFilesOnly}
	case param == "files" && s.Kind != FileDamage:
		return []string{MessageFiles}
	case param == "model":
		return []string{ModelPOSIX, ModelUntorn, ModelTotal}
	case param == "names":
		return []string{NamesReused, NamesColliding}
	case param == "topic":
		return []string{TopicWorkload, TopicInternal}
	}
	return nil
}

// Spares returns the number of new brokers that f may start.
func (f Fault) Spares() int {
	switch {
	case f.Kind == Replace:
		return 1
	case f.Kind == Add, f.Kind == Remove && f.Then == ThenReplace:
		return int(max(1, f.Count))
	}
	return 0
}

// Resizes reports whether any of the faults adds or removes a broker.
func Resizes(list []Fault) bool {
	return slices.ContainsFunc(list, func(f Fault) bool { return f.Kind == Add || f.Kind == Remove })
}

// Options returns the name and value of each parameter that is a word or a path.
// The value is "" if f does not set the parameter.
func (f Fault) Options() [][2]string {
	return [][2]string{
		{"program", f.Program}, {"version", f.Version}, {"action", f.Action}, {"value", f.Argument},
		{"names", f.Names}, {"topic", f.Topic}, {"first", f.First}, {"then", f.Then},
		{"files", f.Files}, {"model", f.Model},
	}
}

// OptionProblem validates the parameters of an operation or command that are not numbers.
// It returns the name of an invalid one and the reason as a clause, or two empty
// strings.
func (s Spec) OptionProblem(f Fault) (param, why string) {
	for _, option := range f.Options() {
		name, value := option[0], option[1]
		switch p, takes := s.Param(name); {
		case value == "" && takes && !p.Optional:
			return name, "is missing; set it to " + p.Is
		case value == "":
		case !takes:
			return name, fmt.Sprintf("does not apply to the fault %s", s.Kind)
		case s.Choices(name) != nil && !slices.Contains(s.Choices(name), value):
			return name, fmt.Sprintf("is %q; allowed for the fault %s: %s", value, s.Kind, strings.Join(s.Choices(name), ", "))
		case name == "program" && (value[0] != '/' || len(value) > MaxProgram):
			return name, fmt.Sprintf("is %.200q; it must be an absolute path of at most %d bytes", value, MaxProgram)
		case name != "program" && len(value) > MaxWord:
			return name, fmt.Sprintf("has %d bytes; at most %d are allowed", len(value), MaxWord)
		case name == "files" && s.Kind == FileDamage && value == MessageFiles:
			return name, fmt.Sprintf("is %s, but the fault %s needs a pattern for the end of a path, such as msgs/*.blk", value, s.Kind)
		case name == "files" && !validFiles(value):
			return name, fmt.Sprintf("is %q; it must be a pattern for the end of a path in the data directory, such as msgs/*.blk, or several separated by |", value)
		}
	}
	if s.Kind == Upgrade && f.Then == ThenFinalize && f.Count > 0 {
		return "then", "is finalize, which needs the new binary on every broker; remove the count key"
	}
	return s.commandProblem(f)
}

// drainFirst describes the fault parameter "first", with which a scenario asks to move
// leadership off each broker before it is stopped or removed.
func drainFirst() Param {
	return Param{Name: "first", Unit: NoNumber, Is: "the preparatory step: with first: drain, leadership is moved away from each broker before it is stopped or removed", Optional: true}
}

// maxPerOperation is the largest Fault.Count, a number of brokers, that an operator
// procedure accepts.
const maxPerOperation = 5
