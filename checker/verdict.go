package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// Status is the value of a verdict or of one property.
type Status string

// Values of a Status. NotApplicable is for properties only: the target does
// not promise it; Reason says why.
const (
	Pass          Status = "pass"
	Fail          Status = "fail"
	Inconclusive  Status = "inconclusive"
	NotApplicable Status = "not-applicable"
)

// Class tells safety (nothing bad happens) from liveness (something good
// happens in bounded time).
type Class string

// Values of a Class.
const (
	Safety   Class = "safety"
	Liveness Class = "liveness"
)

// MaxViolations is how many violations of one property a verdict keeps; more
// are only counted. A broken target breaks one promise thousands of times, and
// nobody reads past the first few.
const MaxViolations = 50

// Violation is one proven breach of a property. Violations beyond
// MaxViolations per property are counted, not kept.
type Violation struct {
	ID      string `json:"id,omitempty"`      // the message, where there is one
	Channel string `json:"channel,omitempty"` //
	Pos     string `json:"pos,omitempty"`     //
	T       int64  `json:"t"`                 // when it was proven, CLOCK_MONOTONIC ns
	Cause   string `json:"cause"`             // the cause in a few words for people, without ids or numbers; it may be reworded
	Code    string `json:"code,omitempty"`    // the cause's stable code; older files lack it, see IdentifyCause
	Detail  string `json:"detail"`            // one sentence for people, with ids and times since the first event
}

// breach returns a violation that the event e proves. The code names its cause,
// and the text is the format of its detail.
func breach(e *history.Event, code, text string, args ...any) Violation {
	return Violation{ID: e.ID, Channel: e.Channel, Pos: e.Pos, T: e.T, Code: code, Detail: fmt.Sprintf(text, args...)}
}

// Exposure is how much was really tested, by the legacy keys of the counters,
// such as "messages consumed". The keys are frozen; new code reads
// Property.Counts. Counters that are zero are listed too.
type Exposure map[string]int64

// Property is the judgement of one property.
type Property struct {
	Slug       string           `json:"slug"`
	Class      Class            `json:"class"`
	Required   bool             `json:"required"` // counts for the run's status
	Status     Status           `json:"status"`
	Reason     string           `json:"reason,omitempty"` // why inconclusive or not applicable
	Exposure   Exposure         `json:"exposure"`
	Counters   map[string]int64 `json:"counters,omitempty"` // the exposure by code; older files lack it, see Counts
	Total      int64            `json:"violations_total"`
	Violations []Violation      `json:"violations"`
}

// Claim is a reachability claim: something the run must have met at least
// once for its pass to mean anything.
type Claim struct {
	Name     string `json:"name"`
	Required bool   `json:"required"` // counts for the run's status
	Count    int64  `json:"count"`
	Reached  bool   `json:"reached"`
}

// Verdict is the judgement of one history.
type Verdict struct {
	Status     Status     `json:"status"`           // fail over inconclusive over pass, over the required properties and claims
	Reason     string     `json:"reason,omitempty"` // what is missing: all of it for an inconclusive verdict; beside a fail only lost history lines
	Properties []Property `json:"properties"`       // in catalog order
	Claims     []Claim    `json:"claims"`
}

// findings are the violations of one property so far.
type findings struct {
	list  []Violation
	total int64
	doubt string // the first that may be the machine's fault, as a clause
}

func (f *findings) add(v Violation) {
	f.total++
	if len(f.list) < MaxViolations {
		f.list = append(f.list, v)
	}
}

// clone returns a copy to which a verdict may add.
func (f *findings) clone() findings {
	return findings{list: slices.Clone(f.list), total: f.total, doubt: f.doubt}
}

// judgement is what one property concludes, before it is known whether it
// counts.
type judgement struct {
	findings findings
	exposure counts
	missing  []string // each a clause: what was not seen; empty: the exposure is met
	blind    string   // why this run could not see it at all; empty: it could
}

// settle turns a judgement into a Property: a property that is not promised
// is not applicable, a violation fails, missing exposure is inconclusive.
func settle(entry Entry, cfg *Config, j judgement) Property {
	p := Property{
		Slug:       entry.Slug,
		Class:      entry.Class,
		Required:   slices.Contains(cfg.Required, entry.Slug),
		Status:     Pass,
		Counters:   j.exposure,
		Total:      j.findings.total,
		Violations: j.findings.list,
	}
	p.Exposure = legacyExposure(p.Counts())
	if len(cfg.Required) == 0 {
		p.Required = slices.Contains(Core(), entry.Slug)
	}
	p.Required = p.Required || p.Total > 0 // a violation counts, whoever asked for the property
	if j.findings.doubt != "" {
		p.Required, j.missing = true, append([]string{j.findings.doubt}, j.missing...)
	}
	if j.blind != "" && p.Required {
		j.missing = append(j.missing, j.blind)
	}
	reason, unpromised := cfg.Unpromised[entry.Slug]
	if !unpromised && entry.Slug == MessageOrdering && cfg.Order == OrderNone {
		reason, unpromised = "the target promises no order", true
	}
	if !unpromised && j.blind != "" && !p.Required {
		reason, unpromised = j.blind, true
	}
	switch {
	case unpromised:
		p.Status, p.Reason = NotApplicable, reason
		p.Required, p.Total, p.Violations = false, 0, nil
	case p.Total > 0:
		p.Status = Fail
	case len(j.missing) > 0:
		p.Status, p.Reason = Inconclusive, strings.Join(j.missing, "; ")
	}
	for i := range p.Violations {
		p.Violations[i].Cause = IdentifyCause(p.Slug, p.Violations[i].Code, "").Text
	}
	if p.Violations == nil {
		p.Violations = []Violation{} // verdict.json has a list either way
	}
	return p
}

// overall combines a run's judgements. broken says what makes the history
// itself too weak for a pass.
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

// Missing splits the reason of an inconclusive verdict into clauses: first what
// concerns the run as a whole, then one for each required property that is
// inconclusive, beginning with its slug and a colon, and one for each required claim
// that was not reached.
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
