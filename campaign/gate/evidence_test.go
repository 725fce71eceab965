package gate

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/page/pagetest"
)

// runs returns n records with an outcome, each with 10 acks, one kill and a recovery of 1 s.
func runs(n int, outcome reports.Outcome, change ...func(*result.Record)) []result.Record {
	r := result.Record{
		Scenario: "swarm", Outcome: outcome, Judged: true, At: today.Unix(),
		Faults:  []result.FaultCount{{Kind: "kill", Planned: 1, Effective: 1}},
		Hazards: []checker.Hazard{crashTested},
	}
	measuring(1e9, 1e6)(&r)
	if outcome == reports.Inconclusive {
		r.Missing = []string{"No faults were planned."}
	}
	for _, f := range change {
		f(&r)
	}
	return slices.Repeat([]result.Record{r}, n)
}

// violating returns n failed runs that show the given causes.
func violating(n int, causes ...checker.Cause) []result.Record {
	return runs(n, reports.Failed, func(r *result.Record) {
		r.NotPassed = map[string]checker.Status{}
		for _, c := range causes {
			r.NotPassed[c.Property] = checker.Fail
			r.Violations = append(r.Violations, result.Violation{Property: c.Property, Code: c.Code, Cause: c.Text})
		}
	})
}

// causesOf returns the listed causes of a property.
func causesOf(property string) []checker.Cause {
	return slices.DeleteFunc(slices.Clone(checker.Causes()), func(c checker.Cause) bool { return c.Property != property })
}

// summarized returns the campaign of these records, as pestle campaign would summarize them.
func summarized(lists ...[]result.Record) (Campaign, []result.Record) {
	records := slices.Concat(lists...)
	about := result.About{From: 1, Seeds: uint64(len(records)), Command: "pestle campaign swarm", Ended: result.EndedDone,
		Reproduce: func(_ int, seed uint64) string { return fmt.Sprint("pestle run swarm --seed ", seed) }}
	for i, r := range records {
		records[i].Seed = uint64(i + 1)
		if asked := (result.Asked{Name: r.Scenario, File: r.Scenario, World: "sim", Target: "pestle"}); !slices.ContainsFunc(about.Scenarios, func(a result.Asked) bool { return a.Name == asked.Name }) {
			about.Scenarios = append(about.Scenarios, asked)
		}
	}
	return Campaign{Dir: "night", Campaign: result.Summarize(about, records)}, records
}

func campaignOf(lists ...[]result.Record) Campaign {
	c, _ := summarized(lists...)
	return c
}

// withoutHazards has the keys that let a campaign pass whose hazards are not known.
const withoutHazards = "hazards: [node-crash], accept: [node-crash]"

// targetWith returns a policy that requires no-data-loss and has more keys.
func targetWith(keys string) string {
	return "targets: [{kind: pestle, properties: [no-data-loss], " + keys + "}]\n"
}

func expect(t *testing.T, name string, d Decision, code int, text string) {
	t.Helper()
	all := ""
	for _, r := range d.Results {
		if r.Status == d.Status {
			all += r.Rule + " " + r.Subject + ": " + r.Text + "\n"
		}
	}
	if d.ExitCode != code || !strings.Contains(all, text) {
		t.Errorf("%s: exit code %d, want %d and %q in\n%s", name, d.ExitCode, code, text, all)
	}
}

// The rules hold for the summary of this release, and for that of an earlier one together with
// its records.
func TestInconclusiveRunsAreNoEvidence(t *testing.T) {
	const passed, inconclusive, unlimited = reports.Passed, reports.Inconclusive, "max_inconclusive: 100%, "
	type records = [][]result.Record
	half := records{runs(5, passed), runs(5, inconclusive)}
	slow := measuring(9e9, 9e9)
	unmeasured := func(r *result.Record) { r.Recovery, r.Latency = nil, 0 }
	for name, c := range map[string]struct {
		keys    string
		records records
		code    int
		text    string
	}{
		"all of them":            {"seeds: 5", records{runs(5, inconclusive)}, 3, "inconclusive in 5 of 5 runs (limit 10.0 %): No faults were planned."},
		"all, without a limit":   {unlimited + "seeds: 1", records{runs(5, inconclusive)}, 3, "0 conclusive runs"},
		"at the default limit":   {"seeds: 9", records{runs(9, passed), runs(1, inconclusive)}, 0, "inconclusive in 1 of 10 runs"},
		"over the default limit": {"seeds: 1", records{runs(8, passed), runs(1, inconclusive)}, 3, "inconclusive in 1 of 9 runs"},
		"a small scenario":       {"seeds: 1", records{runs(99, passed), runs(1, inconclusive, func(r *result.Record) { r.Scenario = "small" })}, 3, "small in sim: inconclusive in 1 of 1 run"},
		"enough without them":    {unlimited + "seeds: 5, acks: 50, faults: [{kind: kill, times: 5}], recovery: 1s, latency: 1s", half, 0, ""},
		"seeds":                  {unlimited + "seeds: 6", half, 3, "5 conclusive runs (minimum 6)"},
		"acks":                   {unlimited + "seeds: 1, acks: 51", half, 3, "50 messages acknowledged in conclusive runs"},
		"faults":                 {unlimited + "seeds: 1, faults: [{kind: kill, times: 6}]", half, 3, "took effect 5 times"},
		"a property": {unlimited + "seeds: 5", records{runs(5, inconclusive), runs(5, passed, func(r *result.Record) {
			r.NotPassed = map[string]checker.Status{checker.NoDataLoss: checker.Inconclusive}
		})}, 3, "no-data-loss: checked in 0 runs"},
		"a fast recovery": {unlimited + "seeds: 1, recovery: 2s", records{runs(1, passed, unmeasured), runs(1, inconclusive)}, 3, "measured only in inconclusive runs"},
		"a slow recovery": {unlimited + "seeds: 1, recovery: 2s", records{runs(1, passed), runs(1, inconclusive, slow)}, 3, "in an inconclusive run, producer-2 waited 9.00 s"},
		"a high latency":  {unlimited + "seeds: 1, latency: 2s", records{runs(1, passed), runs(1, inconclusive, slow)}, 3, "in an inconclusive run, the p99"},
		"the only recent run": {unlimited + "seeds: 1", records{runs(1, inconclusive), runs(1, passed, func(r *result.Record) {
			r.At = today.Add(-72 * time.Hour).Unix()
		})}, 1, "3 days ago"},
	} {
		now, records := summarized(c.records...)
		expect(t, name, decided(t, targetWith(c.keys), today, now), c.code, c.text)
		expect(t, name+", of an earlier release", decided(t, targetWith(c.keys+", hazards: [node-crash]"), today, ofEarlierRelease(t, now, records)), c.code, c.text)
	}
}

// ofEarlierRelease stores a campaign without the totals of its conclusive runs, and reads it
// back. With no records, it stores only campaign.json.
func ofEarlierRelease(t *testing.T, c Campaign, records []result.Record) Campaign {
	t.Helper()
	dir := t.TempDir()
	c.Scenarios = slices.Clone(c.Scenarios)
	for i := range c.Scenarios {
		c.Scenarios[i].Conclusive = nil
	}
	text := []byte(`{"schema":1,"binary":"another"}` + "\n")
	err := result.Write(dir, c.Campaign)
	for i := 0; err == nil && i < len(records); i++ {
		text, err = result.AppendRecord(text, records[i])
	}
	if err == nil && records != nil {
		err = os.WriteFile(filepath.Join(dir, stored.ResultsName), text, 0o644)
	}
	if err == nil {
		c, err = Read(dir, fleet.Local{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestEarlierSummaryWithoutItsRecords(t *testing.T) {
	c := ofEarlierRelease(t, campaignOf(runs(19, reports.Passed), runs(1, reports.Inconclusive)), nil)
	expect(t, "runs", decided(t, targetWith("seeds: 19, "+withoutHazards), today, c), 0, "checked in 19 runs")
	d := decided(t, targetWith("seeds: 19, acks: 1"), today, c)
	if expect(t, "acks", d, 3, "0 messages"); !strings.Contains(d.Campaigns[0].Warning, "lacks its results.ndjson") {
		t.Errorf("the warning is %q", d.Campaigns[0].Warning)
	}
}

func TestAFindingOfAnotherBuildIsReplayed(t *testing.T) {
	failed := violating(1, causesOf(checker.NoDataLoss)[0])
	failed[0].Dir = "runs/swarm-1"
	c, records := summarized(failed)
	c = ofEarlierRelease(t, c, records)
	if got, want := decided(t, targetWith("seeds: 1"), today, c).Results[0].Next, "pestle replay "+c.Dir+"/runs/swarm-1"; got != want {
		t.Errorf("next is %s, want %s", got, want)
	}
}

func TestAnExceptionCoversOneFingerprint(t *testing.T) {
	loss, otherLoss, crash := causesOf(checker.NoDataLoss)[0], causesOf(checker.NoDataLoss)[1], causesOf(checker.ComesBack)[0]
	allow := func(oneIn int, causes ...checker.Cause) string {
		text := targetWith("seeds: 1, max_inconclusive: 100%") + "allowed:\n"
		for _, c := range causes {
			text += fmt.Sprintf("  - {finding: %q, scenario: swarm, owner: jo, reason: known, until: fixed, one_in: %d}\n", c.Fingerprint, oneIn)
		}
		return text
	}
	unchecked := func(r *result.Record) {
		r.NotPassed = map[string]checker.Status{checker.ComesBack: checker.NotApplicable}
	}
	for name, c := range map[string]struct {
		policy   string
		campaign Campaign
		code     int
		text     string
	}{
		"a crash in the same runs":     {allow(1, loss), campaignOf(violating(3, loss, crash)), 1, "finding swarm comes-back " + crash.Fingerprint},
		"a crash in a run of its own":  {allow(1, loss), campaignOf(violating(3, loss, crash), violating(1, loss), violating(1, crash)), 1, "in 4 of 5 runs"},
		"both are allowed":             {allow(1, loss, crash), campaignOf(violating(3, loss, crash), runs(50, reports.Passed)), 0, "seen in 3 of 53 runs"},
		"beside two findings":          {allow(1, loss, otherLoss, crash), campaignOf(violating(3, loss), violating(3, otherLoss), violating(1, loss, crash), violating(1, otherLoss, crash)), 0, crash.Fingerprint + ": seen in 2 of 8 runs"},
		"diluted by inconclusive runs": {allow(20, loss), campaignOf(violating(5, loss), runs(95, reports.Inconclusive)), 1, "exception-outgrown"},
		"its property was not checked": {allow(1, crash), campaignOf(runs(50, reports.Passed, unchecked)), 0, "not seen in 0 runs"},
	} {
		expect(t, name, decided(t, c.policy, today, c.campaign), c.code, c.text)
	}
	// A violation that occurs only beside a new finding is not taken for fixed.
	d := decided(t, allow(1, crash), today, campaignOf(violating(3, loss, crash), runs(50, reports.Passed)))
	if d.Results[0].Rule != ruleFinding || d.Results[1].Rule != ruleProperty || d.Results[2].Status != reports.Passed {
		t.Errorf("%+v", d.Results)
	}
}

func TestAControlMustFailForTheRightReason(t *testing.T) {
	loss, otherLoss, crash := causesOf(checker.NoDataLoss)[0], causesOf(checker.NoDataLoss)[1], causesOf(checker.ComesBack)[0]
	plain := targetWith("seeds: 1") + control
	pinned := strings.Replace(plain, "no-data-loss}", fmt.Sprintf("no-data-loss, finding: %q}", loss.Fingerprint), 1)
	known := plain + fmt.Sprintf("allowed: [{finding: %q, scenario: swarm, owner: jo, reason: known, until: fixed}]\n", loss.Fingerprint)
	safe, lossy := campaignOf(runs(100, reports.Passed)), campaignOf(runs(98, reports.Passed), violating(2, loss))
	for name, c := range map[string]struct {
		policy            string
		ordinary, control Campaign
		code              int
		text              string
	}{
		"the named finding":      {pinned, safe, campaignOf(violating(1, loss)), 0, loss.Text},
		"another cause":          {pinned, safe, campaignOf(violating(1, otherLoss)), 1, "failed for another reason, no-data-loss: " + otherLoss.Text},
		"another property":       {plain, safe, campaignOf(violating(1, crash)), 1, "failed for another reason, comes-back"},
		"a known bug, as often":  {known, lossy, campaignOf(runs(40, reports.Passed), violating(1, loss)), 3, "not clearly more often"},
		"a known bug, at once":   {known, lossy, campaignOf(violating(1, loss)), 0, "violated in 1 of 1 run"},
		"only inconclusive runs": {plain, safe, campaignOf(runs(3, reports.Inconclusive)), 3, "no run of the control was conclusive: No faults"},
	} {
		unsafe(&c.control)
		expect(t, name, decided(t, c.policy, today, c.ordinary, c.control), c.code, c.text)
	}
	if _, err := Parse("gate.yaml", []byte(strings.Replace(pinned, loss.Fingerprint, crash.Fingerprint, 1))); err == nil || !strings.Contains(err.Error(), "is a violation of comes-back") {
		t.Errorf("a fingerprint of another property: %v", err)
	}
}

func TestAStoppedCampaignGivesItsCause(t *testing.T) {
	const cause = "kafka is not installed"
	stop := func(records ...result.Record) Campaign {
		about := result.About{From: 0, Seeds: 3, Ended: result.EndedError, Error: cause, Command: "pestle campaign swarm",
			Scenarios: []result.Asked{{Name: "swarm", World: "sim", Target: "pestle"}}, Reproduce: func(int, uint64) string { return "" }}
		return Campaign{Dir: "night", Campaign: result.Summarize(about, records)}
	}
	expect(t, "before any run", decided(t, allowing("fixed", 10), today, stop()), 2, "stopped after 0 of 3 runs: "+cause)
	expect(t, "with enough runs", decided(t, targetWith("seeds: 1"), today, stop(runs(1, reports.Passed)...)), 2, "stopped after 1 of 3 runs: "+cause)
}

func TestPage(t *testing.T) {
	const markup = "<img src=x onerror=alert(1)>"
	c := campaignOf(violating(1, checker.Cause{Property: checker.NoDataLoss, Text: markup}), runs(1, reports.Inconclusive))
	var b bytes.Buffer
	if err := HTML(&b, decided(t, targetWith("seeds: 1"), today, c), func(dir string) string { return "../" + dir + "/report.html" }); err != nil {
		t.Fatal(err)
	}
	links := 0
	pagetest.Alone(t, b.Bytes(), func(link string) bool { links++; return link == "./../night/report.html" })
	text := pagetest.Text(b.String())
	for _, want := range []string{"red Data was lost (no-data-loss); 3 of 6 checks of gate.yaml did not pass", markup, "pestle run swarm --seed 1", "inconclusive in 1 of 2 runs", "Checks that passed"} {
		if !strings.Contains(text, want) || links != 1 {
			t.Errorf("%d links; want one, and %q in\n%s", links, want, text[strings.Index(text, "did not pass")-40:])
		}
	}
	file := filepath.Join(t.TempDir(), "gate.html")
	if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Run("in a browser", func(t *testing.T) { pagetest.Open(t, file) })
}

func TestAControlOfAnotherScenarioFileIsNoEvidence(t *testing.T) {
	withFile := func(hash string) func(*Campaign) {
		return func(c *Campaign) { c.origin.texts = map[string]string{"swarm": hash} }
	}
	samePlans := func(c *Campaign) { c.drift = map[string]drift{"swarm": {edited: true}} }
	for name, c := range map[string]struct {
		control Campaign
		code    int
	}{
		"the same file":   {swarm(unsafe, loses(1), withFile("first")), 0},
		"an unknown file": {swarm(unsafe, loses(1), withFile("")), 0},
		"the same plans":  {swarm(unsafe, loses(1), withFile("edited"), samePlans), 0},
		"another file":    {swarm(unsafe, loses(1), withFile("edited")), 3},
	} {
		expect(t, name, decided(t, policy+control, today, swarm(withFile("first")), c.control), c.code, "was violated in 1 of 100 runs")
	}
}

func TestAGreenSummaryShowsItsControlFirst(t *testing.T) {
	d := decided(t, policy+control, today, swarm(), swarm(unsafe, loses(1)))
	for name, write := range map[string]func(io.Writer, Decision) error{"terminal": Summary, "Markdown": Markdown} {
		var b strings.Builder
		if err := write(&b, d); err != nil {
			t.Fatal(err)
		}
		_, checks, _ := strings.Cut(strings.Replace(b.String(), "\npassed  ", "✓", 1), "✓")
		if first, _, _ := strings.Cut(checks, "\n"); !strings.Contains(first, "control swarm") {
			t.Errorf("%s does not begin with the control:\n%s", name, &b)
		}
	}
}
