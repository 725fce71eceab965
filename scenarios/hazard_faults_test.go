package scenarios

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/systems/target"
)

func hazardPlan(t *testing.T, text, world string, root bool) Plan {
	t.Helper()
	s, err := Parse("mine.yaml", []byte("name: mine\nfaults: hazards\n"+text), nil)
	if err != nil {
		t.Fatal(err)
	}
	s.unprivileged = !root
	if err := s.RunsIn(world); err != nil {
		t.Fatal(err)
	}
	plan, err := Expand(s.In(world), 1)
	if err == nil {
		err = firstError(plan.Validate(), plan.RunsIn(world))
	}
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func kindsOnBrokers(p Plan) string {
	kinds := map[string]bool{}
	for _, f := range p.Faults {
		if f.OnBroker() && f.Kind != faults.Pause && f.Kind != faults.Stop && f.Kind != faults.DiskSlow && f.Kind != faults.DiskReadError {
			kinds[string(f.Kind)] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(kinds)), " ")
}

func TestHazardFaultsSuitTheTargetAndTheWorld(t *testing.T) {
	const existing = "target: {kind: redis, running: [{address: '127.0.0.1:1'%s}]}"
	for _, c := range []struct {
		name, text, world string
		root              bool
		kinds, limited    string
	}{
		{"a simulated cluster", "target: {nodes: 3}", WorldSim, false, "clog disk-write-short fsync-error kill partition power-loss", ""},
		{"one real node", "", WorldProcess, true, "disk-write-short fsync-error kill power-loss", ""},
		{"an unsafe setting gets the same faults", "target: {durability: memory}", WorldProcess, true, "disk-write-short fsync-error kill power-loss", ""},
		{"no root", "target: {nodes: 3}", WorldProcess, false, "kill", ""},
		{"another system in Docker", "target: {kind: nats, nodes: 3, settings: {sync_interval: always}}", WorldDocker, true, "clog kill partition", ""},
		{
			"the same with power losses", "compose: {allow: [power-loss]}\ntarget: {kind: nats, nodes: 3, settings: {sync_interval: always}}", WorldDocker, false,
			"clog disk-write-short fsync-error kill partition power-loss", "",
		},
		{"a system that relies on its replicas", "target: {kind: kafka, nodes: 3}", WorldProcess, true, "clog disk-write-short kill partition power-loss", "cluster-power-loss directory-loss sync-error"},
		{"a system with known defects", "target: {kind: beanstalkd}", WorldProcess, true, "disk-full disk-write-short fsync-error kill power-loss", ""},
		{"a single replica of a system that relies on several", "target: {kind: kafka}", WorldProcess, true, "disk-full disk-write-short fsync-error kill power-loss", ""},
		{"a setting that its vendor warns of", "target: {kind: redis, settings: {appendfsync: everysec}}", WorldProcess, true, "disk-full disk-write-short fsync-error kill power-loss", ""},
		{"a system file that disclaims them", "target: {file: ../docs/examples/beanstalkd/system.yaml}", WorldProcess, true, "kill power-loss", "directory-loss sync-error write-error"},
		{"an existing cluster with commands", strings.Replace(existing, "%s", ", kill: [a], start: [b]", 1), WorldProcess, false, "kill", ""},
		{"an existing cluster without", strings.Replace(existing, "%s", "", 1), WorldProcess, false, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			plan := hazardPlan(t, c.text, c.world, c.root)
			if got := kindsOnBrokers(plan); got != c.kinds {
				t.Errorf("the brokers get %q, want %q", got, c.kinds)
			}
			limits := plan.HazardScope(c.world).Limits
			if got := strings.Join(slices.Sorted(maps.Keys(limits)), " "); !plan.Target.Existing() && got != c.limited {
				t.Errorf("limited: %q, want %q", got, c.limited)
			}
			if why := limits["node-crash"]; why != "" {
				t.Errorf("a crash is not required: %s", why)
			}
		})
	}
}

func TestEverySystemAndSizeHasHazardFaults(t *testing.T) {
	for _, kind := range target.Kinds() {
		for _, nodes := range kind.Nodes {
			plan := hazardPlan(t, "target: {kind: "+kind.Name+", nodes: "+strconv.Itoa(nodes)+"}", WorldProcess, true)
			if len(plan.Episodes) < 5 {
				t.Errorf("%d nodes of %s get only %d episodes", nodes, kind.Name, len(plan.Episodes))
			}
		}
	}
}

func TestOnlyASingleNodeOfPestlesBrokerGetsSmallJournalFiles(t *testing.T) {
	for text, want := range map[string]int64{
		"":                                   256 << 10,
		"target: {knobs: {file_size: 1MiB}}": 1 << 20,
		"target: {nodes: 3}":                 0,
		"target: {kind: redis}":              0,
	} {
		var got int64
		if knobs := hazardPlan(t, text, WorldProcess, true).Target.Knobs; knobs != nil {
			got = knobs.FileSize
		}
		if got != want {
			t.Errorf("%q: the files have %d bytes, want %d", text, got, want)
		}
	}
}

func TestEverySecondSeedShortensTheLogsThatPestleConfigures(t *testing.T) {
	for keys, want := range map[string]bool{
		"nodes: 3":                                               true,
		"nodes: 3, knobs: {file_size: 1MiB}":                     false,
		"kind: kafka":                                            false,
		"kind: kafka, nodes: 3":                                  true,
		"kind: kafka, nodes: 3, image: apache/kafka":             true,
		"kind: kafka, nodes: 3, image: redpandadata/redpanda":    false,
		"kind: kafka, nodes: 3, settings: {thresholds: default}": false,
		"kind: rabbitmq, nodes: 3":                               true,
		"kind: kafka, running: [{address: '127.0.0.1:1'}, {address: '127.0.0.1:2'}, {address: '127.0.0.1:3'}]": false,
	} {
		s, err := Parse("mine.yaml", []byte("name: mine\nfaults: hazards\ntarget: {"+keys+"}"), nil)
		if err != nil {
			t.Fatal(err)
		}
		isShort := func(seed uint64) bool {
			drawn := expand(t, s, seed).Target
			return drawn.LowThresholds() || drawn.Knobs != nil && drawn.Knobs.Log > 0
		}
		if isShort(1) || isShort(2) != want {
			t.Errorf("with %s, the logs of seeds 1 and 2 are short: %t, %t", keys, isShort(1), isShort(2))
		}
	}
}

func TestALackOfRootBlocksTheGate(t *testing.T) {
	plan := hazardPlan(t, "", WorldProcess, false)
	if len(plan.Omissions) == 0 || !plan.Omissions[0].Gap().Replaced {
		t.Errorf("the omissions are %v, want a replaced power loss", plan.Omissions)
	}
}

func TestAScenarioNamesTheFaultsThatAnExistingClusterCannotGet(t *testing.T) {
	s, err := Parse("mine.yaml", []byte("name: mine\ntarget: {kind: redis, running: [{address: '127.0.0.1:1'}]}"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if gaps := s.Gaps(); len(gaps) != 2 || gaps[1].Name != "broker-kill" {
		t.Errorf("the gaps are %v, want the default pause and kill", gaps)
	}
}

func TestHazardFaultsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"workload: {consume: after-chaos}":                                  "remove workload.consume",
		"application: {command: [app], effects: {command: [cat, effects]}}": "write faults: standard",
	} {
		_, err := Parse("mine.yaml", []byte("name: mine\nfaults: hazards\n"+text), nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one with %q", text, err, want)
		}
	}
}
