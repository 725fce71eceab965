package shrink

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"pestle/campaign"
	"pestle/campaign/shrink/internal/testfile"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/scenarios"
)

// This file turns the result of a search with real processes into a scenario file.

// ScenarioName is the scenario file in the run directory of such a result.
const ScenarioName = "scenario.yaml"

// fileWriter returns a scenario file that resembles a plan, and the plan that the search runs for it.
type fileWriter func(scenarios.Plan) (*testfile.File, scenarios.Plan, error)

// fileWriterFor returns the writer of a search. The search uses the broker's recorded release. The file names
// a release only if the failing run's scenario did, so that it also tests the release with the fix.
func fileWriterFor(run failedRun, world, out string) fileWriter {
	return func(p scenarios.Plan) (*testfile.File, scenarios.Plan, error) {
		p.Target.Version = run.plan.Target.Version
		if p.Target.Image != "" { // a run finds the release in the image
			p.Target.Version = ""
		}
		file, err := testfile.New(p, world, filepath.Join(out, ScenarioName))
		if err != nil {
			return nil, p, err
		}
		return file, campaign.OnRecordedRelease(file.Plan, run.recorded), nil
	}
}

// writeScenario saves the result's scenario file, if it has one.
func (s *Shrunk) writeScenario(dir string) error {
	if s.file == nil {
		return nil
	}
	t := s.Plan.Target
	tested := cmp.Or(t.Image, t.Kind+" "+s.Final.Run.Environment.Target)
	text := s.file.Text(
		"Fails while this defect exists: "+format.Printable(s.Symptom.Fingerprint.String())+".",
		"It "+describeRate(s.Rate)+" of "+format.Printable(tested)+".",
	)
	if err := os.WriteFile(filepath.Join(dir, ScenarioName), text, 0o644); err != nil {
		return fmt.Errorf("write the scenario file: %w", err)
	}
	s.Report.Scenario = ScenarioName
	return nil
}

// describeRate returns a phrase such as "failed in 5 of 15 runs (33 %)".
func describeRate(r rate.Rate) string {
	phrase := fmt.Sprintf("failed in %d of %s", r.K, format.Counted(r.N, "run"))
	if r.K < r.N {
		phrase += fmt.Sprintf(" (%d %%)", (100*r.K+r.N/2)/r.N)
	}
	return phrase
}
