package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/testsize"
)

// plansOf returns the valid plans of consecutive seeds, as root would get them.
func plansOf(t *testing.T, name, world string, from, seeds uint64, settings ...string) (plans []Plan) {
	t.Helper()
	s, err := Load(name, settings)
	if err != nil {
		t.Fatal(err)
	}
	s.unprivileged = false
	for seed := from; seed < from+seeds; seed++ {
		p, err := Expand(s.In(world), seed)
		if err == nil {
			err = firstError(p.Validate(), p.RunsIn(world))
		}
		if err != nil {
			t.Fatalf("%s, seed %d: %v", name, seed, err)
		}
		plans = append(plans, p)
	}
	return plans
}

// plannedHazards lists the hazards for which a plan has the faults and the workload.
func plannedHazards(p Plan) (names []string) {
	add := func(name string, planned bool) {
		if planned {
			names = append(names, name)
		}
	}
	for _, f := range p.Faults {
		add("partition", f.Kind == faults.Partition && f.Target == faults.Leader && f.For >= 10*second)
		if f.Episode == 0 {
			continue
		}
		e := p.Episodes[f.Episode-1]
		add("diverged-log", e.Impairment == faults.StaleLeader && f.Kind == faults.Partition && f.Target == faults.Leader)
		add("leader-return", e.Impairment == faults.StaleLeader && e.Details.Again != "")
		add("catch-up", f.MetersRepair() && e.Blow != faults.None)
		if e.Repairs() {
			continue
		}
		add("rebalance", e.Rebalances())
		add("connection-loss", f.Kind == faults.Reset)
		add("read-error", f.Kind == faults.DiskReadError)
		add("large-backlog", e.Queue == faults.Large)
		add("memory-limit", slices.ContainsFunc(f.Await, func(c faults.Condition) bool { return c.For == faults.Filled }))
		if e.StrikesConsumer() || f.Kind != e.Blow || !f.OnBroker() || e.Queue == faults.Empty {
			add("redelivery", e.Victim == faults.VictimConsumer)
			continue
		}
		crash, powerLoss, all := e.Blow.Spec().Crashes(), e.Blow == faults.PowerLoss, e.Victim == faults.VictimAll || e.Victim == ""
		add("node-crash", crash)
		add("cluster-crash", crash && all)
		add("power-loss", powerLoss)
		add("cluster-power-loss", powerLoss && all)
		add("directory-loss", f.Model == faults.ModelTotal && all)
		add("write-error", crash && e.Impairment == faults.FailingWrites)
		add("sync-error", powerLoss && e.Impairment == faults.FailingSyncs)
		add("graceful-stop", e.Blow == faults.Stop)
		add("delayed-messages", crash && e.Queue == faults.Delayed)
		add("leader-change", e.Victim == faults.VictimLeader && f.For > p.Phases.Recovery)
		add("long-outage", e.hitsOneOfSeveral() && f.For > p.Phases.Recovery)
	}
	add("lease-expiry", slices.ContainsFunc(p.Workload.Consumers, func(c Consumer) bool { return c.ForgetPermille > 0 }))
	add("replica-read", p.Phases.ReadReplicas)
	return names
}

// requiredHazards lists the hazards that a policy's "all" requires of a plan.
func requiredHazards(p Plan, world string) (names []string) {
	scope := p.HazardScope(world)
	for _, h := range hazards.All() {
		applies := !slices.Contains(scope.Inapplicable, h.Name) && (clustered(p.Target) || !h.Needs.SeveralBrokers())
		if applies && (h.Name != "redeploy" || scope.Project) && scope.Limits[h.Name] == "" {
			names = append(names, h.Name)
		}
	}
	return names
}

func TestAnyFourSeedsOfAGeneralScenarioPlanEveryHazard(t *testing.T) {
	testsize.Large(t)
	seeds := uint64(testsize.Choose(40, 200))
	for _, name := range []string{"kafka", "kafka-alone", "nats", "nats-alone", "rabbitmq", "rabbitmq-classic", "redis", "nsq", "activemq"} {
		for _, world := range []string{WorldProcess, WorldDocker} {
			var settings []string
			if name == "rabbitmq-classic" {
				settings = []string{"restore=power-loss"}
			}
			if name == "redis" {
				settings = []string{"restore=failed-sync"}
			}
			if name == "kafka-alone" {
				settings = []string{"target.settings.acks=synced"}
			}
			if world == WorldDocker {
				settings = append(settings, "compose.allow=power-loss")
			}
			plans := plansOf(t, "targets/"+name, world, 1, seeds, settings...)
			for first := range len(plans) - 3 {
				var required, planned []string
				for _, p := range plans[first : first+4] {
					required, planned = append(required, requiredHazards(p, world)...), append(planned, plannedHazards(p)...)
				}
				if missing := without(required, planned...); len(missing) > 0 {
					t.Errorf("%s in %s: four seeds from %d do not plan %v", name, world, first+1, distinct(missing))
					break
				}
			}
		}
	}
}

func TestEachSeedOfHazardsPlansEveryHazard(t *testing.T) {
	for _, nodes := range []string{"1", "3", "5"} {
		for _, p := range plansOf(t, "hazards", WorldProcess, 1, uint64(testsize.Pick(4, 30)), "target.nodes="+nodes) {
			if missing := without(requiredHazards(p, WorldProcess), plannedHazards(p)...); len(missing) > 0 {
				t.Errorf("seed %d of %s nodes does not plan %v", p.Seed, nodes, missing)
			}
			if limit := p.HazardScope(WorldProcess).Limits; limit["graceful-stop"]+limit["delayed-messages"] != "" {
				t.Errorf("seed %d of %s nodes has the limits %v", p.Seed, nodes, limit)
			}
		}
	}
}

// partCombinations returns the different combinations of so many parts in some episodes.
func partCombinations(list []Episode, size int) map[string]bool {
	found := map[string]bool{}
	var extend func(parts []string, prefix string, left int)
	extend = func(parts []string, prefix string, left int) {
		for i, part := range parts {
			named := fmt.Sprint(prefix, len(parts)-i, part)
			if left == 1 {
				found[named] = true
			} else {
				extend(parts[i+1:], named, left-1)
			}
		}
	}
	for _, e := range list {
		if e.Victim != faults.VictimConsumer {
			parts := e.parts()
			extend(parts[:], "", size)
		}
	}
	return found
}

func TestFourSeedsCoverTheCombinations(t *testing.T) {
	for _, c := range []struct {
		nodes         string
		size, percent int
	}{{"1", 2, 93}, {"1", 3, 63}} {
		for _, from := range []uint64{1, 6, 101} {
			var drawn []Episode
			plans := plansOf(t, "hazards", WorldProcess, from, 4, "target.nodes="+c.nodes)
			for _, p := range plans {
				drawn = append(drawn, p.Episodes...)
			}
			s, _ := Load("hazards", []string{"target.nodes=" + c.nodes})
			s.unprivileged = false
			possible := s.In(WorldProcess).withNodes(s.nodes[0]).episodeSpace(plans[0].Workload, episodeGroups()).list()
			got, all := len(partCombinations(drawn, c.size)), len(partCombinations(possible, c.size))
			t.Logf("%s nodes, seeds from %d: %d of %d combinations of %d parts; %d episodes are possible", c.nodes, from, got, all, c.size, len(possible))
			if 100*got < c.percent*all {
				t.Errorf("%s nodes, seeds from %d: %d of %d combinations of %d parts, want %d%%", c.nodes, from, got, all, c.size, c.percent)
			}
		}
	}
}

func TestEpisodesLeaveOut(t *testing.T) {
	testsize.Large(t)
	has := func(part string) func(Episode) bool {
		return func(e Episode) bool { parts := e.parts(); return slices.Contains(parts[:], part) }
	}
	blackout := func(e Episode) bool { return e.Blow == faults.PowerLoss && !e.sparesOtherReplicas() }
	outsideCrash := func(e Episode) bool { return e.group() != crashGroup }
	for _, c := range []struct {
		name, settings string
		matches        func(Episode) bool
		drawn          bool
	}{
		{"targets/nats", "", has(faults.SlowDisk), false},
		{"targets/nats", "restore=slow-disk", has(faults.SlowDisk), true},
		{"targets/nats", "target.settings.sync_interval=default", has("power-loss"), false},
		{"targets/rabbitmq", "", has(faults.Partitioned), true},
		{"targets/rabbitmq", "avoid=all", has(faults.Partitioned), false},
		{"targets/kafka", "", blackout, false},
		{"targets/redis", "", has(faults.FailingSyncs), false},
		{"targets/redis", "faults=[] few={}", has("kill"), false},
		{"targets/nsq", "", func(e Episode) bool { return e.Blow == faults.Kill && e.Victim != faults.VictimConsumer }, false},
		{"hazards", "", outsideCrash, true},
		{"hazards", "groups=crash", outsideCrash, false},
	} {
		drawn := slices.ContainsFunc(plansOf(t, c.name, WorldProcess, 1, 6, strings.Fields(c.settings)...), func(p Plan) bool {
			return slices.ContainsFunc(p.Episodes, c.matches)
		})
		if drawn != c.drawn {
			t.Errorf("%s with %q: drawn is %t, want %t", c.name, c.settings, drawn, c.drawn)
		}
	}
}

func TestAnAvoidedModelOfAPowerLossIsNotDrawn(t *testing.T) {
	for settings, want := range map[string]bool{"": true, "avoid=all": false} {
		drawn := slices.ContainsFunc(plansOf(t, "targets/nats-alone", WorldProcess, 1, 4, strings.Fields(settings)...), func(p Plan) bool {
			return slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Model == faults.ModelPOSIX })
		})
		if drawn != want {
			t.Errorf("with %q: drawn is %t, want %t", settings, drawn, want)
		}
	}
}

func TestTheLargestPlanOfEpisodesIsValid(t *testing.T) {
	plansOf(t, "hazards", WorldProcess, 1, 2, "target.nodes=5", fmt.Sprint("episodes=", maxEpisodes))
}

func TestAnOmissionMayNameOnlyPartsOfEpisodes(t *testing.T) {
	const text = "name: mine\nfaults: hazards\nomits: [{name: slow, reason: It tears., episodes: [slow-disk]}]\n"
	for restore, want := range map[string]bool{"": false, "restore: slow": true} {
		s, err := Parse("mine.yaml", []byte(text+restore), nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := Expand(s.In(WorldSim), 1)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(plan.Episodes, func(e Episode) bool { return e.Impairment == faults.SlowDisk }); got != want {
			t.Errorf("%q: the plan has a slow disk: %v, want %v", restore, got, want)
		}
	}
}

func TestMistakesWithEpisodes(t *testing.T) {
	for text, want := range map[string]string{
		"episodes: 2\nworkload: {consume: after-chaos}":                    "remove workload.consume",
		"episodes: 2\nomits: [{name: a, reason: b}]":                       "omits.0.restores is empty",
		"episodes: 2\nfaults: files":                                       "needs a list of faults",
		"episodes: 2\navoidable: [{name: a, reason: b, episodes: [paus]}]": "did you mean",
	} {
		_, err := Parse("mine.yaml", []byte("name: mine\n"+text), nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one with %q", text, err, want)
		}
	}
}

func TestAnEditedPlanOfEpisodesIsChecked(t *testing.T) {
	lastOf := func(p *Plan) *faults.Fault { return &p.Faults[len(p.Faults)-1] }
	for want, edit := range map[string]func(*Plan){
		"but the plan has":      func(p *Plan) { p.Episodes = p.Episodes[:3] },
		"is unknown":            func(p *Plan) { p.Episodes[0].Moment = "soon" },
		"must be in order":      func(p *Plan) { lastOf(p).Anchor.At = 1 },
		"a condition waits for": func(p *Plan) { lastOf(p).Await[0].For = "luck" },
		"the time must be in":   func(p *Plan) { lastOf(p).Await[0].Within = 0 },
		"that sets episode":     func(p *Plan) { lastOf(p).Episode = 0 },
		"kill of a consumer":    func(p *Plan) { lastOf(p).Target = "broker-1" },
	} {
		p := plansOf(t, "hazards", WorldSim, 1, 1)[0]
		edit(&p)
		if err := p.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one with %q", err, want)
		}
	}
}

func TestEachKindOfFaultIsDrawnOrNamed(t *testing.T) {
	testsize.Large(t)
	for _, c := range []struct{ world, settings string }{
		{WorldSim, ""}, {WorldProcess, ""}, {WorldDocker, ""}, {WorldProcess, "target.kind=nats target.settings.sync_interval=always"},
	} {
		plans := plansOf(t, "hazards", c.world, 1, seedsPerRound, strings.Fields(c.settings)...)
		at := slices.IndexFunc(plans[0].Omissions, func(o Omission) bool { return o.Name == OtherFaults })
		if at < 0 {
			t.Fatalf("%s %s: the plan does not name the other faults", c.world, c.settings)
		}
		for _, spec := range faults.Kinds() {
			isDrawn := slices.ContainsFunc(plans, func(p Plan) bool {
				return slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Kind == spec.Kind })
			})
			isNamed := slices.ContainsFunc(familiesOutside(plans[0].Target), func(f family) bool {
				return slices.Contains(f.kinds, spec.Kind) && strings.Contains(plans[0].Omissions[at].Reason, f.name)
			})
			if plans[0].siteIn(c.world).obstacleTo(faults.Fault{Kind: spec.Kind}, ofWorld) == nil && !isDrawn && !isNamed {
				t.Errorf("%s %s: %s is neither drawn nor named", c.world, c.settings, spec.Kind)
			}
		}
	}
}

func TestChainsAreShortAndSpareTheEpisodesWithoutARestart(t *testing.T) {
	chained := 0
	for _, p := range plansOf(t, "hazards", WorldSim, 1, seedsPerRound, "episodes=30") {
		length := 1
		for i, e := range p.Episodes {
			if length++; !e.Details.Chained {
				length = 1
				continue
			}
			chained++
			if length > longestChain || e.Blow == faults.None || p.Episodes[i+1].Blow == faults.None {
				t.Errorf("seed %d chains episode %d, %s", p.Seed, i+1, e.Describe())
			}
		}
	}
	if chained == 0 {
		t.Error("no episode is chained")
	}
}

func TestAnExistingClusterGetsALargeBacklogOnlyFromAListedEpisode(t *testing.T) {
	const cluster = "name: mine\ntarget: {kind: nats, running: [{address: '127.0.0.1:4222', kill: [a], stop: [b], start: [c]}]}\n"
	for faults, want := range map[string]bool{"faults: hazards": false, "episodes: [{queue: large, blow: kill}]": true} {
		s, err := Parse("mine.yaml", []byte(cluster+faults), nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(plan.Episodes, func(e Episode) bool { return e.Details.Messages > 0 }); got != want {
			t.Errorf("%s: the plan has a large backlog: %t", faults, got)
		}
	}
}

func TestTheMemoryOfAnExistingClusterIsNeitherFilledNorRequired(t *testing.T) {
	for target, want := range map[string]bool{
		"{kind: redis}": true,
		"{kind: nats}":  false,
		"{kind: redis, running: [{address: '127.0.0.1:6379', kill: [a], stop: [b], start: [c]}]}": false,
	} {
		s, err := Parse("mine.yaml", []byte("name: mine\nepisodes: [{queue: large, blow: kill}]\ntarget: "+target), nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatal(err)
		}
		planned, required := slices.Contains(plannedHazards(plan), "memory-limit"), slices.Contains(requiredHazards(plan, WorldProcess), "memory-limit")
		if planned != want || required != want {
			t.Errorf("%s: planned %t and required %t, want %t", target, planned, required, want)
		}
	}
}

func TestSeedsAlternateBetweenAnIdleBrokerAndAFrozenConsumer(t *testing.T) {
	isIdle := func(c faults.Condition) bool { return c.For == faults.Idle }
	killsIdleBroker := func(f faults.Fault) bool { return f.Kind == faults.Kill && slices.ContainsFunc(f.Await, isIdle) }
	for _, p := range plansOf(t, "hazards", WorldSim, 11, 4, "target.nodes=1") {
		isEven := p.Seed%2 == 0
		if slices.ContainsFunc(p.Episodes, Episode.FreezesConsumer) != isEven {
			t.Errorf("seed %d: only even seeds must freeze a consumer", p.Seed)
		}
		if !isEven && !slices.ContainsFunc(p.Faults, killsIdleBroker) {
			t.Errorf("seed %d kills no idle broker", p.Seed)
		}
	}
}

func TestTheExpectedChaosIsNearThatOfRealRuns(t *testing.T) {
	const shortest, longest = 100 * second, 170 * second // on two cores
	for _, plan := range plansOf(t, "hazards", WorldDocker, 1, 4) {
		if got := plan.ExpectedChaos(); got < shortest || got > longest {
			t.Errorf("seed %d is expected to take %d s", plan.Seed, got/second)
		}
	}
}
