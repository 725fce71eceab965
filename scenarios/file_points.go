//det:ring0

package scenarios

import (
	"errors"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/internal/filepoint"
	"pestle/internal/worlds"
)

// This file handles the faults whose after.point is a file operation.

func (f faultLine) atFilePoint() bool { return f.after != nil && filepoint.IsTrigger(f.after.point) }

// sample returns a fault with those keys of the line that the rules of file points concern.
func (f faultLine) sample() faults.Fault {
	one := faults.Fault{Kind: faults.Kind(f.kind), Target: f.target, Aim: f.aim.Hi, Files: f.admin.files}
	for _, p := range f.params {
		one.Set(p.name, p.span.Hi)
		if p.name == "rate" { // only the highest is allowed
			one.Rate = p.span.Lo
		}
	}
	if f.after != nil {
		one.Anchor.After = &faults.Event{Point: f.after.point, Process: f.after.process, Delay: f.after.delay.Hi}
	}
	return one
}

func (s Scenario) checkFilePoint(f faultLine) error {
	if key, why := f.sample().FilePointProblem(); key != "" {
		return s.contradiction(f.path+"."+key, "%s", why)
	}
	spec, _ := faults.Find(faults.Kind(f.kind))
	cause, _ := s.causeLine(f)
	dependsOnCaller := s.hitsCaller(f) || f.relative != "" && s.hitsCaller(cause)
	restartsInGroup := func(other faultLine) bool { return other.group == f.group && s.startsBroker(other) }
	switch {
	case dependsOnCaller && (f.peer != "" || spec.Loses()):
		return s.contradiction(f.path+".target", "depends on which broker makes a file operation, but a fault that has a peer or destroys data must know its broker in advance; remove after.process")
	case f.sample().FailsCall() && several(f.target):
		return s.contradiction(f.path+".target", "is %s, but one call of one broker fails; name a target such as broker", f.target)
	case f.atFilePoint() && f.group != "" && !slices.ContainsFunc(s.faults, restartsInGroup):
		return s.contradiction(f.path+".group", "is %s, but a fault of a group sees only the file operations of brokers that start during the group, and none does; add a kill of a broker, or remove group", f.group)
	}
	return nil
}

// startsBroker reports whether a line may start a broker, without waiting for a file operation.
func (s Scenario) startsBroker(f faultLine) bool {
	spec, _ := faults.Find(faults.Kind(f.kind))
	cause, _ := s.causeLine(f)
	starts := spec.Ends || faults.IsOperation(spec.Kind) && !faults.IsAdmin(spec.Kind)
	return starts && !f.atFilePoint() && !cause.atFilePoint() && slices.ContainsFunc(s.candidates(f.target), isBrokerTarget)
}

// hitsCaller reports whether a line's target is whichever broker makes its file operation.
func (s Scenario) hitsCaller(f faultLine) bool {
	return f.atFilePoint() && f.target == anyBroker && f.after.process != "" && clustered(s.Target)
}

// callerSelectors names all brokers by their part in a file operation.
func callerSelectors(t Target) []string {
	words := []string{faults.Caller}
	for n := 1; n < t.Size(); n++ {
		words = append(words, faults.Bystander(n))
	}
	return words
}

// filePointsRunIn returns an error if the target's file operations cannot be seen in a world.
func filePointsRunIn(world string, t Target) error {
	switch {
	case t.Existing() || t.InProject():
		return errors.New("a fault at a file operation needs brokers that Pestle starts as processes")
	case !worlds.Has(world, worlds.FilePoints):
		return fmt.Errorf("--world %s cannot start a fault at a file operation; use --world process", world)
	}
	return nil
}

// leavesOutFilePoint reports whether a line is optional, and waits for a file operation that a world cannot see.
func (s Scenario) leavesOutFilePoint(world string, f faultLine) bool {
	return f.atFilePoint() && s.isOptional(f) && filePointsRunIn(world, s.Target) != nil
}

// linesIn returns the fault lines that a world must support.
func (s Scenario) linesIn(world string) []faultLine {
	return slices.DeleteFunc(slices.Clone(s.faults), func(f faultLine) bool { return s.leavesOutIn(world, f) })
}

// filePointOmissions returns an entry for Plan.Omitted if the scenario's world leaves out such lines.
func (s Scenario) filePointOmissions() []string {
	for _, f := range s.faults {
		if f.chance > 0 && s.leavesOutFilePoint(s.selectedWorld(), f) {
			return []string{"faults at file operations"}
		}
	}
	return nil
}
