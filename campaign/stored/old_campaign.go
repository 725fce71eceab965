package stored

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/campaign/result"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports/subject"
)

// upgradeCampaign adds to a summary what the release that wrote it did not record.
func upgradeCampaign(dir string, c *result.Campaign) error {
	lacksTarget := slices.ContainsFunc(c.Scenarios, func(s result.Scenario) bool { return s.Target == "" })
	lacksSubject := slices.ContainsFunc(c.Scenarios, func(s result.Scenario) bool { return s.Subject == nil })
	var records []result.Record
	var err error
	groupsCauses := len(c.Findings) > 0 && c.Findings[0].WorstIn == 0
	if lacksTarget || lacksSubject || groupsCauses || c.MixesEvidence() {
		_, records, err = Records(dir) // only deriveTotals cannot do without them
	}
	if lacksTarget {
		if err != nil {
			return err
		}
		deriveTotals(dir, c, records)
	}
	if c.MixesEvidence() {
		separateEvidence(c, records)
	}
	if groupsCauses {
		separateCauses(c, records)
	}
	for i := range c.Scenarios {
		s := &c.Scenarios[i]
		if s.Subject == nil {
			deriveSubject(dir, s, records)
		}
		correctInstalled(s.Subject)
		s.Hazards = s.Decide(upgradeHazards(s.Hazards))
		if s.Conclusive != nil {
			s.Conclusive.Hazards = s.Decide(upgradeHazards(s.Conclusive.Hazards))
		}
	}
	return nil
}

// deriveTotals adds what release 0.1.0 did not write: the target, the faults, the slowest recovery and
// the time of the newest run.
func deriveTotals(dir string, c *result.Campaign, records []result.Record) {
	derived := result.Summarize(result.About{
		From: c.From, Seeds: c.Seeds, Scenarios: AskedOf(*c), Reproduce: func(int, uint64) string { return "" },
	}, records)
	for i := range c.Scenarios {
		s := &c.Scenarios[i]
		s.Target, s.Faults, s.Recovery = targetOf(dir, *s, records), derived.Scenarios[i].Faults, derived.Scenarios[i].Recovery
		s.Unrecorded = []string{result.MeasureAcks, result.MeasureLatency}
		if j := slices.IndexFunc(c.Recoveries, func(r result.Recovery) bool { return r.Scenario == s.Name }); j >= 0 {
			s.Recovery = &c.Recoveries[j] // use the copy of this recovery that includes the command to reproduce it
		}
	}
	// Estimate the time of the newest run from the start time. That is valid only if some
	// runs finished after the campaign was last started.
	if started, err := time.Parse(time.RFC3339, c.Started); err == nil && c.Throughput.Runs > 0 {
		c.Newest = started.Add(time.Duration(c.Throughput.Elapsed)).UTC().Format(time.RFC3339)
	}
}

// targetOf returns the kind of system that a scenario tested, or "", for a campaign
// written by Pestle's first release, which did not record it. That release simulated only
// Pestle's own broker, and saved the plan of every run that was not simulated.
func targetOf(dir string, s result.Scenario, records []result.Record) string {
	if worlds.IsSimulated(s.World) {
		return "pestle"
	}
	for _, r := range records {
		if r.Scenario != s.Name || r.Dir == "" {
			continue
		}
		var plan struct{ Target struct{ Kind string } }
		text, err := os.ReadFile(rundir.Plan(filepath.Join(dir, r.Dir)))
		if err == nil && json.Unmarshal(text, &plan) == nil {
			return plan.Target.Kind
		}
	}
	return ""
}

// separateEvidence sets Scenario.Conclusive from the campaign's records. It skips a scenario
// whose records do not add up to its run counts.
func separateEvidence(c *result.Campaign, records []result.Record) {
	about := result.About{From: c.From, Seeds: c.Seeds, Reproduce: func(i int, seed uint64) string {
		return result.RunCommand(c.Scenarios[i].File, c.Scenarios[i].World, seed, c.Settings)
	}}
	for _, s := range c.Scenarios {
		about.Scenarios = append(about.Scenarios, result.Asked{Name: s.Name, World: s.World})
	}
	for i, derived := range result.Summarize(about, records).Scenarios {
		if derived.Runs == c.Scenarios[i].Runs {
			c.Scenarios[i].Conclusive = derived.Conclusive
		}
	}
}

// deriveSubject gives a scenario of release 0.4.0 or earlier the subject that its runs show.
func deriveSubject(dir string, s *result.Scenario, records []result.Record) {
	s.Subject = &subject.Subject{System: s.Target, Unverified: []string{"the programs of campaigns by earlier releases of Pestle"}}
	s.Unrecorded = append(s.Unrecorded, result.MeasureRoles)
	var versions []string
	for _, r := range records {
		var own subject.Subject
		if own.AddReportedVersion(r.Version); r.Scenario != s.Name || own.Version == "" {
			continue
		}
		versions = append(versions, own.Version)
		if plan, err := ReadPlan(filepath.Join(dir, r.Dir)); err == nil { // the run may have been deleted
			s.Subject.AddGaps(plan.Gaps()...)
		}
	}
	slices.Sort(versions)
	s.Subject.Version = strings.Join(slices.Compact(versions), result.VersionSeparator)
}

// correctInstalled undoes a mistake of release 0.5.0, which took the other folders of a project for
// installed software.
func correctInstalled(s *subject.Subject) {
	for i, p := range s.Parts {
		if strings.Contains(p.Name, "file ../") {
			s.Parts[i].Installed = false
		}
	}
}
