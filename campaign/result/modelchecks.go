package result

import (
	"fmt"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
)

// ModelChecks counts the reference model's checks of retries and of the owners of ordered
// partitions, and those of them that a fault made exempt.
type ModelChecks struct {
	Retries       int64 `json:"retries"`        // the reference model's checks of retries
	RetriesExempt int64 `json:"retries_exempt"` // those of them that faults made exempt
	Owners        int64 `json:"owners"`         // its checks of owners
	OwnersExempt  int64 `json:"owners_exempt"`  // those of them that faults made exempt
}

// ModelChecksOf returns the counts of one run.
func ModelChecksOf(v checker.Verdict) (m ModelChecks) {
	for _, p := range v.Properties {
		switch p.Slug {
		case checker.RetrySpacing:
			m.RetriesExempt = p.Counters["retries-exempt"]
			m.Retries = p.Counters["retries-checked"] + m.RetriesExempt
		case checker.OneOwner:
			m.OwnersExempt = p.Counters["deliveries-exempt"]
			m.Owners = p.Counters["deliveries-checked"] + m.OwnersExempt
		}
	}
	return m
}

func (m *ModelChecks) add(o ModelChecks) {
	*m = ModelChecks{m.Retries + o.Retries, m.RetriesExempt + o.RetriesExempt, m.Owners + o.Owners, m.OwnersExempt + o.OwnersExempt}
}

// print writes a line with the exempt shares, unless there was no check.
func (m ModelChecks) print(b *strings.Builder) {
	var shares []string
	add := func(exempt, all int64, noun string) {
		if all > 0 {
			permille := (1000*exempt + all/2) / all
			shares = append(shares, fmt.Sprintf("%d.%d%% of %s", permille/10, permille%10, format.Counted(all, noun)))
		}
	}
	add(m.RetriesExempt, m.Retries, "retry check")
	add(m.OwnersExempt, m.Owners, "ownership check")
	if len(shares) > 0 {
		fmt.Fprintf(b, "  exempt because of faults: %s\n", strings.Join(shares, ", "))
	}
}
