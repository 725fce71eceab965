package selftest

import (
	"fmt"
	"slices"
	"strings"

	"pestle/campaign/selftest/bugs"
	"pestle/checker"
)

// revertedPrefix starts the name of a real bug, whose patch undoes a fix.
const revertedPrefix = "reverted-"

// generatedText returns the generated part of ratesPage.
func (r Record) generatedText(list []bugs.Bug) string {
	var harmful, harmless []Result
	for _, b := range list {
		i := slices.IndexFunc(r.Results, func(x Result) bool { return x.Bug == b.Name })
		switch {
		case i < 0, r.Blind.has(b.Name), strings.HasPrefix(b.Name, revertedPrefix), b.Effect == bugs.Unrepeatable:
		case b.Effect == bugs.Harmless:
			harmless = append(harmless, r.Results[i])
		default:
			harmful = append(harmful, r.Results[i])
		}
	}
	return r.rates(harmful, harmless)
}

// rates states the detection rate, its limits, and how it was measured.
func (r Record) rates(harmful, harmless []Result) string {
	missed := count(harmful, func(x Result) bool { return !x.Found })
	falseAlarms := count(harmless, func(x Result) bool { return x.Found })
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

func count(list []Result, matches func(Result) bool) (n int) {
	for _, x := range list {
		if matches(x) {
			n++
		}
	}
	return n
}
