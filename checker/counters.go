package checker

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// counts holds the coverage counters of one property, keyed by Counter.Code.
type counts map[string]int64

// Counter describes one coverage counter, which measures how much evidence a property saw.
// Only Label and Singular may change from one release to the next.
//
// A Code that ends with a hyphen stands for one counter per fault kind. The name of the
// kind completes its Code, Label and Singular.
type Counter struct {
	Property string // Slug of the property that the counter belongs to.
	Code     string // key in Property.Counters; unique within the property
	Label    string // Human-readable text, printed after the number.
	Singular string // Replaces Label if the number is 1.
}

// InBytes reports whether the counter's value is a size in bytes.
func (c Counter) InBytes() bool { return strings.HasSuffix(c.Code, "-bytes") }

// Counters returns every coverage counter, in the order of the catalog. Within a property,
// the most informative counter comes first.
func Counters() (list []Counter) {
	for _, p := range new(Checker).properties() {
		list = append(list, p.counters...)
	}
	return list
}

// Count is the value of one counter in one run.
type Count struct {
	Counter
	Value int64
}

// Counts returns the property's coverage counters, in the order of Counters. A counter that
// Counters does not list has its stored name as code and label.
func (p Property) Counts() []Count { return p.countsIn(Counters()) }

// Count returns the value of the counter with this code, or 0 if there is none.
func (p Property) Count(code string) int64 {
	for _, c := range p.Counts() {
		if c.Code == code {
			return c.Value
		}
	}
	return 0
}

func (p Property) countsIn(counters []Counter) []Count {
	var list []Count
	rank := map[string]int{} // index in counters, by code
	for _, stored := range slices.Sorted(maps.Keys(p.Counters)) {
		found := Counter{Property: p.Slug, Code: stored, Label: stored, Singular: stored}
		rank[stored] = len(counters)
		for i, c := range counters {
			kind, begins := strings.CutPrefix(stored, c.Code)
			if c.Property == p.Slug && begins && (kind != "") == strings.HasSuffix(c.Code, "-") {
				found = Counter{p.Slug, c.Code + kind, c.Label + kind, c.Singular + kind}
				rank[found.Code] = i
				break
			}
		}
		list = append(list, Count{found, p.Counters[stored]})
	}
	slices.SortStableFunc(list, func(a, b Count) int { return cmp.Compare(rank[a.Code], rank[b.Code]) })
	return list
}
