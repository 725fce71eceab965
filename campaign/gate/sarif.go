package gate

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/owenrumney/go-sarif/v3/pkg/report/v210/sarif"

	"pestle/campaign/result"
	"pestle/reports"
	"pestle/reports/page"
)

// SARIF writes the checks that did not pass in SARIF format, for code scanning. A result's
// rule and fingerprint are stable across decisions, so that scanners can track it. Warnings and
// gaps become notes.
func SARIF(w io.Writer, d Decision) error {
	run := sarif.NewRun().WithTool(sarif.NewTool().WithDriver(sarif.NewToolComponent().WithName("Pestle")))
	for _, r := range Rules() {
		run.AddRule(r.Name).WithName(r.Name).WithDescription(r.About).
			WithFullDescription(sarif.NewMultiformatMessageString().WithText(r.About))
	}
	open := slices.DeleteFunc(slices.Clone(d.Results), func(r Result) bool { return r.Status == reports.Passed })
	for _, r := range append(open, d.remarks()...) {
		level := "warning"
		switch r.Status {
		case reports.Failed:
			level = "error"
		case reports.Passed:
			level = "note"
		}
		file, from := place(d, r)
		run.CreateResultForRule(r.Rule).WithLevel(level).WithMessage(sarif.NewTextMessage(r.withNext())).
			WithPartialFingerprints(map[string]string{"pestleCheck/v1": r.Identity()}). // GitHub adds a hash of the line itself
			AddLocation(sarif.NewLocationWithPhysicalLocation(sarif.NewPhysicalLocation().
				WithArtifactLocation(sarif.NewSimpleArtifactLocation(file)).
				WithRegion(sarif.NewSimpleRegion(from, from))))
	}
	if err := sarif.NewReport().AddRun(run).PrettyWrite(w); err != nil {
		return fmt.Errorf("write SARIF: %w", err)
	}
	return nil
}

// Identity returns 16 hex digits that identify the result's rule and subject. The value is
// stable across decisions.
func (r Result) Identity() string {
	sum := sha256.Sum256([]byte(r.Rule + "\n" + r.Subject))
	return hex.EncodeToString(sum[:8])
}

// place returns the URI and line at which a scanner shows a result: the scenario file if
// there is one, otherwise the policy, or without one the first campaign.
func place(d Decision, r Result) (string, int) {
	if filepath.Ext(r.File) != "" {
		return page.Link(r.File), 1
	}
	if d.Policy == "" && len(d.Campaigns) > 0 {
		return page.Link(filepath.Join(d.Campaigns[0].Dir, result.Name)), 1
	}
	return page.Link(d.Policy), max(1, line(r.At))
}
