package selftest

import (
	"fmt"
	"slices"
	"time"
)

// Blind holds the results for bugs whose author had not seen the harness. They were
// measured once, before anybody adapted the harness to them, so Record.Keep never replaces
// them.
type Blind struct {
	Date    string   `json:"date"`
	CPU     int64    `json:"cpu"` // CPU time budget for each bug, in ns
	Results []Result `json:"results"`
}

func (b Blind) has(name string) bool {
	return slices.ContainsFunc(b.Results, func(r Result) bool { return r.Bug == name })
}

// foundInTime reports whether a search found its bug within the budget. A search checks its
// budget only between campaigns, so it can find a bug later than that.
func (b Blind) foundInTime(r Result) bool { return r.Found && r.CPU <= b.CPU }

// summary returns the blind detection rate.
func (b Blind) summary() string {
	if len(b.Results) == 0 {
		return "not measured"
	}
	found := 0
	for _, r := range b.Results {
		if b.foundInTime(r) {
			found++
		}
	}
	return fmt.Sprintf("%d of %d (%.0f %%) within %.0f s of CPU time each", found, len(b.Results), 100*float64(found)/float64(len(b.Results)), time.Duration(b.CPU).Seconds())
}

// method returns the paragraph that says how the blind rate was measured.
func (b Blind) method() string {
	if len(b.Results) == 0 {
		return ""
	}
	return "A model that had read only the broker's source wrote these bugs, the first half in the delivery features, and they were frozen before any run. " +
		"`pestle selftest --scenarios hunt` searched for them once, with 0.5.0-dev on two busy cores, on " + b.Date + ". " +
		"Checks that were written with the misses in view do not change this result.\n\n"
}
