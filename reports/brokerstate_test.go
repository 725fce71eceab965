package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/gap"
	"pestle/reports/evidence"
	"pestle/reports/figures"
)

func withState(s *synthetic) *synthetic {
	s.run.BrokerState = &BrokerState{
		Origin: boot,
		Snapshots: []evidence.Snapshot{
			{T: 3 * second, Reason: "when acks had stopped", Nodes: []evidence.NodeView{
				{Process: "broker-1", Summary: []string{"leader <none>", "unacked 3"}},
				{Process: "broker-2", Summary: []string{"leader <none>", "unacked 0"}},
				{Process: "broker-3", Error: "connection refused"},
			}},
			{T: 60 * second, Reason: "at the end of the run", Nodes: []evidence.NodeView{{Process: "broker-1", Summary: []string{"all is well"}}}},
		},
		Compared: []string{"consumer a", "stream orders"},
		Differences: []evidence.Difference{{Of: "stream orders", Kind: evidence.Apart, Copies: []evidence.Copy{
			{Process: "broker-1", Position: "sequence 9"}, {Process: "broker-2", Position: "sequence 7"},
		}}},
	}
	return s
}

func TestTheViewClosestToTheViolationIsShown(t *testing.T) {
	s := withState(small())
	want := `The brokers' own view when acks had stopped (3.000 s):
  broker-1, broker-2:
    leader <none>
  broker-1:
    unacked 3
  broker-2:
    unacked 0
  broker-3:
    no answer: connection refused
`
	if text := summaryText(t, s.run, s.verdict, SummaryOptions{Verbose: true}); !strings.Contains(text, want) || strings.Contains(text, "all is well") {
		t.Errorf("the summary is:\n%s", text)
	}
	content, err := render("runs/x", s.run, s.plan, s.verdict, s.extract(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"open>\n<summary>When acks had stopped", "leader &lt;none&gt;", "all is well", "agreed on: consumer a."} {
		if !strings.Contains(string(content), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestAPassingRunWarnsAboutReplicasThatDiffer(t *testing.T) {
	s := withState(small())
	text := summaryText(t, s.run, checker.Verdict{Status: checker.Pass}, SummaryOptions{})
	if !strings.HasPrefix(text, "PASS") || !strings.Contains(text, "The replicas of stream orders differ") || strings.Contains(text, "own view") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestAPossibleLossComesBeforeTheBusyMachine(t *testing.T) {
	run, verdict := everyPropertyPasses()
	run.Skipped = []gap.Gap{gap.New(gap.Unavailable, gap.BusyMachine, "the machine was too busy for a verdict")}
	run.Figures = &figures.Figures{Acked: 1237}
	run.BrokerState = &BrokerState{Snapshots: []evidence.Snapshot{{Nodes: []evidence.NodeView{{Process: "broker-1", Summary: []string{"stream orders: 0 messages"}}}}}}
	for i := range verdict.Properties {
		if p := &verdict.Properties[i]; p.Slug == checker.NoDataLoss {
			p.Status, p.Reason, p.Counters = checker.Inconclusive, "9 acked messages may be lost", map[string]int64{"messages-undelivered": 9}
		}
	}
	verdict.Status, verdict.Reason = checker.Inconclusive, "no-data-loss: 9 acked messages may be lost"
	text := summaryText(t, run, verdict, SummaryOptions{})
	before, _, blamesMachine := strings.Cut(text, "too busy")
	if !blamesMachine || !strings.Contains(text, "stream orders: 0 messages") || !strings.Contains(before, "cause      no-data-loss: 9 acked") {
		t.Errorf("the summary is\n%s", text)
	}
}
