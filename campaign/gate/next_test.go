package gate

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
)

func decideOn(t *testing.T, allowed string, campaigns ...Campaign) Decision {
	t.Helper()
	p, err := Parse("gate.yaml", []byte("targets: [{kind: nats, properties: [no-data-loss], seeds: 4}]\n"+allowed))
	if err != nil {
		t.Fatal(err)
	}
	return Decide(p, campaigns, today)
}

func TestThePrintedWaiverMakesTheGateGreenAndOutlastsCleanRuns(t *testing.T) {
	failing := natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
		r[0].Outcome = reports.Failed
		r[0].Violations = []result.Violation{{Property: checker.NoDataLoss, Code: "acked-message-lost", Detail: "order 7 is gone"}, {Property: checker.ComesBack, Code: "broker-crashed"}}
	})
	results := decideOn(t, "", failing).Results
	red := results[0]
	if red.Diagnosis != "order 7 is gone" {
		t.Errorf("the diagnosis is %q", red.Diagnosis)
	}
	fill := strings.NewReplacer("NAME", "qa", "WHY", "known")
	if d := decideOn(t, "allowed:\n"+fill.Replace(results[1].Waiver), failing); d.Status != reports.Failed {
		t.Errorf("the waiver of the crash also allows the loss: %s", d.Reason)
	}
	allowed := "allowed:\n" + fill.Replace(red.Waiver+"\n"+results[1].Waiver)
	if d := decideOn(t, allowed, failing); d.Status != reports.Passed {
		t.Errorf("with the waiver %s: %s", red.Waiver, d.Reason)
	}
	clean := []Campaign{natsCampaign(1, nil), natsCampaign(5, nil), natsCampaign(9, nil)}
	if d := decideOn(t, allowed, clean...); d.Status != reports.Passed {
		t.Errorf("after 12 clean runs: %s", d.Reason)
	}
	if d := decideOn(t, strings.ReplaceAll(allowed, "}", ", one_in: 1}"), clean...); d.Results[0].Rule != ruleUnneeded {
		t.Errorf("a finding of every run is not fixed after 12 clean ones: %s", d.Reason)
	}
}

func TestRunsThatAvoidAKnownBugDoNotShowThatItIsFixed(t *testing.T) {
	avoid := func(s *subject.Subject, _ []result.Record) { s.AddGaps(subject.Gap{Name: "nats-7549"}) }
	const allowed = "allowed: [{scenario: orders, bug: nats-7549, one_in: 1, owner: qa, reason: upstream, until: fixed}]"
	if d := decideOn(t, allowed, natsCampaign(1, avoid), natsCampaign(5, avoid)); d.Status != reports.Passed {
		t.Error(d.Reason)
	}
}

func TestTheNextStepResumesACampaignThatCanRecover(t *testing.T) {
	const command = "pestle campaign orders.yaml --seeds 4 --out from-1"
	for want, first := range map[string]result.Record{
		"repeats these runs: pestle campaign orders.yaml --seeds 5": {Outcome: reports.HarnessError},
		"when it has more, resume the campaign":                     {Outcome: reports.Inconclusive, Overloaded: true},
		"pestle campaign orders.yaml --seeds 5 --out from-1":        {Outcome: reports.Inconclusive},
	} {
		c := natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
			r[0].Outcome = first.Outcome
			r[0].Overloaded = first.Overloaded
		})
		c.Command = command
		var steps []string
		for _, r := range decideOn(t, "", c).Results {
			steps = append(steps, r.Next)
		}
		if !strings.Contains(strings.Join(steps, "\n"), want) {
			t.Errorf("no step has %q: %q", want, steps)
		}
	}
}

func TestEveryFormatExplainsAFindingAndTheDecisionStaysTheSame(t *testing.T) {
	decide := func(x *reports.Explanation) Decision {
		return decideOn(t, "", natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
			r[0].Outcome = reports.Failed
			r[0].Hazards = []checker.Hazard{{Name: "power-loss", Tested: true}}
			r[0].Violations = []result.Violation{{Property: checker.NoDataLoss, Code: "acked-message-lost", Explanation: x}}
		}))
	}
	d := decide(&reports.Explanation{
		Headline: "NATS loses messages", Hints: []string{"Sync always"}, Suspects: []reports.NamedSuspect{{Text: "episode 7"}},
		HazardFailures: reports.HazardFailures{Failed: []string{"power-loss"}},
	})
	if plain := decide(nil); d.Status != plain.Status {
		t.Errorf("the status is %q, and without the explanation %q", d.Status, plain.Status)
	}
	for name, write := range map[string]func(io.Writer, Decision) error{"JUnit": JUnit, "Markdown": Markdown} {
		var b strings.Builder
		if err := write(&b, d); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"NATS loses messages", "episode 7", "Sync always", "(failed)"} {
			if !strings.Contains(strings.ReplaceAll(b.String(), `\`, ""), want) {
				t.Errorf("%s lacks %q:\n%s", name, want, &b)
			}
		}
	}
}

func TestNoFormatPromisesThatOneEpisodeFailsAlone(t *testing.T) {
	d := Decision{Status: reports.Failed, Results: []Result{{Status: reports.Failed, Next: "pestle replay runs/a --only episode-7"}}}
	html := func(w io.Writer, d Decision) error { return HTML(w, d, func(string) string { return "" }) }
	for name, write := range map[string]func(io.Writer, Decision) error{"the summary": Summary, "JUnit": JUnit, "Markdown": Markdown, "HTML": html} {
		var b strings.Builder
		if err := write(&b, d); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(b.String(), "may need more than this episode") {
			t.Errorf("%s lacks the hint:\n%s", name, &b)
		}
	}
}

func TestAllStepsThatRunACampaignAgainAgree(t *testing.T) {
	const command = "pestle campaign orders.yaml --seeds %d --parallel 1 --out nightly"
	c := &Campaign{Dir: "nightly", Campaign: result.Campaign{Command: fmt.Sprintf(command, 4), Seeds: 4}}
	other := "pestle campaign orders.yaml --seeds 4 --parallel 1 --out nightly-root"
	steps := func(asked ...string) (agreed []string) {
		var g evaluator
		for _, next := range asked {
			g.results = append(g.results, Result{Status: reports.Inconclusive, Next: next})
		}
		g.agreeOnRerun(c)
		for _, r := range g.results {
			agreed = append(agreed, r.Next)
		}
		return agreed
	}
	eight := fmt.Sprintf(command, 8)
	got := steps("resume: "+c.Command, "run more seeds: "+eight+"; or not", other)
	if want := []string{"resume: " + eight, "run more seeds: " + eight + "; or not", other}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	got = steps(c.afresh(), "run more seeds: "+eight)
	if want := "move nightly away, then run: " + eight; !slices.Equal(got, []string{want, want}) {
		t.Errorf("got %q, want %q twice", got, want)
	}
}

func TestASummaryHasAStepOnceWhateverTheOrderOfItsFlags(t *testing.T) {
	d := Decision{Status: reports.Inconclusive, Results: []Result{
		{Status: reports.Inconclusive, Next: "pestle campaign a --seeds 4 --world sim"},
		{Status: reports.Inconclusive, Next: "pestle campaign a --world sim --seeds 4", Accept: "accept: [power-loss]"},
	}}
	var b strings.Builder
	if err := Summary(&b, d); err != nil {
		t.Fatal(err)
	}
	if strings.Count(b.String(), "pestle campaign") != 1 {
		t.Errorf("the summary is:\n%s", &b)
	}
}

func TestASummaryHasNoStepThatAddsToTheWrongSubject(t *testing.T) {
	d := Decision{Status: reports.Failed, Results: []Result{
		{Status: reports.Failed, Rule: ruleSubject, Next: "run the campaign in a new directory, with --subject v2"},
		{Status: reports.Inconclusive, Next: "pestle campaign a --subject v1", Accept: "accept: [power-loss]"},
	}}
	var b strings.Builder
	if err := Summary(&b, d); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(b.String(), "--subject v2") || strings.Contains(b.String(), "--subject v1") {
		t.Errorf("the summary is:\n%s", &b)
	}
}
