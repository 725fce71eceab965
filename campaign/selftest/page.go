package selftest

import (
	"fmt"
	"slices"
	"strings"

	"pestle/campaign/selftest/bugs"
)

// revertedPrefix starts the name of a real bug, whose patch undoes a fix.
const revertedPrefix = "reverted-"

// generatedText returns the generated part of ratesPage.
func (r Record) generatedText(list []bugs.Bug) string {
	var harmful, harmless []Result
	for _, b := range list {
		i := slices.IndexFunc(r.Results, func(x Result) bool { return x.Bug == b.Name })
		switch {
		case i < 0, strings.HasPrefix(b.Name, revertedPrefix), b.Effect == bugs.Unrepeatable:
		case b.Effect == bugs.Harmless:
			harmless = append(harmless, r.Results[i])
		default:
			harmful = append(harmful, r.Results[i])
		}
	}
	return r.rates(harmful, harmless)
}

// rates states the misses and the false alarms, and how they were measured.
func (r Record) rates(harmful, harmless []Result) string {
	missed := count(harmful, func(x Result) bool { return !x.Found })
	falseAlarms := count(harmless, func(x Result) bool { return x.Found })
	return fmt.Sprintf(`The checks were written with these bugs in view, so they are regression tests, and give no detection rate. Campaigns miss %d of the %d that have a result. Of %d changes that break no guarantee, %d raised a false alarm. The latest search was `+"`%s`"+`, on %s (%s).
`, missed, len(harmful), len(harmless), falseAlarms, r.Command, r.Date, r.Machine)
}

func count(list []Result, matches func(Result) bool) (n int) {
	for _, x := range list {
		if matches(x) {
			n++
		}
	}
	return n
}
