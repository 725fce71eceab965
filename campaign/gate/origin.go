package gate

import (
	"regexp"

	"pestle/campaign/stored"
	"pestle/reports"
)

// origin identifies the Pestle build and scenario files of a campaign. Unknown fields are
// empty.
type origin struct {
	commit string            // Git commit of Pestle
	binary string            // SHA-256 of the pestle binary
	texts  map[string]string // SHA-256 of each scenario's file, by the scenario's name

	otherBuild bool // another binary than the running one ran the campaign
}

// commitInVersion finds the commit in the line that campaign.Version returns.
var commitInVersion = regexp.MustCompile(`\(commit ([0-9a-f]+)`)

// originOf reads which build and scenario files a campaign used from its results.ndjson.
// That file may be missing, because the gate requires only campaign.json.
func originOf(c Campaign, here reports.Environment) origin {
	id, err := stored.ReadIdentity(c.Dir)
	if err != nil {
		return origin{binary: c.Environment.Build}
	}
	o := origin{binary: id.Binary, texts: map[string]string{}, otherBuild: id.Binary != here.Build}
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

// originDiffers describes whether o ran the scenario with a different binary or scenario
// file than p. It returns "" if both match.
func (p part) originDiffers(o part) string {
	switch {
	case differ(p.in.origin.binary, o.in.origin.binary):
		return "a different pestle binary"
	case differ(p.in.origin.texts[p.Name], o.in.origin.texts[p.Name]):
		return "a different version of the scenario file"
	}
	return ""
}

// checkSameBuild checks that two campaigns were run by the same version and commit of
// Pestle, since results do not carry over between builds. If only the binaries' hashes
// differ, it merely warns, because both may come from the same source.
func (g *evaluator) checkSameBuild(c, first *Campaign) {
	const next = "run both campaigns with the build that you want to release"
	switch {
	case c.Environment.Pestle != first.Environment.Pestle:
		g.addResult(ruleVersion, reports.Failed, "", c.Dir, next, "this campaign was run by %s, but %s was run by %s", c.Environment.Pestle, first.Dir, first.Environment.Pestle)
	case differ(c.origin.commit, first.origin.commit):
		g.addResult(ruleVersion, reports.Failed, "", c.Dir, next, "this campaign was run by commit %.12s of Pestle, but %s was run by commit %.12s", c.origin.commit, first.Dir, first.origin.commit)
	case differ(c.origin.binary, first.origin.binary):
		g.warn(c, "%s and %s were run by different binaries of Pestle.", first.Dir, c.Dir)
	}
}
