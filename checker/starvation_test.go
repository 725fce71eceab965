package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// starvedFor returns edits that starve a broker of CPU for the given ms out of every 100
// ms.
func starvedFor(ms int) (edits []string) {
	for at := 99; at < 20_000; at += 100 {
		edits = append(edits, fmt.Sprintf("+ %d h starved broker-1 defer=%d", at, ms))
	}
	return edits
}

// A deadline missed during CPU starvation is inconclusive. Other violations still fail, and
// so do missed deadlines under mild starvation.
func TestStarvationExemptsOnlyMissedDeadlines(t *testing.T) {
	doubted := map[string]bool{}
	for _, row := range violations {
		t.Run(row.name, func(t *testing.T) {
			if v := verdictOf(t, testConfig(), clean.edit(t, slices.Concat(row.edits, starvedFor(30))...).events(t)); v.Status != Fail {
				t.Errorf("starved a little: %s", explain(v))
			}
			v := verdictOf(t, testConfig(), clean.edit(t, slices.Concat(row.edits, starvedFor(70))...).events(t))
			p := v.property(t, row.slug)
			late := p.Class == Liveness && row.cause != "a broker crashed" && row.cause != "a broker exited unexpectedly"
			if late && (v.Status != Inconclusive || !strings.Contains(p.Reason, "was waiting for CPU")) || !late && v.Status != Fail {
				t.Errorf("starved: %s", explain(v))
			}
			doubted[row.slug] = doubted[row.slug] || late
		})
	}
	for _, entry := range Catalog() {
		if entry.Class == Liveness && !doubted[entry.Slug] && entry.Slug != Join && entry.Slug != AdminCalls { // see TestDiscoveryIsInconclusiveWithoutProof and TestStarvedAdminCall
			t.Errorf("nothing was late by %s", entry.Slug)
		}
	}
}

func TestDeadlineMetDuringStarvationPasses(t *testing.T) {
	if v := verdictOf(t, testConfig(), clean.edit(t, starvedFor(100)...).events(t)); v.Status != Pass {
		t.Error(explain(v))
	}
}

// Overlapping intervals of CPU starvation are counted once.
func TestStarvationOverlaps(t *testing.T) {
	var s starvation
	for _, each := range []stretch{{0, 10}, {20, 30}, {35, 40}, {25, 45}, {25, 45}} {
		s.add(each.from, each.to)
	}
	if got := s.within(5, 42); got != 5+22 {
		t.Errorf("%d of %v", got, s)
	}
}
