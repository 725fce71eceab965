// Package gap has the one type for something that was not tested. The plan, the run, the checker and
// the campaign all report through it. A gap's cause decides its severity, and its severity decides
// what becomes of the run and the gate. Programs read the codes; the sentences are for people.
//
//	g := gap.New(gap.Unavailable, "power-loss", "power-loss faults were not injected: they need root")
//	if g.Level() == gap.Inconclusive {
//		fmt.Println("the run cannot pass:", g.Reason)
//	}
package gap

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Severity says what a gap prevents.
type Severity string

// Values of a Severity.
const (
	Note         Severity = "note"         // it is only named
	BlocksGate   Severity = "blocks-gate"  // the run can pass, but the gate needs the policy's consent
	Inconclusive Severity = "inconclusive" // the run cannot pass
)

// Cause is the stable code for why something was not tested.
type Cause string

// Values of a Cause, by severity.
const (
	Omitted     Cause = "omitted"     // the scenario leaves it out on purpose
	Unsupported Cause = "unsupported" // the plan leaves it out, because its world, target or client cannot provide it
	Missed      Cause = "missed"      // a planned fault that the verdict does not require never took effect
	Partial     Cause = "partial"     // only a part of it was tested
	Hazard      Cause = "hazard"      // the history does not show the hazard

	Replaced  Cause = "replaced"   // a weaker fault ran in its place
	BelowRate Cause = "below-rate" // the producers did not reach the scenario's rate
	Unseen    Cause = "unseen"     // the run could not see what it should have imitated

	Unavailable   Cause = "unavailable"    // the run could not carry out a part of its plan
	NotReached    Cause = "not-reached"    // the broker did not reach the point of a sweep's trial
	NoEffect      Cause = "no-effect"      // a fault that the verdict requires never took effect
	CommandFailed Cause = "command-failed" // the program of a command fault did not work
	NoBacklog     Cause = "no-backlog"     // a planned crash or power loss met no message that it could have lost
	Unproven      Cause = "unproven"       // a promise of an application lacks evidence
)

// Severity returns the severity of the gaps that have this cause.
func (c Cause) Severity() Severity {
	switch c {
	case Replaced, BelowRate, Unseen:
		return BlocksGate
	case Unavailable, NotReached, NoEffect, CommandFailed, NoBacklog, Unproven:
		return Inconclusive
	}
	return Note
}

// TopicsUnseen is the name of the gap of a run that neither saw the owner's topics, nor was told what they are like.
const TopicsUnseen = "topics-unseen"

// Gap is something that was not tested, or that a plan is unlikely to test.
type Gap struct {
	Name     string   `json:"name"`               // stable identifier, which a gate policy can accept
	Cause    Cause    `json:"cause,omitempty"`    // stable code for why it was not tested; missing in the files of earlier releases
	Severity Severity `json:"severity,omitempty"` // note, blocks-gate or inconclusive; missing in the files of earlier releases
	Replaced bool     `json:"replaced,omitempty"` // a weaker fault ran in place of the one that the scenario asks for
	Unproven bool     `json:"unproven,omitempty"` // a promise of the application lacks evidence because of it
	Reason   string   `json:"reason"`             // why it was not tested
	Switch   string   `json:"switch,omitempty"`   // the ways to test it
}

// New returns a gap with the severity of its cause. The reason is a clause or full sentences.
func New(cause Cause, name, reason string) Gap {
	return Gap{Name: name, Cause: cause, Severity: cause.Severity(), Replaced: cause == Replaced, Unproven: cause == Unproven, Reason: reason}
}

// Skip returns the gap of a part of the plan that a run could not carry out, and that has no name of
// its own.
func Skip(clause string) Gap { return New(Unavailable, "left-out", clause) }

// NotInjected returns the gap of a kind of fault that a run could not inject.
func NotInjected(kind, clause string) Gap {
	return New(Unavailable, kind, kind+" faults were not injected: "+clause)
}

// Skips applies Skip to each clause.
func Skips(clauses []string) (gaps []Gap) {
	for _, clause := range clauses {
		gaps = append(gaps, Skip(clause))
	}
	return gaps
}

// WithSwitch returns the gap with the ways to test it.
func (g Gap) WithSwitch(ways string) Gap {
	g.Switch = ways
	return g
}

// Level returns the gap's severity, even if an earlier release stored the gap without one.
func (g Gap) Level() Severity {
	switch {
	case g.Unproven:
		return Inconclusive
	case g.Replaced:
		return BlocksGate
	}
	return cmp.Or(g.Severity, Note)
}

// Sentence returns the reason as full sentences.
func (g Gap) Sentence() string {
	if g.Reason == "" || strings.HasSuffix(g.Reason, ".") {
		return g.Reason
	}
	first, size := utf8.DecodeRuneInString(g.Reason)
	return string(unicode.ToUpper(first)) + g.Reason[size:] + "."
}

// String returns the gap's name, its reason and the ways to test it.
func (g Gap) String() string {
	if g.Switch == "" {
		return g.Name + ": " + g.Sentence()
	}
	return g.Name + ": " + g.Sentence() + " To test it: " + g.Switch
}

// Add appends a gap to a list that does not have it yet.
func Add(list []Gap, g Gap) []Gap {
	if slices.Contains(list, g) {
		return list
	}
	return append(list, g)
}

// Of returns the gaps that have one of the causes.
func Of(list []Gap, causes ...Cause) (found []Gap) {
	for _, g := range list {
		if slices.Contains(causes, g.Cause) {
			found = append(found, g)
		}
	}
	return found
}

// Reasons returns the reason of each gap.
func Reasons(list []Gap) (reasons []string) {
	for _, g := range list {
		reasons = append(reasons, g.Reason)
	}
	return reasons
}

// AddNames appends to a list of names those of the gaps that it does not have yet.
func AddNames(names []string, gaps []Gap) []string {
	for _, g := range gaps {
		if !slices.Contains(names, g.Name) {
			names = append(names, g.Name)
		}
	}
	return names
}
