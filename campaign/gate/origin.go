package gate

import (
	"fmt"
	"regexp"

	"pestle/campaign/fleet"
	"pestle/reports"
)

// origin identifies what a campaign was run with. A field is empty if it is not known.
type origin struct {
	commit string            // of Pestle
	binary string            // SHA-256 of Pestle
	texts  map[string]string // SHA-256 of each scenario's file, by the scenario's name
}

// commitInVersion finds the commit in the line that campaign.Version returns.
var commitInVersion = regexp.MustCompile(`\(commit ([0-9a-f]+)`)

// originOf reads the origin from a campaign's records. The gate needs only
// campaign.json, so the records may be missing.
func originOf(c Campaign) origin {
	id, err := fleet.ReadIdentity(c.Dir)
	if err != nil {
		return origin{binary: c.Environment.Build}
	}
	o := origin{binary: id.Binary, texts: map[string]string{}}
	if match := commitInVersion.FindStringSubmatch(id.Pestle); match != nil {
		o.commit = match[1]
	}
	for _, s := range id.Scenarios {
		o.texts[s.Name] = s.Text
	}
	return o
}

// differ reports whether two values are both known and not the same.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// originDiffers says what another campaign ran the same scenario with, if that was
// not the same, or returns "".
func (p part) originDiffers(o part) string {
	switch {
	case differ(p.in.origin.binary, o.in.origin.binary):
		return "another binary of Pestle"
	case differ(p.in.origin.texts[p.Name], o.in.origin.texts[p.Name]):
		return "another version of the scenario's file"
	}
	return ""
}

// sameBuild checks that a campaign was run by the same Pestle as the first one that
// counts: what another build did says nothing about this one. Binaries that differ
// may still have one source, so that alone is only a warning.
func (g *judge) sameBuild(c, first *Campaign) {
	const next = "run both with the program that is to go out"
	switch {
	case c.Environment.Pestle != first.Environment.Pestle:
		g.note(ruleVersion, reports.Failed, "", c.Dir, next, "it was run by %s, but %s by %s", c.Environment.Pestle, first.Dir, first.Environment.Pestle)
	case differ(c.origin.commit, first.origin.commit):
		g.note(ruleVersion, reports.Failed, "", c.Dir, next, "it was run by commit %.12s of Pestle, but %s by commit %.12s", c.origin.commit, first.Dir, first.origin.commit)
	case differ(c.origin.binary, first.origin.binary):
		g.warnings[c] = fmt.Sprintf("%s and %s were run by different binaries of Pestle.", first.Dir, c.Dir)
	}
}
