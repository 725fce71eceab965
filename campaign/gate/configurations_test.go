package gate

import (
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
)

// configured returns a campaign of real processes, after some changes to its scenario.
func configured(name string, seeds int, lease checker.Hazard, changes ...func(*result.Scenario)) Campaign {
	c := campaignOf(runs(seeds, reports.Passed, withHazards(crashTested, lease)))
	c.Dir = name
	s := &c.Scenarios[0]
	s.Name, s.World, s.File = name, "process", name+"/scenario.yaml"
	s.Subject = &subject.Subject{System: "pestle", Version: "1", Setup: "a", Settings: []string{"nodes=3"}}
	for _, change := range changes {
		change(s)
	}
	return c
}

func withSettings(settings ...string) func(*result.Scenario) {
	return func(s *result.Scenario) { s.Subject.Settings = settings }
}

func withPart(p subject.Part) func(*result.Scenario) {
	return func(s *result.Scenario) { s.Subject.AddParts(p) }
}

func simulated(s *result.Scenario) { s.World = "sim" }

func TestEvidenceCountsOnlyForItsConfiguration(t *testing.T) {
	same := func(*result.Scenario) {}
	for name, c := range map[string]struct {
		giver, taker func(*result.Scenario)
		counts       bool
	}{
		"the same":                  {same, same, true},
		"another real world":        {func(s *result.Scenario) { s.World = "docker" }, same, true},
		"a fault's script":          {withPart(subject.Part{Name: "fault file kill.sh", Digest: "1"}), same, true},
		"a fault's shell":           {withPart(subject.Part{Name: "program sh", Digest: "1", Installed: true}), same, true},
		"the same drawn settings":   {withSettings("nodes=1", "nodes=3"), withSettings("nodes=1", "nodes=3"), true},
		"one of the drawn values":   {same, withSettings("nodes=1", "nodes=3"), true},
		"draws of other values too": {withSettings("nodes=1", "nodes=3"), same, false},
		"a simulation":              {simulated, same, false},
		"another number of nodes":   {same, withSettings("nodes=1"), false},
		"flags of the taker":        {same, withSettings("flags=--durability=memory", "nodes=3"), false},
		"flags of the giver":        {withSettings("flags=--sync", "nodes=3"), same, false},
		"other hidden flags":        {func(s *result.Scenario) { s.Subject.Setup = "b" }, same, false},
		"another release":           {func(s *result.Scenario) { s.Subject.Version = "2" }, same, false},
		"an image":                  {same, withPart(subject.Part{Name: "image shop/redis", Digest: "1"}), false},
		"a configuration file":      {withPart(subject.Part{Name: "redis.conf", Digest: "1"}), withPart(subject.Part{Name: "redis.conf", Digest: "2"}), false},
		"another installed program": {withPart(subject.Part{Name: "program nsqd", Digest: "1", Installed: true}), withPart(subject.Part{Name: "program nsqd", Digest: "2", Installed: true}), false},
	} {
		giver := configured("giver", 4, leaseTested, c.giver)
		hazard := decided(t, targetWith("seeds: 1"), today, giver, configured("taker", 4, leaseUntested, c.taker))
		seeds := decided(t, targetWith("seeds: 4"), today, giver, configured("taker", 1, leaseTested, c.taker))
		if c.counts {
			expect(t, name, hazard, 0, "2 required hazards tested")
			expect(t, name, seeds, 0, "5 conclusive runs")
		} else {
			expect(t, name, hazard, 3, "not tested for taker")
			expect(t, name, seeds, 3, "for taker in process: 1 conclusive run (minimum 4)")
		}
	}
}

func TestEachConfigurationNeedsItsOwnMessages(t *testing.T) {
	acks := func(n int64) func(*result.Scenario) { return func(s *result.Scenario) { s.Acks = n } }
	d := decided(t, targetWith("seeds: 1, acks: 100"), today, configured("many", 4, leaseTested, simulated, acks(500)), configured("few", 4, leaseTested, acks(5)))
	expect(t, "acks", d, 3, "acks for few in process: 5 messages")
}

func TestAHazardThatAWorldCannotProduceIsNotBorrowed(t *testing.T) {
	powerTested := checker.Hazard{Name: powerLimited.Name, Tested: true, Count: 1}
	both := []Campaign{configured("simulated", 4, powerTested, simulated), configured("existing", 4, powerLimited)}
	expect(t, "required", decided(t, targetWith("seeds: 1, hazards: [power-loss]"), today, both...), 3, "not tested for existing")
	expect(t, "not required", decided(t, targetWith("seeds: 1"), today, both...), 0, "not required: power-loss")
}

func TestASweepLeavesItsHazardsOnlyToItsConfiguration(t *testing.T) {
	sweep := configured("sweep", 4, leaseUntested, func(s *result.Scenario) {
		s.Files = &result.FileSweep{Cells: []result.FileCell{{Trials: 4, Passed: 4}}}
	})
	policy := targetWith("seeds: 1")
	expect(t, "real processes", decided(t, policy, today, sweep, configured("episodes", 4, leaseTested)), 0, "2 required hazards tested")
	if step := stepToTest(leaseUntested, []part{{in: &sweep, Scenario: &sweep.Scenarios[0]}}); !strings.HasSuffix(step, "the same target as sweep/scenario.yaml") {
		t.Errorf("the next step is %q", step)
	}
	for name, change := range map[string]func(*result.Scenario){
		"a simulation": simulated, "other flags": withSettings("flags=--sync", "nodes=3"), "another number of nodes": withSettings("nodes=1"),
	} {
		expect(t, name, decided(t, policy, today, sweep, configured("episodes", 4, leaseTested, change)), 3, "not tested for sweep")
	}
}
