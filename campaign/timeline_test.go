package campaign

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/sim"
)

// The timelines of two messages can have simulator events in common, such as a process
// start or the arrival of a batch. Merging keeps one copy of each, preferring the copy that
// names the sending event (From).
func TestMerged(t *testing.T) {
	turn := history.Moment{Event: 1, Who: "broker-1", What: "start 1"}
	batch := history.Moment{Event: 7, Who: "broker-1", What: "network connection 5 brings producer-1-1 producer-1-2"}
	from := batch
	from.From = 4
	one := sim.Story{Moments: []history.Moment{turn, {Event: 3, What: "producer-1-1"}, batch}}
	two := sim.Story{Moments: []history.Moment{turn, {Event: 4, What: "producer-1-2"}, from}}
	want := []history.Moment{turn, {Event: 3, What: "producer-1-1"}, {Event: 4, What: "producer-1-2"}, from}
	if diff := cmp.Diff(want, mergeStories([]*sim.Story{&one, &two})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

const killBeforeConsuming = `name: tiny
worlds: [sim]
workload:
  producers: {count: 1, rate: 5/s}
  payload: 100
  channels: [{name: ordered}]
  consume: after-chaos
phases: {warm_up: {acks: 1}, chaos: 2s}
faults:
  - {kind: kill, target: broker, for: 100ms}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
`

// The report of a run that loses messages shows the timeline of one lost message. A passing
// run has no timeline.
func TestReportShowsTheFailureTimeline(t *testing.T) {
	for _, row := range []struct {
		durability string
		outcome    reports.Outcome
	}{{"memory", reports.Failed}, {"fsync", reports.Passed}} {
		scenario, err := scenarios.Parse("tiny.yaml", []byte(killBeforeConsuming), []string{"target.durability=" + row.durability})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(scenario, 1)
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		result, err := Run(t.Context(), plan, Options{World: WorldSim, Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if result.Outcome != row.outcome {
			t.Fatalf("durability %s, seed 1: %s, want %s: %s", row.durability, result.Outcome, row.outcome, result.File.Reason)
		}
		text, err := os.ReadFile(filepath.Join(dir, reports.ReportName))
		if err != nil {
			t.Fatal(err)
		}
		_, v, failed := reports.Subject(result.Verdict)
		drawn := strings.Contains(string(text), "broker-1 acknowledged message "+v.ID+", but channel &#34;"+v.Channel+"&#34; never received it.")
		if drawn != failed || drawn != (row.outcome == reports.Failed) {
			t.Errorf("durability %s, seed 1: the story of %s is told: %v", row.durability, v.ID, drawn)
		}
	}
}
