package gate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/reports/subject"
)

// Tested says what the runs of one scenario tested, and what they did not.
type Tested struct {
	Scenario  string           `json:"scenario"`
	World     string           `json:"world"`
	Overrides []string         `json:"overrides,omitempty"` // each as path=value
	Runs      int64            `json:"runs"`                // recent and distinct conclusive runs
	Faults    map[string]int64 `json:"faults,omitempty"`    // faults that took effect in them, by kind and role
	Subject   subject.Subject  `json:"subject"`
	Warnings  []string         `json:"warnings,omitempty"` // of the passed runs
	Assumes   []string         `json:"assumes,omitempty"`  // the client settings to which the results apply, such as acks=all

	Trials      int64 `json:"trials,omitempty"`       // of a sweep, without those of files.skip
	TrialsTried int64 `json:"trials_tried,omitempty"` // those of them that have a result
}

// Extent returns how much of the scenario ran, as in "20 conclusive runs" or "5 of 5,509 trials".
func (t Tested) Extent() string {
	if t.Trials > 0 {
		return result.TrialShare(t.TrialsTried, t.Trials)
	}
	return format.Counted(t.Runs, "conclusive run")
}

// runsCell is like Extent for a table whose heading names the runs.
func (t Tested) runsCell() string {
	if t.Trials > 0 {
		return t.Extent()
	}
	return format.Number(t.Runs)
}

// listTested returns an entry for each scenario and subject, apart from the controls.
func (g *evaluator) listTested() (list []Tested) {
	for _, same := range groupParts(g.counted, func(a, b part) bool { return a.sameAs(b) && a.tested().String() == b.tested().String() }) {
		first := same[0]
		t := Tested{Scenario: first.Name, World: first.World, Subject: first.tested(), Faults: map[string]int64{}}
		for _, setting := range first.in.Settings {
			t.Overrides = append(t.Overrides, subject.HideSecret(setting))
		}
		t.Runs, _ = countRuns(same)
		t.TrialsTried, t.Trials = countTrials(same)
		for _, s := range same {
			t.Subject.AddGaps(s.tested().Gaps...)
			for _, line := range s.Warnings.Lines() {
				if !slices.Contains(t.Warnings, line) {
					t.Warnings = append(t.Warnings, line)
				}
			}
			t.Assumes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Assumes, s.Assumes))))
			for name, times := range s.evidence.FaultsByRole {
				t.Faults[name] += times
			}
		}
		list = append(list, t)
	}
	return list
}

// Flags returns the overrides as on a command line.
func (t Tested) Flags() string {
	if len(t.Overrides) == 0 {
		return ""
	}
	return "--set " + strings.Join(t.Overrides, " --set ")
}

// FaultCounts lists the faults that took effect, as in "broker: kill 4, pause 1".
func (t Tested) FaultCounts() (lines []string) {
	byRole := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(t.Faults)) {
		kind, role, _ := strings.Cut(name, " on ")
		byRole[role] = append(byRole[role], kind+" "+format.Number(t.Faults[name]))
	}
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		lines = append(lines, role+": "+strings.Join(byRole[role], ", "))
	}
	return lines
}

// untested returns a subject with the gaps and caveats of all scenarios.
func (d Decision) untested() (all subject.Subject) {
	for _, t := range d.Tested {
		if t.Runs == 0 && !slices.ContainsFunc(d.Tested, func(o Tested) bool { return o.Scenario == t.Scenario && o.Runs > 0 }) {
			all.AddGaps(gap.New(gap.Missed, "scenario "+t.Scenario, "It has no run that counts."))
		}
		all.AddGaps(t.Subject.Gaps...)
		all.AddUnverified(t.Subject.Unverified...)
		all.AddRewritten(t.Subject.Rewritten...)
	}
	return all
}

// notTested returns the hazards that were not tested, and then the other gaps.
func (d Decision) notTested() (gaps []subject.Gap) {
	for _, t := range d.Hazards {
		unreached := t.Hazards.Unreached()
		for _, h := range t.Hazards.Untested() {
			if g := reports.HazardGap(h); !unreached.Has(h.Name) {
				g.Name = d.qualify(t.Kind, g.Name)
				gaps = append(gaps, g)
			}
		}
		if len(unreached) > 0 {
			gaps = append(gaps, gap.New(gap.Hazard, d.qualify(t.Kind, unreached.Names()), t.Hazards.WhyUnreached()))
		}
	}
	for _, g := range d.untested().Gaps {
		i := slices.IndexFunc(gaps, func(o subject.Gap) bool { return o.Cause == gap.Hazard && o.Name == g.Name })
		if i < 0 {
			gaps = append(gaps, g)
		} else { // a power loss that was replaced or left out says why its hazard is missing
			gaps[i] = g
		}
	}
	return gaps
}

// warnings returns the warnings of passed runs, each after its scenario's name.
func (d Decision) warnings() (list []string) {
	for _, t := range d.Tested {
		for _, warning := range t.Warnings {
			list = append(list, t.Scenario+": "+warning)
		}
	}
	return list
}

// assumes returns the client settings to which the results apply, or "".
func (d Decision) assumes() string {
	var all []string
	for _, t := range d.Tested {
		all = append(all, t.Assumes...)
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), "; ")
}

func markdownTested(b *strings.Builder, d Decision) {
	if len(d.Tested) == 0 {
		return
	}
	if d.DefaultPolicy != "" {
		fmt.Fprintf(b, "**Policy:** %s\n\n", page.MarkdownCodeCell(d.DefaultPolicy))
	}
	b.WriteString("| tested | scenario | settings | overrides | runs |\n|---|---|---|---|---|\n")
	for _, t := range d.Tested {
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s |\n", page.MarkdownCell(t.Subject.String()), page.MarkdownCell(t.Scenario+" in "+t.World),
			page.MarkdownCell(t.Subject.Configuration()), page.MarkdownCodeCell(t.Flags()), t.runsCell())
	}
	if clients := d.assumes(); clients != "" {
		fmt.Fprintf(b, "\n**Assumes:** %s\n", page.MarkdownCell(clients))
	}
	if hazards := d.testedHazards(); hazards != "" {
		fmt.Fprintf(b, "\n**Hazards tested:** %s\n", page.MarkdownCell(hazards))
	}
	for _, g := range d.notTested() {
		fmt.Fprintf(b, "\n**Not tested:** %s\n", page.MarkdownCell(g.String()))
	}
	if caveat := d.untested().Caveat(); caveat != "" {
		fmt.Fprintf(b, "\n%s\n", page.MarkdownCell(caveat))
	}
	for _, warning := range d.warnings() {
		fmt.Fprintf(b, "\n**Warning:** %s\n", page.MarkdownCell(warning))
	}
	b.WriteByte('\n')
}
