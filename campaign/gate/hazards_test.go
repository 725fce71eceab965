package gate

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
)

func withHazards(list ...checker.Hazard) func(*result.Record) {
	return func(r *result.Record) { r.Hazards = append([]checker.Hazard{}, list...) }
}

var (
	crashTested     = checker.Hazard{Name: "node-crash", Tested: true, Count: 1}
	crashUntested   = checker.Hazard{Name: "node-crash"}
	leaseTested     = checker.Hazard{Name: "lease-expiry", Tested: true, Count: 1}
	leaseUntested   = checker.Hazard{Name: "lease-expiry"}
	stopTested      = checker.Hazard{Name: "graceful-stop", Tested: true, Count: 1}
	syncUnpermitted = checker.Hazard{Name: "sync-error", Needs: checker.NeedsPermission, Switch: "--set compose.allow=power-loss"}
	powerLimited    = checker.Hazard{Name: "power-loss", Limit: "This world has no disks."}
)

func TestAPolicyRequiresHazards(t *testing.T) {
	passed := func(list ...checker.Hazard) []result.Record { return runs(10, reports.Passed, withHazards(list...)) }
	for _, c := range []struct {
		name, hazards string
		campaign      Campaign
		code          int
		text          string
	}{
		{"all are tested", "all", campaignOf(passed(crashTested, leaseTested)), 0, "2 required hazards tested"},
		{"one is not", "all", campaignOf(passed(crashTested, leaseUntested)), 3, "hazard pestle hazard lease-expiry"},
		{"runs add up", "all", campaignOf(passed(crashTested, leaseUntested), passed(crashUntested, leaseTested)), 0, "2 required hazards tested"},
		{"an inconclusive run is no evidence", "all",
			campaignOf(passed(crashTested, leaseUntested), runs(1, reports.Inconclusive, withHazards(crashTested, leaseTested))), 3, "hazard lease-expiry"},
		{"the policy accepts it", "all, accept: [lease-expiry]", campaignOf(passed(crashTested, leaseUntested)), 0, "The policy accepts this."},
		{"it accepts another", "all, accept: [power-loss]", campaignOf(passed(crashTested, leaseUntested)), 3, "hazard lease-expiry"},
		{"a permission is missing", "all", campaignOf(passed(crashTested, syncUnpermitted)), 3, "need power-loss in compose.allow"},
		{"it accepts that", "all, accept: [power-loss]", campaignOf(passed(crashTested, syncUnpermitted)), 0, "The policy accepts this."},
		{"all leaves out a limited hazard", "all", campaignOf(passed(crashTested, powerLimited)), 0, "not required: power-loss"},
		{"a list requires it", "[power-loss]", campaignOf(passed(crashTested, powerLimited)), 3, "This world has no disks."},
		{"a list requires no other", "[node-crash]", campaignOf(passed(crashTested, leaseUntested)), 0, "1 required hazard tested"},
		{"a listed hazard does not apply", "[partition]", campaignOf(passed(crashTested)), 1, "did not apply"},
		{"a later release has left it out", "[delayed-messages]", campaignOf(passed(crashTested, stopTested)), 1, "did not apply"},
		{"an application has none", "all", campaignOf(passed()), 0, "no hazard applies"},
		{"an earlier release recorded none", "all", campaignOf(runs(10, reports.Passed, func(r *result.Record) { r.Hazards = nil })), 3, "has recorded its hazards"},
	} {
		expect(t, c.name, decided(t, targetWith("seeds: 1, hazards: "+c.hazards), today, c.campaign), c.code, c.text)
	}
}

func TestAnUntestedHazardComesWithItsCommand(t *testing.T) {
	c := campaignOf(runs(4, reports.Passed, withHazards(crashTested, syncUnpermitted)))
	c.Settings = []string{"target.nodes=3", "compose.allow=[]"}
	r := decided(t, targetWith("seeds: 4"), today, c).Results[0]
	const want = "pestle campaign swarm --world sim --seeds 4 --set target.nodes=3 --set compose.allow=power-loss --out night-permission"
	if r.Next != want || r.Accept != "accept: [power-loss]" {
		t.Errorf("got %q and %q, want %q and the gap power-loss", r.Next, r.Accept, want)
	}
}

func TestAHazardWithoutItsCommandsDoesNotAskForMoreSeeds(t *testing.T) {
	for arguments, want := range map[string]string{
		"":                     "--seeds 4 --out night-commands",
		"--set faults=hazards": "--seeds 4 --set faults=hazards --set 'claims=[]' --out night-commands",
	} {
		stop := checker.Hazard{Name: "graceful-stop", Needs: checker.NeedsCommands, Keys: "target.running.0.stop", Switch: arguments}
		r := decided(t, targetWith("seeds: 4"), today, campaignOf(runs(4, reports.Passed, withHazards(crashTested, stop)))).Results[0]
		want = "add target.running.0.stop to the scenario, then run: pestle campaign swarm --world sim " + want
		if r.Next != want || r.Accept != "accept: [graceful-stop]" || strings.Contains(r.Text, "more seeds") {
			t.Errorf("got %q, %q and %q, want the step %q", r.Text, r.Next, r.Accept, want)
		}
	}
}

func TestAPolicyRequiresAWholeSweep(t *testing.T) {
	sweep := func(passed, skipped int64) Campaign {
		c := campaignOf(runs(10, reports.Passed, withHazards(crashTested)))
		c.Scenarios[0].Files = &result.FileSweep{Skipped: skipped, Cells: []result.FileCell{{Trials: 5509, Passed: passed}}}
		return c
	}
	for _, c := range []struct {
		name, hazards string
		campaign      Campaign
		code          int
		text          string
	}{
		{"every trial ran", "[all, whole-sweep]", sweep(5509, 0), 0, "5,509 of 5,509 trials"},
		{"the others are skipped", "whole-sweep", sweep(5500, 9), 0, "5,500 of 5,500 trials"},
		{"a few ran", "[all, whole-sweep]", sweep(5, 0), 3, "5 of 5,509 trials"},
		{"the policy does not ask for a sweep", "all", sweep(5, 0), 3, "Only 5 of 5,509 trials"},
		{"it accepts a part", "all, accept: [file-points]", sweep(5, 0), 0, "The policy accepts this."},
		{"only skipped trials are missing", "all", sweep(5500, 9), 0, "1 required hazard tested"},
		{"there is no sweep", "whole-sweep", campaignOf(runs(10, reports.Passed, withHazards(crashTested))), 3, "no campaign has the trials of a sweep"},
	} {
		expect(t, c.name, decided(t, targetWith("seeds: 1, hazards: "+c.hazards), today, c.campaign), c.code, c.text)
	}
}

func TestATrialCountsOnceAmongTheCampaignsOfASweep(t *testing.T) {
	with := func(names ...string) part {
		c := &Campaign{Campaign: result.Campaign{Seeds: 10}}
		for _, name := range names {
			c.records = append(c.records, result.Record{Outcome: reports.Passed, FileTrial: &reports.FileTrial{Name: name}})
		}
		return part{in: c, Scenario: &result.Scenario{Files: &result.FileSweep{Cells: []result.FileCell{{Trials: 4, Passed: 2}}}}}
	}
	for want, other := range map[int64]part{4: with("", "c", "d"), 3: with("", "b", "c")} {
		if tried, trials := countTrials([]part{with("", "a", "b"), other}); tried != want || trials != 4 {
			t.Errorf("got %d of %d trials, want %d of 4", tried, trials, want)
		}
	}
}

func TestEveryFormatHasTheHazards(t *testing.T) {
	d := decided(t, targetWith("seeds: 1"), today, campaignOf(runs(3, reports.Passed, withHazards(crashTested, leaseUntested))))
	if d.ExitCode != 3 {
		t.Fatalf("a policy without the key does not require all: %s", d.Reason)
	}
	page := func(w io.Writer, d Decision) error { return HTML(w, d, func(string) string { return "" }) }
	for name, write := range map[string]func(io.Writer, Decision) error{"summary": Summary, "Markdown": Markdown, "JSON": JSON, "JUnit": JUnit, "SARIF": SARIF, "HTML": page} {
		var out bytes.Buffer
		if err := write(&out, d); err != nil {
			t.Fatal(err)
		}
		for _, hazard := range []string{"node-crash", "lease-expiry"} {
			isOnlyCounted := name == "summary" && hazard == "node-crash"
			if !strings.Contains(out.String(), hazard) && !isOnlyCounted {
				t.Errorf("%s lacks %s:\n%s", name, hazard, &out)
			}
		}
	}
}

func TestASimulatedControlProvesNothingAboutRealProcesses(t *testing.T) {
	in := func(world string) func(*Campaign) { return func(c *Campaign) { c.Scenarios[0].World = world } }
	for _, c := range []struct {
		ordinary, control string
		code              int
		warns             bool
	}{{"sim", "sim", 0, false}, {"process", "sim", 3, false}, {"process", "docker", 0, true}} {
		d := decided(t, policy+control, today, swarm(in(c.ordinary)), swarm(in(c.control), unsafe, loses(50)))
		if warns := strings.Contains(d.Campaigns[0].Warning, "did not fail in the world"); d.ExitCode != c.code || warns != c.warns {
			t.Errorf("a control in %s beside a campaign in %s: %s; the warning is %q", c.control, c.ordinary, d.Reason, d.Campaigns[0].Warning)
		}
	}
}

func TestHazardsThatFailedRunsDidNotReachHaveOneReason(t *testing.T) {
	failed := violating(2, causesOf(checker.NoDataLoss)[0])
	for i := range failed {
		failed[i].Hazards = []checker.Hazard{crashTested, {Name: "lease-expiry", Needs: checker.NeedsSeeds}, {Name: "graceful-stop", Needs: checker.NeedsSeeds}}
		failed[i].Violations[0].Explanation = &reports.Explanation{HazardFailures: reports.HazardFailures{Failed: []string{"node-crash"}}}
	}
	var page bytes.Buffer
	must(t, HTML(&page, decided(t, targetWith("seeds: 1"), today, campaignOf(failed)), func(string) string { return "" }))
	text := page.String()
	if strings.Contains(text, "No run showed") || strings.Contains(text, "To test it, run more seeds") || !strings.Contains(text, "hazards not reached") {
		t.Errorf("the page is:\n%s", text)
	}
}

func TestAPropertyThatFailedRunsDidNotCheckNeedsNoMoreSeeds(t *testing.T) {
	failed := violating(2, causesOf(checker.Invariants)[0])
	failed[0].NotPassed[checker.NoDataLoss] = checker.Inconclusive
	d := decided(t, targetWith("seeds: 2"), today, campaignOf(failed))
	i := slices.IndexFunc(d.Results, func(r Result) bool { return r.Subject == "pestle no-data-loss" })
	if i < 0 || !strings.HasPrefix(d.Results[i].Next, "fix the findings") {
		t.Errorf("the checks are %+v", d.Results)
	}
}
