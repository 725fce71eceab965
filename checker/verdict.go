package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/gap"
	"pestle/services/check"
)

// Status is the result of a whole run or of one property.
type Status string

// Values of a Status. NotApplicable is for a property that the target does not promise,
// never for a run; Property.Reason says why.
const (
	Pass          Status = "pass"
	Fail          Status = "fail"
	Inconclusive  Status = "inconclusive"
	NotApplicable Status = "not-applicable"
)

// Class distinguishes safety properties (nothing bad happens) from liveness properties
// (something good happens in bounded time).
type Class string

// Values of a Class.
const (
	Safety   Class = "safety"
	Liveness Class = "liveness"
)

// MaxViolations is the number of violations that a verdict keeps per property. Further ones
// are only counted, because a broken target can produce thousands.
const MaxViolations = 50

// maxUnlisted limits Property.Unlisted, and with it the checker's memory.
const maxUnlisted = 50_000

// Violation is one proven failure of a property. Violations beyond MaxViolations per
// property are counted, not kept.
type Violation struct {
	ID      string `json:"id,omitempty"`      // ID of the affected message, if any
	Channel string `json:"channel,omitempty"` // channel of that message
	Pos     string `json:"pos,omitempty"`     // position of that message
	T       int64  `json:"t"`                 // time when the violation was proven, in CLOCK_MONOTONIC ns
	Cause   string `json:"cause"`             // short description without IDs or numbers; the wording may change between releases
	Code    string `json:"code,omitempty"`    // the cause's stable code; older files lack it, see IdentifyCause
	Detail  string `json:"detail"`            // human-readable sentence with IDs and times since the first event

	Trial    string `json:"trial,omitempty"`    // name of the standard fault that most likely caused it, for the scenario key standard.only
	Headline string `json:"headline,omitempty"` // a clause that says what happened, if it is more exact than the property's headline
	Effect   string `json:"effect,omitempty"`   // name of the affected item of application.effects; for an input that lacks several, their names with spaces between them

	Topic  string `json:"topic,omitempty"`  // name of the affected topic of workload.topics
	Shared string `json:"shared,omitempty"` // the settings and operations that this topic shares with those that failed like it, with spaces between them

	FaultClass string `json:"fault_class,omitempty"` // class of the fault that caused it in an application or a sweep of file operations, such as crash; it is a part of the fingerprint
}

// Identify returns the cause of a violation of the given property, with the fingerprint of its class.
func (v Violation) Identify(property string) Cause {
	return IdentifyCause(property, v.Code, v.Cause).After(v.FaultClass)
}

// newViolation returns a violation that the event e proves. The code names its cause. The
// text and args are formatted as by fmt.Sprintf to give its Detail.
func newViolation(e *history.Event, code, text string, args ...any) Violation {
	return Violation(finding.New(e, code, text, args...))
}

// Property is the result of checking one property.
type Property struct {
	Slug        string           `json:"slug"`                  // name of the property
	Class       Class            `json:"class"`                 // either safety or liveness
	Required    bool             `json:"required"`              // whether the scenario requires evidence for the property
	Status      Status           `json:"status"`                // one of pass, fail, inconclusive and not-applicable
	Reason      string           `json:"reason,omitempty"`      // why the status is inconclusive or not applicable
	Counters    map[string]int64 `json:"counters,omitempty"`    // coverage counters by code
	Obligations *Obligations     `json:"obligations,omitempty"` // nil in older files, and if the property does not apply
	Bounds      Bounds           `json:"bounds,omitempty"`      // the limits that were in force
	Total       int64            `json:"violations_total"`      // number of violations
	Violations  []Violation      `json:"violations"`            // the first violations, and a sample of the later ones

	// Unlisted holds the violations for which Violations has no room, up to 50,000. They are not stored.
	Unlisted []Violation `json:"-"`
}

// Claim is the result of a reachability claim: a situation that must occur at least once
// for a pass to be meaningful.
type Claim struct {
	Name     string `json:"name"`
	Required bool   `json:"required"` // whether the run is inconclusive if this situation never occurs
	Count    int64  `json:"count"`    // how often the situation occurred
	Reached  bool   `json:"reached"`
}

// Verdict is the result of checking one history.
type Verdict struct {
	Status     Status     `json:"status"`           // worst status of the required checks: fail, then inconclusive, then pass
	Reason     string     `json:"reason,omitempty"` // why the run is inconclusive; for a failed run, only run-wide problems such as gaps in the history
	Properties []Property `json:"properties"`       // in catalog order
	Claims     []Claim    `json:"claims"`

	Hazards []Hazard  `json:"hazards,omitzero"`     // the hazards that apply, in catalog order; empty for an application
	Gaps    []gap.Gap `json:"not_tested,omitempty"` // the faults whose lack of effect or evidence keeps the run from passing

	Classes   []ClassResult `json:"classes,omitempty"`   // what an application has survived of each class of faults
	Tolerated []Tolerated   `json:"tolerated,omitempty"` // what went wrong in it without breaking a promise
	Undecided []Undecided   `json:"undecided,omitempty"` // the suspicions about the application that the run could not settle

	OnlyGaps bool `json:"only_gaps,omitempty"` // whether the run would pass but for the cells that have a gap
}

// rawResult is the raw result of one property, before the configuration decides whether it
// is required.
type rawResult struct {
	findings    findings
	exposure    counts
	checked     int64 // Number of obligations that were met or violated.
	bounds      Bounds
	missing     []string        // Descriptions of the missing coverage; empty if coverage is sufficient.
	uncheckable string          // Why this run cannot check the property at all; empty if it can.
	anomalies   []check.Anomaly // An application's anomalies, for the table of its verdict.
}

// newProperty converts a raw result into a Property. A property that the target does not
// promise is not applicable, a violation means fail, and missing coverage means
// inconclusive. So do obligations that were mostly excused.
func newProperty(entry declaration, cfg *Config, j rawResult) Property {
	p := Property{
		Slug:        entry.Slug,
		Class:       entry.Class,
		Required:    slices.Contains(cfg.Required, entry.Slug),
		Status:      Pass,
		Counters:    j.exposure,
		Obligations: j.obligations(),
		Bounds:      j.boundsInForce(),
		Total:       j.findings.total,
	}
	p.Violations, p.Unlisted = j.findings.sample()
	if len(cfg.Required) == 0 {
		p.Required = slices.Contains(Core(), entry.Slug)
	}
	p.Required = p.Required || p.Total > 0 // A violation counts even if the property was not required.
	if j.findings.doubt != "" {
		p.Required, j.missing = true, append([]string{j.findings.doubt}, j.missing...)
	}
	unowed := j.findings.excused[notPromised.first()]
	if o := p.Obligations; o.TotalExcused()-unowed > o.Checked && j.findings.doubt == "" {
		j.missing = append(j.missing, "most obligations were excused: "+o.String())
	}
	if j.uncheckable != "" && p.Required {
		j.missing = append(j.missing, j.uncheckable)
	}
	reason, unpromised := cfg.Unpromised[entry.Slug]
	if !unpromised && entry.Slug == MessageOrdering && cfg.Order == OrderNone {
		reason, unpromised = "the target does not guarantee message order", true
	}
	if !unpromised && j.uncheckable != "" && !p.Required {
		reason, unpromised = j.uncheckable, true
	}
	switch {
	case unpromised:
		p.Status, p.Reason = NotApplicable, reason
		p.Required, p.Total, p.Violations, p.Obligations, p.Bounds = false, 0, nil, nil, nil
		p.Unlisted = nil
	case p.Total > 0:
		p.Status = Fail
	case len(j.missing) > 0:
		p.Status, p.Reason = Inconclusive, strings.Join(j.missing, "; ")
	}
	for i := range p.Violations {
		p.Violations[i].Cause = identifyIn(entry.causes, p.Slug, p.Violations[i].Code, "").After(p.Violations[i].FaultClass).Text
	}
	if p.Violations == nil {
		p.Violations = []Violation{} // verdict.json must contain an empty list, not null.
	}
	return p
}

// overall combines the results of the properties and "sometimes" assertions into the run's
// status and reason. The last argument lists the run-wide problems that rule out a pass.
func overall(cfg *Config, properties []Property, claims []Claim, broken []string) (Status, string) {
	missing := slices.Clone(broken)
	for _, slug := range cfg.Required {
		if !slices.ContainsFunc(properties, func(p Property) bool { return p.Slug == slug }) {
			missing = append(missing, fmt.Sprintf("property %q is not in the catalog", slug))
		}
	}
	for _, p := range properties {
		switch {
		case p.Required && p.Status == Fail:
			return Fail, strings.Join(broken, "; ")
		case p.Required && p.Status == Inconclusive:
			missing = append(missing, p.missingClause())
		}
	}
	for _, name := range cfg.Claims {
		if !slices.ContainsFunc(claims, func(c Claim) bool { return c.Name == name && c.Reached }) {
			missing = append(missing, unreachedClause(name))
		}
	}
	if len(missing) > 0 {
		return Inconclusive, strings.Join(missing, "; ")
	}
	return Pass, ""
}

func (p Property) missingClause() string { return p.Slug + ": " + p.Reason }

func unreachedClause(claim string) string { return "claim " + claim + " was not reached" }

// Missing splits the reason of an inconclusive verdict into clauses. Problems of the whole
// run come first, then inconclusive properties ("name: reason"), then unsatisfied
// "sometimes" assertions. Only required properties and assertions appear.
func (v Verdict) Missing() []string {
	var list []string
	for _, p := range v.Properties {
		if p.Required && p.Status == Inconclusive {
			list = append(list, p.missingClause())
		}
	}
	for _, c := range v.Claims {
		if c.Required && !c.Reached {
			list = append(list, unreachedClause(c.Name))
		}
	}
	if whole := strings.TrimSuffix(strings.TrimSuffix(v.Reason, strings.Join(list, "; ")), "; "); whole != "" {
		list = append([]string{whole}, list...)
	}
	return list
}
