package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/history"
)

// checkFingerprints checks that each kind of violation keeps its fingerprint across
// releases. It runs the current checker on histories recorded with the old release. A
// policy exception for the old fingerprint must cover the new finding, and pestle history
// must treat the old and the new finding as the same.
func (r *release) checkFingerprints(t *testing.T) {
	causes := must(readCauses(r.unpack(t, causesPart)))(t)
	var violations []any
	for _, c := range causes {
		violations = append(violations, r.violationNow(t, c))
	}
	dir := r.unpack(t, storedPart)
	_, _ = factsNow() // writes the template; checkFacts reports its error
	const template = "campaigns/red/results.ndjson"
	if err := writeFile(filepath.Join(dir, template), must(os.ReadFile(filepath.Join(scratch, "stored", template)))(t)); err != nil {
		t.Fatal(err)
	}
	fingerprints := must(campaignOf(r.now, dir, "every-cause/today", violations))(t)

	policy := "targets: [{kind: pestle, seeds: 1, properties: [no-data-corruption]}]\nallowed:\n"
	for i, c := range causes {
		if fingerprints[i] != c.Fingerprint {
			r.broken("fingerprint "+c.Fingerprint, "%s is now %q", c, fingerprints[i])
		}
		policy += fmt.Sprintf("  - {finding: %q, scenario: compat, owner: a, reason: b, until: fixed, one_in: 2}\n", c.Fingerprint)
	}
	if err := writeFile(filepath.Join(dir, "waivers.yaml"), []byte(policy)); err != nil {
		t.Fatal(err)
	}
	r.checkWaivers(t, dir, causes)

	if out, ok := r.run(dir, "history every-cause --json", 0); ok {
		met := 0
		for _, line := range decode[[]historyLine](t, out.JSON()) {
			for _, f := range line.Findings {
				if met++; f.First == f.Last {
					r.broken("history of "+f.Fingerprint, "only the campaign %q has this finding of %s", f.First, f.Property)
				}
			}
		}
		if met < len(causes) {
			r.broken("history of every cause", "%d findings, want %d", met, len(causes))
		}
	}
}

// checkWaivers checks that pestle gate applies every exception for a known finding in the
// policy file, and reports no other finding.
func (r *release) checkWaivers(t *testing.T, dir string, causes []Cause) {
	out := r.now.Run(dir, "gate --policy waivers.yaml every-cause/today --json")
	type decision struct {
		Results []struct{ Rule, Subject, Text string }
	}
	applied := 0
	for _, d := range decode[decision](t, out.JSON()).Results {
		if d.Rule == "finding" || strings.HasPrefix(d.Rule, "exception-") {
			r.broken("waiver "+d.Subject, "%s: %s", d.Rule, d.Text)
		} else if d.Rule == "exception" {
			applied++
		}
	}
	if applied != len(causes) {
		r.broken("waiver of every cause", "%d of %d applied: %v", applied, len(causes), out)
	}
}

// violationNow runs the current checker on the history that was recorded for a violation
// cause, and returns the violation that it finds.
func (r *release) violationNow(t *testing.T, c Cause) result.Violation {
	recorded := result.Violation{Property: c.Property, Cause: c.Cause, Code: c.Code, FaultClass: c.FaultClass}
	if c.Events == nil {
		return recorded
	}
	check := checker.New(decode[checker.Config](t, c.Config))
	for _, e := range decode[[]history.Event](t, c.Events) {
		e, err := history.ParseLine(history.AppendLine(nil, e)) // as from a stored history
		if err == nil {
			err = check.Observe(&e)
		}
		if err != nil {
			r.broken("cause "+c.Fingerprint, "%s: its history is refused: %v", c, err)
			return recorded
		}
	}
	var found []result.Violation
	for _, p := range check.Verdict().Properties {
		if p.Slug == c.Property && p.Status == checker.Inconclusive && hasOldSideTopics(c) {
			return recorded
		}
		for _, v := range p.Violations {
			if p.Slug == c.Property {
				one := decode[result.Violation](t, must(json.Marshal(v))(t)) // copies the fields that both types have
				one.Property = p.Slug
				found = append(found, one)
			}
		}
	}
	if len(found) == 0 {
		r.broken("cause "+c.Fingerprint, "%s: its history no longer violates the property", c)
		return recorded
	}
	// A history may show several causes of one property.
	successor := checker.IdentifyCause(c.Property, c.Code, c.Cause)
	i := slices.IndexFunc(found, func(v result.Violation) bool { return v.Code == successor.Code && v.FaultClass == c.FaultClass })
	return found[max(i, 0)]
}

// hasOldSideTopics reports whether a cause's history has the notes of 0.3.0 that today's checker cannot judge.
func hasOldSideTopics(c Cause) bool { return strings.Contains(string(c.Events), `"side-`) }
