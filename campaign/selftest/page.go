package selftest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/campaign/selftest/bugs"
	"pestle/checker"
	"pestle/internal/format"
)

// measured is a planted bug together with its recorded result.
type measured struct {
	bugs.Bug
	Result
}

// pages returns the generated text of ratesPage and of bugsPage, by their paths.
func (r Record) pages(list []bugs.Bug) map[string]string {
	var harmful, unrepeatable, harmless []measured
	var reverted, unmeasured []bugs.Bug
	for _, b := range list {
		switch i := slices.IndexFunc(r.Results, func(x Result) bool { return x.Bug == b.Name }); {
		case r.Blind.has(b.Name):
		case strings.HasPrefix(b.Name, revertedPrefix):
			reverted = append(reverted, b)
		case i < 0:
			unmeasured = append(unmeasured, b)
		case b.Effect == bugs.Harmless:
			harmless = append(harmless, measured{b, r.Results[i]})
		case b.Effect == bugs.Unrepeatable:
			unrepeatable = append(unrepeatable, measured{b, r.Results[i]})
		default:
			harmful = append(harmful, measured{b, r.Results[i]})
		}
	}
	return map[string]string{
		ratesPage: r.rates(harmful, harmless),
		bugsPage: bugsIntroduction + r.Blind.section(list) + revertedSection(reverted) + missedSection(harmful) + unrepeatableSection(unrepeatable) +
			harmlessSection(harmless) + ablationTable(r.Ablations) + r.exploredSection() + unmeasuredSection(unmeasured),
	}
}

const bugsIntroduction = `# Planted bugs

<!-- Generated from campaign/selftest/record.json by: .ci/run fix -->

These are the results for single bugs. The [track record](../results/track-record.md#planted-bugs) has the rate and the method, and [list.yaml](../../campaign/selftest/bugs/list.yaml) describes every bug.
`

// rates states the detection rate, its limits, and how it was measured.
func (r Record) rates(harmful, harmless []measured) string {
	missed := count(harmful, func(m measured) bool { return !m.Found })
	falseAlarms := count(harmless, func(m measured) bool { return m.Found })
	byInvariants := 0
	for _, result := range r.Blind.Results {
		if r.Blind.foundInTime(result) && result.Property == checker.Invariants {
			byInvariants++
		}
	}
	return fmt.Sprintf(`Of the bugs that were planted blind, it found **%s**. That is the estimate for new code, although so small a sample is uncertain by about 20 percentage points. It holds for bugs that a model thinks of; the [reverted fixes](#reverted-fixes) are real ones. It says little about other brokers: the property `+"`invariants`"+`, almost all of which exists only in the simulator, found %d of these bugs.

%sThe checks were written with further planted bugs in view. Those are regression tests, and give no detection rate. Campaigns miss %d of the %d that have a result. Of %d changes that break no guarantee, %d raised a false alarm. The latest search was `+"`%s`"+`, on %s (%s).
`, r.Blind.summary(), byInvariants, r.Blind.method(), missed, len(harmful), len(harmless), falseAlarms, r.Command, r.Date, r.Machine)
}

func missedSection(harmful []measured) string {
	var rows strings.Builder
	for _, m := range harmful {
		if m.Found {
			continue
		}
		why := cmp.Or(m.Missed, "Not investigated yet.")
		if m.Broken > 0 {
			why += fmt.Sprintf(" %s ended in a harness error, which does not count as detection.", format.Counted(m.Broken, "run"))
		}
		if m.UnitTests == findIt {
			why += " The broker's unit tests find it."
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s | %s, %s |\n", m.Name, m.Does, why, format.Counted(m.Runs, "run"), m.cpuTime())
	}
	return section("Missed", "The last column has the runs and the CPU time that were spent on each bug. Some reasons come from reading the code, not from runs. A longer search might find the bugs that are rarely triggered.\n\n"+
		"| bug | effect | why it is missed | searched for |\n|---|---|---|---|\n", rows.String())
}

func unrepeatableSection(list []measured) string {
	var rows strings.Builder
	for _, m := range list {
		outcome := "missed in " + format.Counted(m.Runs, "run")
		if m.Found {
			outcome = fmt.Sprintf("found at seed %d of `%s`", m.Seed, m.Scenario)
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s |\n", m.Name, m.Does, outcome)
	}
	return section("Nondeterminism", "These changes harm no client, so they count as neither found nor missed. A campaign detects such a change when it repeats a simulated run and gets a different trace.\n\n"+
		"| change | effect | result |\n|---|---|---|\n", rows.String())
}

func harmlessSection(list []measured) string {
	var rows strings.Builder
	for _, m := range list {
		outcome := "no violation in " + format.Counted(m.Runs, "run")
		if m.Found {
			outcome = fmt.Sprintf("**false positive: `%s` at seed %d of `%s`**", m.Property, m.Seed, m.Scenario)
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s |\n", m.Name, m.Does, outcome)
	}
	return section("Harmless changes", "These changes break no guarantee, so any violation would be a false positive.\n\n| change | effect | result |\n|---|---|---|\n", rows.String())
}

// revertedPrefix starts the name of a real bug, whose patch undoes a fix.
const revertedPrefix = "reverted-"

func revertedSection(list []bugs.Bug) string {
	return effectsSection("Reverted fixes", "Each patch undoes the fix of a real bug. The [track record](../results/track-record.md#reverted-fixes) says which of them `hunt` finds.", list)
}

func unmeasuredSection(list []bugs.Bug) string {
	return effectsSection("Not measured yet", "These bugs count as neither found nor missed.", list)
}

// effectsSection returns a section that describes bugs without their results.
func effectsSection(title, introduction string, list []bugs.Bug) string {
	var rows strings.Builder
	for _, b := range list {
		fmt.Fprintf(&rows, "| `%s` | %s |\n", b.Name, b.Does)
	}
	return section(title, introduction+"\n\n| bug | effect |\n|---|---|\n", rows.String())
}

// section returns a Markdown section with a table, or "" if the table has no rows.
func section(title, head, rows string) string {
	if rows == "" {
		return ""
	}
	return "\n## " + title + "\n\n" + head + rows
}

// cpuTime formats the CPU time of the search in whole seconds.
func (r Result) cpuTime() string {
	if time.Duration(r.CPU) < time.Second {
		return "< 1 s"
	}
	return fmt.Sprintf("%.0f s", time.Duration(r.CPU).Seconds())
}

func count(list []measured, matches func(measured) bool) (n int) {
	for _, m := range list {
		if matches(m) {
			n++
		}
	}
	return n
}
