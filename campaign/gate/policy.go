package gate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/known"
	"pestle/systems/target"
)

// Policy is a policy file. Positions (At) are file:line:column.
type Policy struct {
	File    string // "" for the default policy
	Text    string // the default policy as YAML; "" for a file
	MaxAge  int    // maximum age of a run that counts, in days
	Subject string // label that the campaigns must have; "" for any
	Targets []Target
	// Controls are scenarios with a known bug, which must fail. They prove that the harness
	// can detect violations.
	Controls []Control
	Allowed  []Exception
}

// Target holds the policy's requirements for one kind of system under test.
type Target struct {
	At         string
	Kind       string
	Properties []string
	Seeds      int64 // minimum number of conclusive runs that checked each property
	Acks       int64 // minimum number of acknowledged messages, over all runs
	Faults     []Fault
	Limits     []Limit

	MaxInconclusive int64 // maximum share of inconclusive runs in each scenario, in permille

	Version   string   // release that every run must have tested, or its first numbers; "" for any
	Scenarios []string // names of the scenarios that must have run
	Hazards   []string // names of the hazards that must have been tested; "all" stands for each that has no limit, and none means "all"
	Accept    []string // gaps and changes that do not block the gate
}

// permille is a share of 100 %, in the unit of Target.MaxInconclusive.
const permille = 1000

// Fault requires that faults of one kind took effect at least Times times.
type Fault struct {
	Kind  string
	Times int64
	Role  string // role of the fault's target; "" for any
}

// Control is a scenario with a known bug. It must fail, to prove that the harness can
// detect violations.
type Control struct {
	At       string
	Scenario string
	Set      string // scenario overrides, as "a=1 --set b=2"; "" for none
	Property string // slug of the property that the control must violate
	Finding  string // fingerprint of the violation that the control must show; "" for any of the property
}

// Settings splits the Set field into scenario overrides, each as path=value. The separator
// is " --set " or a line break.
func (k Control) Settings() []string {
	return strings.FieldsFunc(strings.ReplaceAll(k.Set, " --set ", "\n"), func(r rune) bool { return r == '\n' })
}

// Exception temporarily allows a known failure to pass the gate.
type Exception struct {
	At            string
	Lines         string // location in the policy file, such as "lines 12 to 17"
	Finding       string // fingerprint of the allowed finding
	Scenario      string
	Owner, Reason string
	Until         time.Time // last valid day; zero means until the finding is fixed
	OneIn         int64     // the finding is expected in one of this many runs
	Bug           string    // ID of the allowed known bug, in place of Finding

	rateUnstated bool // the policy has no one_in, so the finding may be rare
}

// untilFixed is the value of the policy key "until" for an exception without an expiry
// date.
const untilFixed = "fixed"

// maxPolicy is the largest policy file that is read, in bytes.
const maxPolicy = 1 << 20

// Keys returns the table of all keys that a policy file may contain.
func Keys() form.Table {
	const million = 1_000_000
	var slugs, kinds, systems []string
	for _, e := range checker.Catalog() {
		slugs = append(slugs, e.Slug)
	}
	for _, k := range faults.Kinds() {
		kinds = append(kinds, string(k.Kind))
	}
	for _, k := range target.Kinds() {
		systems = append(systems, k.Name)
	}
	return slices.Concat(form.Table{
		{Path: "max_age_days", Shape: form.Number, Lo: 0, Hi: 366, Default: "1", About: "maximum age of a run, in days; older runs count towards no minimum"},
		{Path: "subject", Shape: form.Text, Hi: 200, About: "the label that every campaign except the controls must have been given with --subject; pestle gate --subject overrides it"},
		{Path: "targets", Shape: form.List, Lo: 1, Hi: 100, Required: true, About: "the requirements for each kind of system under test"},
		{Path: "targets[].kind", Shape: form.Choice, Choices: append(systems, target.None), Prefix: target.FilePrefix, Required: true, About: "the system under test; matches target.kind in the scenarios, or none. For a system in a file, write file:NAME with the name from that file"},
		{Path: "targets[].properties", Shape: form.Choices, Lo: 1, Choices: slugs, Required: true, About: "properties that must be checked and must hold"},
		{Path: "targets[].version", Shape: form.Text, Hi: 100, About: "the release that every run must have tested, before or after an upgrade, in quotes; 7.0 matches 7.0.15"},
		{Path: "targets[].scenarios", Shape: form.Slugs, Hi: 1000, About: "names of the scenarios that must each have a recent conclusive run"},
		hazardsKey(),
		acceptKey(),
		{Path: "targets[].seeds", Shape: form.Number, Lo: 1, Hi: million, Default: "100", About: "minimum number of conclusive runs that checked each of these properties; like acks, faults and hazards, it applies to each configuration of the system"},
		{Path: "targets[].max_inconclusive", Shape: form.Percent, Lo: 0, Hi: permille, Default: "10%", About: "maximum share of inconclusive runs in each scenario; such runs never count towards a minimum"},
		{Path: "targets[].acks", Shape: form.Number, Lo: 0, Hi: million * million, Default: "0", About: "minimum number of acknowledged messages, summed over the conclusive runs"},
		{Path: "targets[].faults", Shape: form.List, Lo: 1, Hi: 100, About: "kinds of fault that the runs must have injected successfully for the gate to pass"},
		{Path: "targets[].faults[].kind", Shape: form.Choice, Choices: kinds, Required: true, About: "kind of fault"},
		{Path: "targets[].faults[].role", Shape: form.Choice, Choices: []string{string(faults.Broker), string(faults.Producer), string(faults.Consumer), string(faults.Application)}, About: "count only the faults on a broker, producer, consumer or application; without it, all count"},
		{Path: "targets[].faults[].times", Shape: form.Number, Lo: 1, Hi: million * million, Default: "1", About: "minimum number of times that the fault took effect, summed over the conclusive runs"},
	}, limitKeys(), form.Table{
		{Path: "controls", Shape: form.List, Lo: 1, Hi: 100, About: "configurations that are known to be unsafe and must fail, to prove that the tests can detect violations"},
		{Path: "controls[].scenario", Shape: form.Slug, Required: true, About: "name of the scenario"},
		{Path: "controls[].set", Shape: form.Text, Hi: 200, About: "the control campaign's --set argument, such as target.durability=memory"},
		{Path: "controls[].property", Shape: form.Choice, Choices: slugs, Required: true, About: "property that the control must violate"},
		{Path: "controls[].finding", Shape: form.Text, Hi: 8, About: "fingerprint, in quotes, of the violation that the control must show; without it, any violation of the property counts"},
		{Path: "allowed", Shape: form.List, Lo: 1, Hi: 1000, About: "exceptions: known findings that temporarily do not block a release"},
		{Path: "allowed[].finding", Shape: form.Text, Hi: 8, About: "the finding's fingerprint, in quotes, as printed by the campaign and the gate; either this key or bug is required"},
		{Path: "allowed[].bug", Shape: form.Choice, Choices: known.IDs(), About: "a known bug; the exception covers only the violations that match its trigger and its evidence"},
		{Path: "allowed[].scenario", Shape: form.Slug, Required: true, About: "the scenario in which the finding is allowed"},
		{Path: "allowed[].owner", Shape: form.Text, Hi: 100, Required: true, About: "who is responsible for the fix"},
		{Path: "allowed[].reason", Shape: form.Text, Hi: 2000, Required: true, About: "why the fix can wait"},
		{Path: "allowed[].until", Shape: form.Text, Hi: 100, Required: true, About: "the last day on which the exception is valid, such as 2027-01-31; or the word fixed, which keeps the exception until the finding stops occurring"},
		{Path: "allowed[].one_in", Shape: form.Number, Lo: 1, Hi: million, About: "expected rate of the finding, as one in this many runs; the gate fails if the finding occurs significantly more often or has stopped occurring. Without this key, it may occur at any rate, and counts as fixed only after enough clean runs for a rate of 1 in 100"},
	})
}

// Load reads a policy file. A validation error includes its position in the file.
func Load(file string) (Policy, error) {
	source, err := form.ReadBounded(file, maxPolicy)
	if err != nil {
		return Policy{}, fmt.Errorf("read the policy: %w", err)
	}
	return Parse(file, source)
}

// Parse is Load for a source in memory; file is its name in errors.
func Parse(file string, source []byte) (Policy, error) {
	v, err := form.Read(file, source, Keys(), "policy")
	if err != nil {
		return Policy{}, err
	}
	p := Policy{File: file, MaxAge: int(v.Number("max_age_days")), Subject: v.Text("subject")}
	for i := range v.Count("targets") {
		t := bindTarget(v, "targets."+strconv.Itoa(i))
		for _, o := range p.Targets {
			if o.Kind == t.Kind {
				return p, v.Contradiction(fmt.Sprintf("targets.%d.kind", i), "is %s, but the policy already has a target of that kind at %s; merge the two entries", t.Kind, o.At)
			}
		}
		p.Targets = append(p.Targets, t)
	}
	for i := range v.Count("controls") {
		k, err := bindControl(v, "controls."+strconv.Itoa(i))
		if err != nil {
			return p, err
		}
		p.Controls = append(p.Controls, k)
	}
	for i := range v.Count("allowed") {
		e, err := bindException(v, "allowed."+strconv.Itoa(i))
		if err != nil {
			return p, err
		}
		key := "finding"
		if e.Bug != "" {
			key = "bug"
		}
		for _, o := range p.Allowed {
			if o.Finding == e.Finding && o.Bug == e.Bug && o.Scenario == e.Scenario {
				return p, v.Contradiction(fmt.Sprintf("allowed.%d.%s", i, key), "names a finding that already has an exception for the scenario %s, at %s", e.Scenario, o.At)
			}
		}
		p.Allowed = append(p.Allowed, e)
	}
	return p, nil
}

func bindTarget(v form.Values, at string) Target {
	t := Target{
		At: v.Where[at], Kind: v.Text(at + ".kind"), Properties: v.List(at+".properties", nil),
		Version: v.Text(at + ".version"), Scenarios: v.List(at+".scenarios", nil), Accept: v.List(at+".accept", nil),
		Hazards: v.List(at+".hazards", nil),
		Seeds:   v.Number(at + ".seeds"), Acks: v.Number(at + ".acks"),
		Limits: bindLimits(v, at), MaxInconclusive: v.Number(at + ".max_inconclusive"),
	}
	for i := range v.Count(at + ".faults") {
		one := at + ".faults." + strconv.Itoa(i)
		t.Faults = append(t.Faults, Fault{Kind: v.Text(one + ".kind"), Times: v.Number(one + ".times"), Role: v.Text(one + ".role")})
	}
	return t
}

func bindControl(v form.Values, at string) (Control, error) {
	k := Control{
		At: v.Where[at], Scenario: v.Text(at + ".scenario"), Set: v.Text(at + ".set"), Property: v.Text(at + ".property"), Finding: v.Text(at + ".finding"),
	}
	if k.Finding == "" {
		return k, nil
	}
	if cause, listed := checker.CauseByFingerprint(k.Finding); listed && cause.Property != k.Property {
		return k, v.Contradiction(at+".finding", "is a violation of %s, but the control's property is %s", cause.Property, k.Property)
	}
	return k, checkFingerprint(v, at+".finding")
}

// checkFingerprint returns an error unless the value of a key has the form of a fingerprint.
func checkFingerprint(v form.Values, key string) error {
	if text := v.Text(key); len(text) != 8 || strings.Trim(text, "0123456789abcdef") != "" {
		return v.Contradiction(key, "is %q; it must be a finding's fingerprint of 8 hex digits, such as \"139fe18d\"", text)
	}
	return nil
}

func bindException(v form.Values, at string) (Exception, error) {
	e := Exception{
		At: v.Where[at], Lines: lines(v, at), Finding: v.Text(at + ".finding"), Scenario: v.Text(at + ".scenario"),
		Owner: v.Text(at + ".owner"), Reason: v.Text(at + ".reason"), OneIn: max(1, v.Number(at+".one_in")), Bug: v.Text(at + ".bug"),
	}
	e.rateUnstated = v.Where[at+".one_in"] == ""
	if (e.Bug == "") == (e.Finding == "") {
		return e, v.Contradiction(at, "must have exactly one of the keys finding (a fingerprint) and bug (a known bug)")
	}
	if err := checkFingerprint(v, at+".finding"); err != nil && e.Bug == "" {
		return e, err
	}
	for _, key := range []string{at + ".owner", at + ".reason"} {
		if isPlaceholder(v.Text(key)) {
			return e, v.Contradiction(key, "is the placeholder %q; an exception must say who fixes the finding, and why that can wait", v.Text(key))
		}
	}
	until := v.Text(at + ".until")
	if until == untilFixed {
		return e, nil
	}
	var err error
	if e.Until, err = time.Parse(time.DateOnly, until); err != nil {
		return e, v.Contradiction(at+".until", "is %q; it must be a date such as 2027-01-31, or %s", until, untilFixed)
	}
	return e, nil
}

// isPlaceholder reports whether a text only stands in for one that is yet to be written.
func isPlaceholder(text string) bool {
	word := strings.ToUpper(strings.Trim(text, " <>[].?-_…"))
	return slices.Contains([]string{"", ownerPlaceholder, reasonPlaceholder, "TODO", "TBD"}, word)
}

// lines returns the line range of a policy entry, such as "lines 12 to 17".
func lines(v form.Values, at string) string {
	span := v.Lines(at)
	if span.Lo == span.Hi {
		return fmt.Sprintf("line %d", span.Lo)
	}
	return fmt.Sprintf("lines %d to %d", span.Lo, span.Hi)
}

// line returns the line number of a file:line:column position, or 0.
func line(where string) int {
	words := strings.Split(where, ":")
	if len(words) < 3 {
		return 0
	}
	n, err := strconv.Atoi(words[len(words)-2])
	if err != nil {
		return 0
	}
	return n
}
