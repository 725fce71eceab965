package gate

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
)

// natsCampaign returns four recent runs in the vm world, after a change to them or their subject.
func natsCampaign(from uint64, change func(*subject.Subject, []result.Record)) Campaign {
	s := &subject.Subject{System: "nats", Version: "2.15.4", Label: "abc", Parts: []subject.Part{{Name: "file app.py", Digest: "1"}}}
	var records []result.Record
	for seed := from; seed < from+4; seed++ {
		records = append(records, result.Record{
			Scenario: "orders", Seed: seed, Outcome: reports.Passed, Judged: true, At: today.Unix(), PlanHash: fmt.Sprint(seed),
			FaultsByRole: map[string]int64{"kill on producer": 1}, Hazards: []checker.Hazard{},
		})
	}
	if change != nil {
		change(s, records)
	}
	return Campaign{Dir: fmt.Sprint("from-", from), records: records, Campaign: result.Summarize(result.About{
		From: from, Seeds: 4, Scenarios: []result.Asked{{Name: "orders", File: "orders.yaml", World: "vm", Target: "nats", Subject: s}}, Reproduce: func(int, uint64) string { return "" },
	}, records)}
}

func TestTheGateKnowsWhatWasTested(t *testing.T) {
	one := func(change func(*subject.Subject, []result.Record)) []Campaign {
		return []Campaign{natsCampaign(1, change)}
	}
	losing := func(bugs ...string) []Campaign {
		return one(func(_ *subject.Subject, r []result.Record) {
			for i, bug := range bugs {
				r[i].Outcome, r[i].Violations = reports.Failed, []result.Violation{{Property: checker.NoDataLoss, Code: "acked-message-lost", Bug: bug}}
			}
		})
	}
	plain, repeated := one(nil), natsCampaign(1, nil)
	repeated.Settings = []string{"application.env.PASSWORD=x"}
	replaced := one(func(_ *subject.Subject, r []result.Record) {
		r[2].Gaps = reports.Run{Application: &reports.Application{}}.Gaps()
		r[3].Gaps = []subject.Gap{{Name: "power-loss", Replaced: true, Switch: "run as root"}}
	})
	aged := one(func(_ *subject.Subject, r []result.Record) { r[0].At = 1 })
	warned := one(func(_ *subject.Subject, r []result.Record) { r[1].Warnings = []string{"It exited."} })
	agedWithoutRecords := aged[0]
	agedWithoutRecords.records = nil
	failedEarlier := natsCampaign(5, nil)
	failedEarlier.records = append(failedEarlier.records, losing("nats-7549")[0].records...)
	endedEarly := natsCampaign(1, nil)
	endedEarly.Seeds = 1000
	onceInconclusive := one(func(_ *subject.Subject, r []result.Record) { r[0].At, r[0].Outcome = 1, reports.Inconclusive })
	const waiver = "allowed: [{scenario: orders, owner: qa, reason: upstream, until: 2027-01-31, "
	for _, c := range []struct {
		target, rest string
		campaigns    []Campaign
		code         int
		want         string
	}{
		{"seeds: 4, version: '2.15', scenarios: [orders], faults: [{kind: kill, role: producer}]", "subject: abc", plain, 0, "on nats 2.15.4, subject abc"},
		{"seeds: 4", "", warned, 0, "warning    orders: It exited. (seed 2)"},
		{"seeds: 4, version: '2.1'", "", plain, 1, "but 2.1 is required"},
		{"seeds: 4", "subject: abd", plain, 1, "but abd is required"},
		{"seeds: 4, scenarios: [deleted]", "", plain, 3, "scenario deleted"},
		{"seeds: 4, faults: [{kind: kill, role: broker}]", "", plain, 3, "kill on broker: took effect 0 times"},
		{"seeds: 4", "", replaced, 3, "run as root\nor         add to the policy's target: accept: [power-loss]"},
		{"seeds: 4, accept: [power-loss]", "", replaced, 0, "with 1 waiver"},
		{"seeds: 4, accept: [step-faults]", "", replaced, 3, "not tested step-faults, power-loss"},
		{"seeds: 4", "", aged, 3, "1 run older than"},
		{"seeds: 3, faults: [{kind: kill, role: producer, times: 4}]", "", aged, 3, "took effect 3 times"},
		{"seeds: 4", "", []Campaign{agedWithoutRecords}, 3, "is needed"},
		{"seeds: 5", "", append(one(nil), repeated), 3, "4 repeated runs"},
		{"seeds: 4", "", append(one(nil), repeated), 0, "PASSWORD=(hidden)"},
		{"seeds: 8", "", append(one(nil), natsCampaign(5, nil)), 0, "8 runs"},
		{"seeds: 8", "", append(one(nil), natsCampaign(5, func(s *subject.Subject, _ []result.Record) { s.Parts[0].Digest = "2" })), 1, "app.py changed"},
		{"seeds: 8", "", append(one(nil), natsCampaign(5, func(s *subject.Subject, _ []result.Record) { s.Version = "3" })), 1, "from 2.15.4 to 3"},
		{"seeds: 4", "", []Campaign{failedEarlier}, 1, "in seed 1, which an earlier command ran"},
		{"seeds: 4", waiver + "bug: nats-7549, one_in: 8}]", []Campaign{failedEarlier}, 0, "with 1 waiver"},
		{"seeds: 8", "", []Campaign{endedEarly, natsCampaign(5, nil)}, 0, "8 runs"},
		{"seeds: 4", "", []Campaign{endedEarly, natsCampaign(4, nil)}, 1, "ran the same seeds"},
		{"seeds: 3", "", onceInconclusive, 0, "3 conclusive runs"},
		{"seeds: 4", "", losing("nats-7549"), 1, "issues/7549"},
		{"seeds: 4", waiver + "bug: nats-7549}]", losing("nats-7549"), 0, "until 2027-01-31"},
		{"seeds: 4", waiver + "bug: nats-7549}]", losing("nats-7549", "nats-7549", ""), 1, "1 of 4 runs; matches no known bug"},
		{"seeds: 4", waiver + "bug: nats-7549}]", losing("nats-7549", "nats-7567"), 1, "issues/7567"},
		{"seeds: 4", waiver + "finding: 2347772a}]", losing("nats-7549", ""), 0, "seen in 2 of 4"},
	} {
		p, err := Parse("gate.yaml", []byte("targets: [{kind: nats, properties: [no-data-loss], "+c.target+"}]\n"+c.rest))
		if err != nil {
			t.Error(err)
			continue
		}
		var out bytes.Buffer
		d := Decide(p, c.campaigns, today)
		if err := Summary(&out, d); err != nil || d.ExitCode != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s %s: want exit code %d and %q, got %d (%v):\n%s", c.target, c.rest, c.code, c.want, d.ExitCode, err, &out)
		}
	}
}

func TestAModuleThatChangedAfterTheCampaignBlocksTheGate(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("orders.yaml", "name: orders\ntarget: {kind: nats}\napplication: {command: [sh, module.sh], effects: {command: ['true']}}\n")
	write("module.sh", "old")
	c := natsCampaign(1, nil)
	_, _, c.Scenarios[0].Subject = fleet.Local{}.Present(c.Dir, c.Scenarios[0], nil)
	for text, want := range map[string]int{"old": 0, "new": 3} {
		write("module.sh", text)
		c.drift = map[string]drift{"orders": c.driftOf(c.Scenarios[0], fleet.Local{})}
		if d := Decide(Policy{Targets: []Target{{Kind: "nats"}}}, []Campaign{c}, today); d.ExitCode != want {
			t.Errorf("with the %s module: exit code %d: %s", text, d.ExitCode, d.Reason)
		}
	}
}

func TestAnEditedScenarioBlocksTheGateIfItsPlansDiffer(t *testing.T) {
	t.Chdir(t.TempDir())
	const original = "name: orders\ntarget: {kind: nats, nodes: 3, version: 2.11.98}\nfaults: [{kind: kill, target: broker, for: 1s}]\n" +
		"application: {command: [sh, -c, serve], env: {MODE: safe}, effects: {command: ['true']}}\n"
	write := func(text string) {
		if err := os.WriteFile("orders.yaml", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(original)
	c := natsCampaign(1, nil)
	c.origin = origin{texts: map[string]string{}}
	_, c.origin.texts["orders"], c.Scenarios[0].Subject = fleet.Local{}.Present(c.Dir, c.Scenarios[0], nil)
	want := func(code int, text string) {
		t.Helper()
		c.drift = map[string]drift{"orders": c.driftOf(c.Scenarios[0], fleet.Local{})}
		d := Decide(Policy{Targets: []Target{{Kind: "nats"}}}, []Campaign{c}, today)
		if got := d.Reason + " " + d.Campaigns[0].Warning; d.ExitCode != code || !strings.Contains(got, text) {
			t.Errorf("want exit code %d and %q, got %d: %s", code, text, d.ExitCode, got)
		}
	}
	write(original + "about: Words for people. # a comment\n")
	want(0, "checks passed")
	for _, edit := range [][2]string{{"MODE: safe", "MODE: fast"}, {"serve", "work"}, {"for: 1s", "for: 2s"}, {"name: orders", "name: other"}, {"faults:", "mistake:"}} {
		write(strings.Replace(original, edit[0], edit[1], 1))
		want(3, "orders.yaml has changed since the campaign")
	}
	write(strings.Replace(original, "nodes: 3", "nodes: 1", 1))
	want(3, "the setting nodes changed")
	write(strings.Replace(original, "98", "99", 1))
	want(3, "from 2.11.98 to 2.11.99")
	texts := c.origin.texts
	c.origin.texts = nil // as without results.ndjson
	write(strings.Replace(original, "for: 1s", "for: 2s", 1))
	want(3, "orders.yaml has changed since the campaign")
	c.origin.texts = texts
	c.Scenarios[0].Subject.Plans = "" // as in release 0.10.0
	write(original)
	want(0, "checks passed")
	write(original + "# a comment\n")
	want(3, "orders.yaml has changed since the campaign")
	t.Chdir(t.TempDir())
	want(0, "cannot tell whether the subject has changed")
}

func TestARunUnderAnotherLabelIsNoRepeat(t *testing.T) {
	unlabelled := natsCampaign(1, func(s *subject.Subject, _ []result.Record) { s.Label = "" })
	unlabelled.Dir, unlabelled.Settings = "unlabelled", []string{"target.nodes=3"}
	p, err := Parse("gate.yaml", []byte("targets: [{kind: nats, seeds: 4, properties: [no-data-loss]}]"))
	must(t, err)
	for _, r := range Decide(p, []Campaign{unlabelled, natsCampaign(1, nil)}, today).Results {
		if strings.Contains(r.Text, "repeated run") {
			t.Errorf("%s: %s", r.Subject, r.Text)
		}
	}
}
