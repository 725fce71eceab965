package gate

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path/filepath"

	"github.com/owenrumney/go-sarif/v3/pkg/report/v210/sarif"

	"pestle/reports"
	"pestle/reports/page"
)

// SARIF writes what is not in order for code scanning. A result has the same rule
// and fingerprint in each decision, so that a scanner knows it again.
func SARIF(w io.Writer, d Decision) error {
	run := sarif.NewRun().WithTool(sarif.NewTool().WithDriver(sarif.NewToolComponent().WithName("Pestle")))
	for _, r := range Rules() {
		run.AddRule(r.Name).WithName(r.Name).WithDescription(r.About).
			WithShortDescription(sarif.NewMultiformatMessageString().WithText(r.About))
	}
	for _, r := range d.Results {
		if r.Status == reports.Passed {
			continue
		}
		level := "warning"
		if r.Status == reports.Failed {
			level = "error"
		}
		file, from := place(d, r)
		run.CreateResultForRule(r.Rule).WithLevel(level).WithMessage(sarif.NewTextMessage(r.withNext())).
			WithPartialFingerprints(map[string]string{"primaryLocationLineHash": r.Identity() + ":1"}). // the one that GitHub goes by
			AddLocation(sarif.NewLocationWithPhysicalLocation(sarif.NewPhysicalLocation().
				WithArtifactLocation(sarif.NewSimpleArtifactLocation(file)).
				WithRegion(sarif.NewSimpleRegion(from, from))))
	}
	if err := sarif.NewReport().AddRun(run).PrettyWrite(w); err != nil {
		return fmt.Errorf("write SARIF: %w", err)
	}
	return nil
}

// Identity names what a result is about: 16 hex digits, the same in each decision.
func (r Result) Identity() string {
	sum := sha256.Sum256([]byte(r.Rule + "\n" + r.Subject))
	return hex.EncodeToString(sum[:8])
}

// place is the URI and line that a scanner shows a result at: a scenario that is a
// file, or the policy.
func place(d Decision, r Result) (string, int) {
	if filepath.Ext(r.File) != "" {
		return page.Link(r.File), 1
	}
	return page.Link(d.Policy), max(1, line(r.At))
}
