package oldtopics

import "pestle/internal/finding"

// Property is one of the properties of side topics.
type Property int

// The properties that the checks cover.
const (
	Conservation Property = iota
	RetrySpacing
	OrderByKey
	OneOwner
	MulticastCompleteness
	ReplayCompleteness
	StaysGone

	Properties = iota // the number of properties
)

// Findings takes the violations and the excused obligations of one property.
type Findings interface {
	// Add records a violation.
	Add(v finding.Violation)
	// Excuse counts one excused obligation, unless the set of causes is empty. It reports whether it did.
	Excuse(by finding.Excuse) bool
	// Suspect records a violation, unless excused returns a cause once finding.NoticeLag has passed.
	Suspect(v finding.Violation, excused func() finding.Excuse)
	// Doubt rules out a pass, for the given reason.
	Doubt(why string)
}

// check is the part that the checks of all properties have in common.
type check struct {
	Findings
	run *run
}

// addUnless adds a violation unless one of the causes excuses it.
func (p *check) addUnless(by finding.Excuse, v finding.Violation) {
	if !p.Excuse(by) {
		p.Add(v)
	}
}

// Evidence says how much of a property was checked.
type Evidence struct {
	Exposure    map[string]int64 // the coverage counters by code
	Checked     int64            // the number of obligations that count as evidence
	WithExcused int64            // the number of all obligations, if the property counts the excused ones too; otherwise 0
	Used        bool             // whether the run used the feature
	Feature     string           // the feature that the property is about, as a noun
	Missing     string           // the reason to give if the feature was used and nothing was checked
	Gaps        []string         // further reasons why the property cannot pass
}

// Evidence returns the evidence for a property so far.
func (s *Checks) Evidence(of Property) Evidence {
	return [Properties]func() Evidence{
		Conservation:          s.conservation.evidence,
		RetrySpacing:          s.spacing.evidence,
		OrderByKey:            s.keyOrder.evidence,
		OneOwner:              s.owners.evidence,
		MulticastCompleteness: s.multicast.evidence,
		ReplayCompleteness:    s.replay.evidence,
		StaysGone:             s.gone.evidence,
	}[of]()
}

const notCounted = "the messages of the side topics were not counted at the end of the run"
