package reports

import (
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/reports/subject"
)

// omissions returns the summary's lines about the known triggers that the plan leaves out. A
// dense summary only names them.
func (s *summary) omissions() string {
	const label = "omitted"
	var names, lines []string
	for _, o := range s.run.Omissions {
		names = append(names, o.Name)
		gap := subject.Gap{Name: o.Name, Reason: o.Reason, Switch: o.Switch}
		lines = append(lines, labelled(label, gap.String()))
	}
	if (s.dense || s.has(cutOmissionReasons)) && len(names) > 1 {
		return labelled(label, strings.Join(names, ", ")+"; the report says why, and how to test them")
	}
	return strings.Join(lines, "")
}

// Gaps returns what the run left out although its plan has it, and what an application's faults
// did not reach.
func (r Run) Gaps() (gaps []subject.Gap) {
	sentence := func(clause string) string { return format.UpperFirst(clause) + "." }
	for _, clause := range r.LeftOut {
		name := "left-out"
		if kind, _, ok := strings.Cut(clause, " faults were not injected"); ok {
			name = kind
		}
		gaps = append(gaps, subject.Gap{Name: name, Reason: sentence(clause)})
	}
	a := r.Application
	switch clause := a.gap(); {
	case a == nil:
		return gaps
	case !a.Standard:
		gaps = append(gaps, subject.Gap{Name: subject.StepFaults, Reason: "Only timed faults were used, which rarely hit the gap between two writes.", Switch: "faults: standard"})
	case clause == "":
	case a.Untraced != "":
		gaps = append(gaps, subject.Gap{Name: subject.StepFaults, Replaced: true, Reason: sentence(clause), Switch: "run on Linux where ptrace and seccomp are allowed, and without a debugger"})
	case len(a.Steps) == 0:
		gaps = append(gaps, subject.Gap{Name: subject.StepFaults, Replaced: true, Reason: sentence(clause), Switch: "let the application's command start the program that does the work"})
	default:
		gaps = append(gaps, subject.Gap{Name: "some-steps", Reason: sentence(clause)})
	}
	if a.OverBudget > 0 {
		gaps = append(gaps, subject.Gap{Name: subject.StandardBudget, Reason: a.overBudget(), Switch: "run consecutive seeds, or " + largerBudget})
	}
	if a.Clock != nil && len(a.Clock.Cuts) > 0 {
		gaps = append(gaps, subject.Gap{Name: checker.GapLongWaits, Reason: a.unskipped()})
	}
	if a.missedJoin() {
		gaps = append(gaps, subject.Gap{Name: "standard-joins", Reason: "A further instance could not start beside the others."})
	}
	for _, in := range a.Instances {
		if in.Unchecked {
			gaps = append(gaps, subject.Gap{Name: "instance-recovery", Reason: in.Name + " does not work alone, so its recovery was not checked."})
		}
	}
	return gaps
}
