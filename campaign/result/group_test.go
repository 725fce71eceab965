package result

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/internal/testsize"
	"pestle/reports"
)

// Symptoms used in the test tables, as property/cause.
const (
	loss     = checker.NoDataLoss + "/acked and gone"
	requeued = checker.NoDataLoss + "/given back and gone"
	order    = checker.MessageOrdering + "/overtaken"
	corrupt  = checker.NoDataCorruption + "/other bytes"
	late     = checker.ConsumerProgress + "/late"
	unacked  = checker.ProducerProgress + "/no ack"
	again    = checker.DeliveryGuarantee + "/again" // a safety property that checker.Catalog lists near its end
)

// Each cause is a finding with all runs that show it, whatever the other runs show.
func TestFindings(t *testing.T) {
	for _, c := range []struct {
		name string
		runs []string // symptoms of each run, comma-separated; "" is a passing run
		want []string // each finding, as formatted by the function described
	}{
		{"nothing failed", repeat(3, ""), nil},
		{"one cause in every run", repeat(50, loss), []string{loss + " 50"}},
		{"two causes, never in one run", append(repeat(30, loss), repeat(2, corrupt)...), []string{loss + " 30", corrupt + " 2"}},
		{"a cause only beside another", append(repeat(43, loss), repeat(7, late+","+loss)...),
			[]string{loss + " 50 + " + late + " 7", late + " 7 secondary + " + loss + " 7 (43)"}},
		{"a cause that came alone once", append(repeat(9, loss), loss+","+late, late),
			[]string{loss + " 10 + " + late + " 1 (1)", late + " 2 + " + loss + " 1 (9)"}},
		{"a rare loss beside a frequent cause", append(repeat(5, order), order+","+loss),
			[]string{loss + " 1 + " + order + " 1 (5)", order + " 6 + " + loss + " 1"}},
		{"two causes of one property", append(repeat(2, loss), repeat(3, requeued)...), []string{requeued + " 3", loss + " 2"}},
		{"equally often: the first of the catalog", []string{order, corrupt}, []string{corrupt + " 1", order + " 1"}},
		{"safety before liveness", []string{unacked, unacked, again}, []string{again + " 1", unacked + " 2"}},
	} {
		records := failing(c.runs)
		if diff := cmp.Diff(c.want, described(findingsOf(records))); diff != "" {
			t.Errorf("%s:\n%s", c.name, diff)
		}
	}
}

// The findings do not depend on the order in which runs finished.
func TestFindingsDoNotDependOnOrder(t *testing.T) {
	runs := append(repeat(40, loss), repeat(7, loss+","+late)...)
	runs = append(runs, repeat(3, unacked)...)
	runs = append(runs, corrupt, corrupt+","+unacked, "")
	records := failing(runs)
	want := Summarize(about(60), records)
	for seed := range testsize.Pick(1, testsize.Choose[uint64](5, 20)) {
		shuffled := slices.Clone(records)
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(shuffled), func(i, j int) {
			shuffled[i], shuffled[j] = shuffled[j], shuffled[i]
		})
		if diff := cmp.Diff(want, Summarize(about(60), shuffled)); diff != "" {
			t.Fatalf("shuffled with seed %d:\n%s", seed, diff)
		}
	}
}

// Each distinct failure has two example runs: the one with the lowest seed and the one with
// the fewest events.
func TestExamples(t *testing.T) {
	records := failing([]string{late, loss, loss, late + "," + loss, loss})
	for i, n := range []uint64{50, 300, 100, 400, 200} {
		records[i].Events = n
	}
	f := findingsOf(records)[0]
	if f.Rate.K != 4 || f.First.Seed != 2 || f.Shortest.Seed != 3 {
		t.Errorf("%d runs, first seed %d, want 2; shortest %d, want 3", f.Rate.K, f.First.Seed, f.Shortest.Seed)
	}
	if f.First.Command != "run tiny 2" || f.First.Detail != "detail of "+loss {
		t.Errorf("the first: command %q, detail %q", f.First.Command, f.First.Detail)
	}
}

// Each finding is shrunk from a run of its own.
func TestShortestRunHasNoEarlierFinding(t *testing.T) {
	records := failing([]string{order, order, order + "," + loss, order + "," + loss})
	for i, n := range []uint64{500, 300, 40, 35} {
		records[i].Events = n
	}
	list := findingsOf(records)
	if list[0].Shortest.Seed != 4 || list[1].Shortest.Seed != 2 {
		t.Errorf("the shortest runs are %d and %d, want 4 for the loss and 2 for the order", list[0].Shortest.Seed, list[1].Shortest.Seed)
	}
}

// A finding's rate counts only runs with a verdict, both overall and per scenario.
func TestRates(t *testing.T) {
	a := about(10)
	a.Scenarios = append(a.Scenarios, Asked{Name: "other", World: "sim"})
	records := failing([]string{"", loss, "", ""})
	records[3].Outcome = reports.HarnessError
	other := failing([]string{"", loss, loss, "", ""})
	for i := range other {
		other[i].Scenario = "other"
	}
	f := Summarize(a, append(other, records...)).Findings[0]
	got := fmt.Sprint(f.Rate.K, " of ", f.Rate.N)
	for _, w := range f.PerWhere {
		got += fmt.Sprint(", ", w.Scenario, " ", w.Rate.K, " of ", w.Rate.N)
	}
	if want := "3 of 8, tiny 1 of 3, other 2 of 5"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if f.First.Scenario != "tiny" {
		t.Errorf("first in %s, want the scenario that was named first", f.First.Scenario)
	}
}

func repeat(n int, symptoms string) []string { return slices.Repeat([]string{symptoms}, n) }

func findingsOf(records []Record) []Finding {
	return Summarize(about(uint64(len(records))), records).Findings
}

// described formats findings in the short form that the test tables use.
func described(list []Finding) []string {
	var out []string
	for _, f := range list {
		text := fmt.Sprintf("%s/%s %d", f.Property, f.Cause, f.Rate.K)
		if f.IsSecondary() {
			text += " secondary"
		}
		for _, s := range f.AlsoSeen {
			text += fmt.Sprintf(" + %s/%s %d", s.Property, s.Cause, s.Runs)
			if s.Alone > 0 {
				text += fmt.Sprintf(" (%d)", s.Alone)
			}
		}
		out = append(out, text)
	}
	return out
}
