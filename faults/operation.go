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
	ThenFinalize = "finalize" // raise the cluster's feature level (data format version), which rules out a rollback
	ThenReplace  = "replace"  // put a new broker in the place of each removed one
)

// MaxProgram is the maximum length, in bytes, of the path in Fault.Program.
const MaxProgram = 4096

// IsOperation reports whether k is an operator procedure of several steps, such as an
// upgrade, rather than a failure.
func IsOperation(k Kind) bool {
	return k == Upgrade || k == RollingRestart || k == Add || k == Remove
}

// Choices returns the values that this kind of fault accepts for a parameter. It covers the
// parameters named "first" and "then", which add steps before and after an operator
// procedure.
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

// OptionProblem validates the parameters "program", "first" and "then" for this kind of
// fault. It returns the name of an invalid one and the reason as a clause, or two empty
// strings.
func (s Spec) OptionProblem(f Fault) (param, why string) {
	for _, option := range [][2]string{{"program", f.Program}, {"first", f.First}, {"then", f.Then}} {
		name, value := option[0], option[1]
		switch _, takes := s.Param(name); {
		case value == "":
		case !takes:
			return name, fmt.Sprintf("does not apply to the fault %s", s.Kind)
		case name != "program" && !slices.Contains(s.Choices(name), value):
			return name, fmt.Sprintf("is %q; allowed for the fault %s: %s", value, s.Kind, strings.Join(s.Choices(name), ", "))
		case name == "program" && (value[0] != '/' || len(value) > MaxProgram):
			return name, fmt.Sprintf("is %.200q; it must be an absolute path of at most %d bytes", value, MaxProgram)
		}
	}
	if s.Kind == Upgrade && f.Then == ThenFinalize && f.Count > 0 {
		return "then", "is finalize, which needs the new binary on every broker; remove the count key"
	}
	return "", ""
}

// drainFirst describes the fault parameter "first", with which a scenario asks to move
// leadership off each broker before it is stopped or removed.
func drainFirst() Param {
	return Param{Name: "first", Unit: NoNumber, Is: "the preparatory step: with first: drain, leadership is moved away from each broker before it is stopped or removed", Optional: true}
}

// maxPerOperation is the largest Fault.Count, a number of brokers, that an operator
// procedure accepts.
const maxPerOperation = 5
