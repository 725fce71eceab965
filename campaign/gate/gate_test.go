package gate

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/owenrumney/go-sarif/v3/pkg/report/v210/sarif"
	"github.com/xeipuuv/gojsonschema"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/form/formtest"
	"pestle/internal/rate"
	"pestle/internal/testsize"
	"pestle/reports"
	"pestle/reports/figures"
)

const policy = `targets:
  - kind: pestle
    seeds: 100
    properties: [no-data-loss, message-ordering]
`

const (
	lost      = "acked but neither consumed nor stored"
	exception = `allowed:
  - finding: "%s"
    scenario: swarm
    owner: jo
    reason: the next release fixes it
    until: %s
    one_in: %d
`
	control = `controls:
  - {scenario: swarm, set: target.durability=memory, property: no-data-loss}
`
)

var today = time.Date(2026, 12, 17, 23, 59, 0, 0, time.UTC)

// allowing returns the test policy plus an exception for the data loss finding.
func allowing(until string, oneIn int) string {
	return policy + fmt.Sprintf(exception, result.Fingerprint(checker.NoDataLoss, lost), until, oneIn)
}

// swarm returns a passing campaign of the scenario "swarm", with 100 seeds against Pestle's
// broker, after applying the given changes.
func swarm(change ...func(*Campaign)) Campaign {
	c := Campaign{Dir: "night", Campaign: result.Campaign{
		Command: "pestle campaign swarm --seeds 100 --out night", From: 1, Seeds: 100, Newest: "2026-12-17T03:00:00Z", Settings: []string{},
		Scenarios: []result.Scenario{{
			Name: "swarm", File: "scenarios/swarm.yaml", World: "sim", Target: "pestle", Acks: 5000,
			Hazards:  reports.Hazards{crashTested},
			Faults:   []result.FaultCount{{Kind: "kill", Planned: 60, Effective: 50}},
			Recovery: &result.Recovery{Kind: "kill", Took: 2_000_000_000, Command: "pestle run swarm --seed 5"},
			Figures:  &figures.Figures{},
			Latency:  &result.Latency{P99: 300_000_000, Command: "pestle run swarm --seed 6"},
		}},
	}}
	for _, f := range change {
		f(&c)
	}
	s := &c.Scenarios[0]
	if s.Runs.Done == 0 {
		s.Runs = result.Outcomes{Done: 100, Passed: 100}
	}
	if s.Properties == nil {
		s.Properties = []result.Property{{Slug: checker.NoDataLoss, Passed: s.Runs.Done - s.Runs.HarnessError}, {Slug: checker.MessageOrdering, Passed: s.Runs.Done - s.Runs.HarnessError}}
	}
	c.Runs = s.Runs
	return c
}

// loses returns a change that makes k runs of a campaign lose messages.
func loses(k int64) func(*Campaign) {
	return func(c *Campaign) {
		s := &c.Scenarios[0]
		s.Runs = result.Outcomes{Done: 100, Passed: 100 - k, Failed: k}
		s.Properties = []result.Property{{Slug: checker.NoDataLoss, Passed: 100 - k, Failed: k}, {Slug: checker.MessageOrdering, Passed: 100}}
		c.Findings = []result.Finding{{
			Fingerprint: result.Fingerprint(checker.NoDataLoss, lost), Property: checker.NoDataLoss, Cause: lost, Rate: rate.Of(k, 100),
			PerWhere: []result.Where{{Scenario: "swarm", Rate: rate.Of(k, 100)}}, First: result.Example{Scenario: "swarm", Command: "pestle run swarm --seed 9"},
		}}
	}
}

func broken(c *Campaign) {
	c.Scenarios[0].Runs.HarnessError, c.Scenarios[0].Runs.Done = 1, 101
	c.HarnessErrors = []result.Reason{{Scenario: "swarm", Example: "no disk", Command: "pestle run swarm --seed 7"}}
}

// processes returns a change that marks a campaign as run with real processes and sets its
// start time.
func processes(started string) func(*Campaign) {
	return func(c *Campaign) { c.Scenarios[0].World, c.Started = "process", started }
}

func unsafe(c *Campaign) { c.Settings = []string{"target.durability=memory"}; c.Dir = "control" }

func properties(list ...result.Property) func(*Campaign) {
	return func(c *Campaign) { c.Scenarios[0].Properties = list }
}

// TestDecide checks the gate's exit code and first result in each situation.
func TestDecide(t *testing.T) {
	with := func(line string) string { return policy + "    " + line + "\n" }
	whole := func(change ...func(*Campaign)) []Campaign { return []Campaign{swarm(change...)} }
	known := func(c *Campaign) {
		loses(3)(c)
		c.Findings = append(c.Findings, result.Finding{
			Fingerprint: result.Fingerprint(checker.MessageOrdering, "swapped"), Property: checker.MessageOrdering, Cause: "swapped",
			PerWhere: []result.Where{{Scenario: "swarm", Rate: rate.Of(2, 100)}}, First: result.Example{Scenario: "swarm", Command: "pestle run swarm --seed 8"},
		})
	}
	for _, c := range []struct {
		name      string
		policy    string
		campaigns []Campaign
		code      int
		rule      string // expected rule of the first result
		text      string // expected substring of the first result's subject and text
	}{
		{"all is well", policy, whole(), 0, "", ""},
		{"a new finding", policy, whole(loses(3)), 1, "finding", lost + ", in 3 of 100 runs"},
		{"a new finding beside a broken harness", policy, whole(loses(3), broken), 1, "finding", lost},
		{"a broken harness", policy, whole(broken), 2, "harness", "swarm: the harness failed in 1 of 101 runs: no disk"},
		{"a broken harness and too few seeds", strings.Replace(policy, "100", "500", 1), whole(broken), 2, "harness", "no disk"},

		{"too few seeds", strings.Replace(policy, "100", "101", 1), whole(), 3, "seeds", "pestle: 100 conclusive runs (minimum 101)"},
		{"a property that is mostly inconclusive", policy, whole(properties(result.Property{Slug: checker.NoDataLoss, Passed: 100}, result.Property{Slug: checker.MessageOrdering, Passed: 10, Inconclusive: 90})),
			3, "property", "pestle message-ordering: checked in 10 runs (minimum 100); inconclusive in 90 runs"},
		{"a property that is always inconclusive", policy, whole(properties(result.Property{Slug: checker.NoDataLoss, Passed: 100}, result.Property{Slug: checker.MessageOrdering, Inconclusive: 100})),
			3, "property", "checked in 0 runs"},
		{"a property that is not promised", policy, whole(properties(result.Property{Slug: checker.NoDataLoss, Passed: 100}, result.Property{Slug: checker.MessageOrdering, NotApplicable: 100})),
			1, "evaluated", "pestle message-ordering: the property was not applicable in any run"},
		{"a property that is missing", policy, whole(properties(result.Property{Slug: checker.NoDataLoss, Passed: 100})), 1, "evaluated", "message-ordering"},

		{"no run", policy, []Campaign{{Dir: "night", Campaign: result.Campaign{Command: "pestle campaign swarm --seeds 100 --out night"}}}, 1, "new-run", "night: no run finished"},
		{"no run within the budget", policy, []Campaign{{Dir: "night", Campaign: result.Campaign{Command: "pestle campaign swarm --seeds 100", Ended: result.EndedBudget, Scenarios: []result.Scenario{{Name: "swarm", Target: "pestle"}}}}},
			3, "new-run", "night: no run finished"},
		{"no run that was judged", policy, whole(func(c *Campaign) { c.Scenarios[0].Runs = result.Outcomes{Done: 1, HarnessError: 1} }), 1, "evaluated", "no run against this system reached a verdict"},
		{"yesterday's runs", policy, whole(func(c *Campaign) { c.Newest = "2026-12-16T00:00:00Z" }), 0, "", ""},
		{"runs of before", policy, whole(func(c *Campaign) { c.Newest = "2026-12-15T23:59:59Z" }), 1, "new-run", "the newest run is from 2026-12-15 (2 days ago)"},
		{"old runs that are new enough", "max_age_days: 30\n" + policy, whole(func(c *Campaign) { c.Newest = "2026-12-01T00:00:00Z" }), 0, "", ""},
		{"runs without a date", policy, whole(func(c *Campaign) { c.Newest = "" }), 1, "new-run", "the campaign does not record when"},
		{"the same seeds twice", policy, []Campaign{swarm(), swarm(func(c *Campaign) { c.From = 100 })}, 1, "seeds", "would be counted twice"},
		{"a campaign of real processes that is named twice", policy, []Campaign{swarm(processes("1")), swarm(processes("1"))}, 1, "seeds", "would be counted twice"},
		{"two campaigns of real processes", policy, []Campaign{swarm(processes("1")), swarm(processes("2"))}, 0, "", ""},
		{"another build", policy, []Campaign{swarm(), swarm(func(c *Campaign) { c.From, c.Dir, c.Environment.Pestle = 101, "old", "0.9" })}, 1, "version", "old: this campaign was run by 0.9, but night was run by"},
		{"a control of another build", policy + control, []Campaign{swarm(), swarm(unsafe, loses(1), func(c *Campaign) { c.Environment.Pestle = "with a bug" })}, 0, "", ""},
		{"two halves", strings.Replace(policy, "100", "200", 1), []Campaign{swarm(), swarm(func(c *Campaign) { c.From = 101 })}, 0, "", ""},

		{"a target that was not run", policy + "  - {kind: nsq, properties: [no-data-loss]}\n", whole(), 1, "evaluated", "nsq: no run against this system reached a verdict"},
		{"a run that no target is for", policy, whole(func(c *Campaign) { c.Scenarios = append(c.Scenarios, result.Scenario{Name: "other", Target: "nsq"}) }), 1, "evaluated", `other: the scenario tests "nsq"`},

		{"enough messages", with("acks: 5000"), whole(), 0, "", ""},
		{"too few messages", with("acks: 5001"), whole(), 3, "exposure", "5,000 messages acknowledged (minimum 5,001)"},
		{"enough faults", with("faults: [{kind: kill, times: 50}]"), whole(), 0, "", ""},
		{"faults that were planned and had no effect", with("faults: [{kind: kill, times: 51}]"), whole(), 3, "exposure", "pestle kill: took effect 50 times (minimum 51)"},
		{"a fault that never came", with("faults: [{kind: pause}]"), whole(), 3, "exposure", "pestle pause: took effect 0 times"},

		{"back in time", with("recovery: 2s"), whole(), 0, "", ""},
		{"back too late", with("recovery: 1999ms"), whole(), 1, "recovery", "waited 2.00 s for an acknowledgement after the fault kill"},
		{"a recovery that nobody measured", with("recovery: 2s"), whole(func(c *Campaign) { c.Scenarios[0].Recovery = nil }), 1, "evaluated", "pestle recovery: not measured"},
		{"fast enough under faults", with("latency: 300ms"), whole(), 0, "", ""},
		{"too slow under faults", with("latency: 299ms"), whole(), 1, "latency", "was 300 ms (limit 299 ms)"},
		{"a latency that nobody measured", with("latency: 2s"), whole(func(c *Campaign) { c.Scenarios[0].Latency = nil }), 1, "evaluated", "pestle latency: not measured"},

		{"a control that is caught", policy + control, []Campaign{swarm(), swarm(unsafe, loses(1))}, 0, "", ""},
		{"a control that comes first", policy + control, []Campaign{swarm(unsafe, loses(1)), swarm()}, 0, "", ""},
		{"a control that is not caught", policy + control, []Campaign{swarm(), swarm(unsafe)}, 1, "control", "swarm with target.durability=memory: no-data-loss was violated in 0 of 100 runs"},
		{"a control that was not run", policy + control, whole(), 1, "evaluated", "control swarm with target.durability=memory: the control (an unsafe configuration that must fail) was not run"},
		{"a control without its rule", policy, []Campaign{swarm(), swarm(unsafe, loses(1), func(c *Campaign) { c.From = 101 })}, 1, "finding", lost},

		{"an allowed finding", allowing("2026-12-17", 1), whole(loses(3)), 0, "", ""},
		{"an exception until it is fixed", allowing("fixed", 1), whole(loses(3)), 0, "", ""},
		{"an exception that has ended", allowing("2026-12-16", 1), whole(loses(3)), 1, "exception-expired", "seen in 3 of 100 runs; the exception expired on 2026-12-16 (the next release fixes it)"},
		{"an exception that is not needed", allowing("fixed", 1), whole(), 1, "exception-unneeded", "not seen in 100 runs"},
		{"an ended exception that is not needed", allowing("2026-12-16", 1), whole(), 1, "exception-unneeded", "not seen in 100 runs"},
		{"a rare finding that did not show", allowing("fixed", 1000), whole(), 0, "", ""},
		{"a rare finding that is rare no more", allowing("fixed", 1000), whole(loses(3)), 1, "exception-outgrown", "seen in 3 of 100 runs, but the exception allows only one in 1,000"},
		{"an exception for a scenario that was not run", strings.Replace(allowing("fixed", 1), "scenario: swarm", "scenario: ring", 1), whole(), 1, "evaluated", "the exception's scenario was not run"},
		{"an exception for another scenario", strings.Replace(allowing("fixed", 1), "scenario: swarm", "scenario: ring", 1), whole(loses(3)), 1, "finding", lost},
		{"another promise broken beside an allowed finding", allowing("fixed", 1), whole(known), 1, "finding", "message-ordering"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := Parse("gate.yaml", []byte(c.policy))
			if err != nil {
				t.Fatal(err)
			}
			d := Decide(p, c.campaigns, today)
			first := d.Results[0]
			if d.ExitCode != c.code || d.Status.ExitCode() != c.code {
				t.Errorf("%s, exit code %d, want %d: %s", d.Status, d.ExitCode, c.code, d.Reason)
			}
			if said := first.Subject + ": " + first.Text; c.code != 0 && (first.Rule != c.rule || !strings.Contains(said, c.text)) {
				t.Errorf("%s %s\nwant %s …%s…", first.Rule, said, c.rule, c.text)
			}
			if first.Status != reports.Passed && first.Next == "" {
				t.Errorf("%s: it does not say what to do", first.Rule)
			}
			wellFormed(t, d)
		})
	}
}

// wellFormed checks that each output format of a decision is valid.
func wellFormed(t *testing.T, d Decision) {
	t.Helper()
	var asJSON, asSARIF, asJUnit, summary bytes.Buffer
	for _, err := range []error{JSON(&asJSON, d), SARIF(&asSARIF, d), JUnit(&asJUnit, d), Summary(&summary, d), Markdown(&bytes.Buffer{}, d)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	schema, err := os.ReadFile("../../docs/gate.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	got, err := gojsonschema.Validate(gojsonschema.NewBytesLoader(schema), gojsonschema.NewBytesLoader(asJSON.Bytes()))
	if err != nil || !got.Valid() {
		t.Errorf("the JSON is not as docs/gate.schema.json says: %v %v", err, got.Errors())
	}
	report, err := sarif.FromBytes(asSARIF.Bytes())
	if err == nil {
		err = report.Validate()
	}
	if err != nil {
		t.Errorf("SARIF: %v", err)
	}
	seen := map[string]bool{}
	for _, r := range report.Runs[0].Results {
		if print := r.PartialFingerprints["pestleCheck/v1"]; print == "" || seen[print] {
			t.Errorf("fingerprint %q of %s is empty, or another's as well", print, *r.Message.Text)
		} else {
			seen[print] = true
		}
	}
	if err := xml.Unmarshal(asJUnit.Bytes(), &suites{}); err != nil {
		t.Errorf("JUnit: %v", err)
	}
	if n := strings.Count(summary.String(), "\n"); n > 20 || n > 10 && d.Status == reports.Passed {
		t.Errorf("%d lines for people:\n%s", n, summary.String())
	}
}

// A policy exception covers only the scenario that it names. That also holds if the allowed
// violation occurs only alongside another known failure.
func TestAllowedInAnotherScenario(t *testing.T) {
	two := swarm(loses(3))
	other := two.Scenarios[0]
	other.Name = "other"
	two.Scenarios = append(two.Scenarios, other)
	f := &two.Findings[0]
	f.PerWhere = append(f.PerWhere, result.Where{Scenario: "other", Rate: rate.Of(3, 100)})
	p := Policy{Targets: []Target{{Kind: "pestle", Seeds: 1, Properties: []string{checker.NoDataLoss}}}}
	swapped := result.Fingerprint(checker.MessageOrdering, "swapped")
	two.Findings = append(two.Findings, result.Finding{Fingerprint: swapped, Property: checker.MessageOrdering, PerWhere: f.PerWhere})
	for _, known := range [][2]string{{f.Fingerprint, "swarm"}, {f.Fingerprint, "other"}, {swapped, "swarm"}} {
		p.Allowed = append(p.Allowed, Exception{Finding: known[0], Scenario: known[1], OneIn: 1})
	}
	d := Decide(p, []Campaign{two}, today)
	if want := "other message-ordering " + swapped; d.Status != reports.Failed || d.Results[0].Subject != want {
		t.Errorf("%s: %s; want a finding, %s", d.Status, d.Reason, want)
	}
}

// Each policy error is one line with the position and a suggested fix.
func TestPolicyMistakes(t *testing.T) {
	for _, c := range []struct{ name, policy, want string }{
		{"another key", policy + "control: []\n", `gate.yaml:5:1: unknown key "control" in the policy; did you mean "controls"? allowed: max_age_days, subject, targets, controls, allowed`},
		{"no target", "max_age_days: 1\n", `gate.yaml:1:1: key "targets" is missing in the policy; write a list of mappings`},
		{"a property that there is not", strings.Replace(policy, "message-ordering", "message-order", 1), `gate.yaml:4:32: targets.0.properties: unknown "message-order"; did you mean "message-ordering"?`},
		{"a target twice", policy + "  - {kind: pestle, properties: [drain]}\n", `gate.yaml:5:12: targets.1.kind is pestle, but the policy already has a target of that kind at gate.yaml:2:5; merge the two entries`},
		{"an exception without an end", strings.Replace(allowing("fixed", 1), "until: fixed", "", 1), `key "until" is missing in allowed.0; write a string`},
		{"an end that is no day", allowing("31.1.2027", 1), `gate.yaml:10:12: allowed.0.until is "31.1.2027"; it must be a date such as 2027-01-31, or fixed`},
		{"a finding by another name", strings.Replace(allowing("fixed", 1), result.Fingerprint(checker.NoDataLoss, lost), "no-loss", 1), `gate.yaml:6:14: allowed.0.finding is "no-loss"; it must be a finding's fingerprint of 8 hex digits`},
		{"a finding twice", allowing("fixed", 1) + strings.TrimPrefix(fmt.Sprintf(exception, result.Fingerprint(checker.NoDataLoss, lost), "fixed", 1), "allowed:\n"), `gate.yaml:12:14: allowed.1.finding names a finding that already has an exception for the scenario swarm, at gate.yaml:6:5`},
	} {
		_, err := Parse("gate.yaml", []byte(c.policy))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s:\n got %v\nwant %s", c.name, err, c.want)
		}
	}
}

// An unneeded exception is reported with the policy lines to delete.
func TestUnneededException(t *testing.T) {
	p, err := Parse("gate.yaml", []byte(allowing("fixed", 1)))
	if err != nil {
		t.Fatal(err)
	}
	if got := Decide(p, []Campaign{swarm()}, today).Results[0].Next; got != "delete lines 6 to 11 of gate.yaml" {
		t.Error(got)
	}
}

// The same policy, campaigns and day produce identical output.
func TestDecisionIsDeterministic(t *testing.T) {
	p, err := Parse("gate.yaml", []byte(policy+control))
	if err != nil {
		t.Fatal(err)
	}
	decide := func() string {
		data, err := json.Marshal(Decide(p, []Campaign{swarm(loses(3)), swarm(unsafe)}, today))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	first := decide()
	for range 20 {
		if again := decide(); again != first {
			t.Fatalf("two decisions:\n%s\n%s", first, again)
		}
	}
}

// update regenerates the tables in docs/reference/gate-policy.md.
var update = flag.Bool("update", false, "rewrite the tables of docs/reference/gate-policy.md")

// docs/reference/gate-policy.md lists the current policy keys and rules.
func TestGeneratedPolicyPage(t *testing.T) {
	formtest.Same(t, *update, "../../docs/reference/gate-policy.md", func(old []byte) []byte {
		var rules bytes.Buffer
		rules.WriteString("\n| rule | meaning |\n|---|---|\n")
		for _, r := range Rules() {
			fmt.Fprintf(&rules, "| `%s` | %s |\n", r.Name, r.About)
		}
		rules.WriteByte('\n')
		table := Keys()
		for i, k := range table {
			if len(k.Choices) > 0 {
				table[i].Choices = []string{k.Choices[0], "…"} // other pages list all the choices
			}
		}
		return formtest.Fill(t, formtest.Fill(t, old, "keys", formtest.Tables(table)), "rules", rules.Bytes())
	})
}

// TestPipelines checks the examples in docs/examples/pipelines against the schemas of GitHub and
// GitLab. TestDocumentedPipelines in cmd/pestle executes them.
func TestPipelines(t *testing.T) {
	testsize.Full(t)
	gitHub := []string{"check-jsonschema", "--builtin-schema", "vendor.github-workflows"}
	gitLab := []string{"check-jsonschema", "--builtin-schema", "vendor.gitlab-ci", "--data-transform", "gitlab-ci"}
	for name, command := range map[string][]string{"github.yml": gitHub, "gitlab.yml": gitLab, "sharded-github.yml": gitHub, "sharded-gitlab.yml": gitLab} {
		t.Run(name, func(t *testing.T) {
			program, err := exec.LookPath(command[0])
			if err != nil {
				t.Fatalf("this test needs %s on PATH: pip install %[1]s", command[0])
			}
			file := "../../docs/examples/pipelines/" + name
			if said, err := exec.Command(program, append(command[1:], file)...).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, said)
			}
		})
	}
}

// The example policy in the documentation is valid.
func TestExample(t *testing.T) {
	if _, err := Load("../../docs/examples/gate.yaml"); err != nil {
		t.Error(err)
	}
}

func TestExceptionCoversOneClassOfFaultsOrAll(t *testing.T) {
	plain := checker.IdentifyCause(checker.NoLostEffects, "input-without-effect", "")
	crash, outage := plain.After("crash").Fingerprint, plain.After("outage").Fingerprint
	c := swarm(loses(3))
	f := &c.Findings[0]
	f.Property = checker.NoLostEffects
	f.Fingerprint = crash
	c.Findings = append(c.Findings, result.Finding{Fingerprint: outage, Property: f.Property, PerWhere: f.PerWhere})
	for allowed, want := range map[string]string{plain.Fingerprint: "", crash: "swarm no-lost-effects " + outage} {
		p := Policy{Targets: []Target{{Kind: "pestle", Seeds: 1}}, Allowed: []Exception{{Finding: allowed, Scenario: "swarm", OneIn: 1}}}
		var failed []string
		for _, r := range Decide(p, []Campaign{c}, today).Results {
			if r.Status == reports.Failed {
				failed = append(failed, r.Subject)
			}
		}
		if got := strings.Join(failed, ", "); got != want {
			t.Errorf("with an exception for %s, the gate fails for %q, want %q", allowed, got, want)
		}
	}
}
