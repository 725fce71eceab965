package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

// cluster returns a plan with several brokers, one fault every two seconds, and a send
// timeout long enough for an election.
func cluster(t testing.TB, seed uint64, nodes int, make func(i int) faults.Fault) scenarios.Plan {
	p := withFaults(t, seed, make)
	p.Target.Nodes = nodes
	p.Workload.Timeout, p.Workload.Tries = 1500*millisecond, 6
	p.Phases.Recovery = 4 * second
	p.Faults = p.Faults[:3]
	p.Phases.Chaos = 13 * second
	p.Phases.Quiet = []scenarios.Quiet{{From: 7 * second, To: 12 * second}}
	return p
}

// withoutLastFault shortens a plan from cluster by its last fault and the time for it.
func withoutLastFault(p scenarios.Plan) scenarios.Plan {
	p.Faults = p.Faults[:2]
	p.Phases.Chaos = 9 * second
	p.Phases.Quiet = []scenarios.Quiet{{From: 4 * second, To: 9 * second}}
	return p
}

// on returns an example fault of kind k for the given target.
func on(target string, k faults.Kind) faults.Fault {
	f := example(k)
	f.Target = target
	if f.Peer != "" { // a client may be connected to any broker
		f.Peer = map[bool]string{true: "follower-1", false: "leader"}[target == "leader"]
	}
	if f.Kind == faults.Partition {
		f.Among = faults.Broker
	}
	return f
}

// requireNoViolations fails the test if the verdict has a safety violation.
func requireNoViolations(t *testing.T, verdict checker.Verdict) {
	t.Helper()
	for _, property := range verdict.Properties {
		if property.Class == checker.Safety && property.Total > 0 {
			t.Errorf("%s: %+v", property.Slug, property.Violations)
		}
	}
}

// In a cluster without faults, every broker has all the data, nothing fails, and the same
// plan gives the same run.
func TestCluster(t *testing.T) {
	for _, nodes := range testsize.Pick([]int{3}, []int{3, 5}) {
		p := cluster(t, 1, nodes, func(int) faults.Fault { return example(faults.Kill) })
		p.Faults = nil
		p.Phases.Chaos, p.Phases.Quiet = testsize.Choose(3*second, p.Phases.Chaos), testsize.Choose(nil, p.Phases.Quiet)
		result, verdict, err := runAndCheck(p, sim.Options{})
		if err != nil {
			t.Fatalf("%d brokers: %v", nodes, err)
		}
		requireNoViolations(t, verdict)
		if len(result.Logs) != nodes {
			t.Errorf("%d brokers have %d logs", nodes, len(result.Logs))
		}
		again, err := sim.Run(sim.Options{Plan: p})
		if err != nil || again.TraceHash != result.TraceHash {
			t.Errorf("%d brokers: the same plan has the hashes %016x and %016x, %v", nodes, result.TraceHash, again.TraceHash, err)
		}
	}
}

// A cluster survives every kind of fault on one broker, whether leader or follower. For
// each class of fault, a repeated run is identical. At the usual size, a follower gets only the
// first kind of each class.
func TestEveryKindInACluster(t *testing.T) {
	testsize.Large(t)
	repeated := map[faults.Class]bool{}
	for _, spec := range faults.Kinds() {
		if !spec.In("sim") || !slices.Contains(spec.Roles, faults.Broker) {
			continue
		}
		t.Run(string(spec.Kind), func(t *testing.T) {
			targets := []string{"leader", "follower-1"}
			if repeated[spec.Class] {
				targets = testsize.Choose(targets[:1], targets)
			}
			for seed, target := range targets {
				p := cluster(t, uint64(seed)+1, 3, func(int) faults.Fault { return on(target, spec.Kind) })
				p = testsize.Choose(withoutLastFault(p), p)
				// Keep a single fault of these kinds, because each one is slow to simulate.
				if spec.Kind == faults.RollingRestart || spec.Kind == faults.Add {
					p.Faults = p.Faults[:1]
				}
				if spec.Crashes() { // deferred messages are the backlog that a crash must meet
					producer := &p.Workload.Producers[0]
					producer.DeferPermille = 300
					producer.DeferMin, producer.DeferMax = second, 2*second
				}
				if spec.Class == faults.OfMedia { // only a minority of the brokers may lose stored data
					p.Faults = p.Faults[:1]
					p.Faults[0].Target = "broker-2"
				}
				result, verdict, err := runAndCheck(p, sim.Options{})
				if err != nil {
					t.Errorf("%s: %v", target, err)
					continue
				}
				if !tookEffect(result, spec.Kind) {
					// Only a fault on the leader must take effect: a follower does not read
					// from its disk.
					if target == "leader" {
						t.Errorf("it never made a difference: %+v", result.Faults)
					}
					continue
				}
				if damages := spec.Class == faults.OfMedia && !spec.Cluster; damages {
					requireNoViolations(t, verdict)
				} else if spec.Kind == faults.Reset && target != "leader" {
					// A reset has no duration. On a follower it may find no message in flight,
					// which makes the run inconclusive.
					if verdict.Status == checker.Fail {
						t.Errorf("%s: %s", target, failedProperties(verdict))
					}
				} else if why := failedProperties(verdict); why != "" {
					t.Errorf("%s: %s: %s", target, verdict.Status, why)
				}
				if repeated[spec.Class] {
					continue
				}
				repeated[spec.Class] = true
				again, err := sim.Run(sim.Options{Plan: p})
				if err != nil || again.TraceHash != result.TraceHash {
					t.Errorf("%s: the same plan has the hashes %016x and %016x, %v", target, result.TraceHash, again.TraceHash, err)
				}
			}
		})
	}
}

// A fault that targets "leader" is applied to the current leader and records its name. The
// next such fault, two seconds later, finds a different leader.
func TestFaultOnTheLeader(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("leader", faults.Kill) })
	result, _, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	targets := map[string]int{}
	for _, e := range result.Faults {
		targets[e.Target]++
	}
	if len(targets) < 2 || targets["leader"] > 0 {
		t.Errorf("the kills were of %v", targets)
	}
}

// While a majority is down, publishes are rejected and no acknowledged message is lost.
// Afterwards the cluster recovers by itself.
func TestMajorityDown(t *testing.T) {
	p := cluster(t, 1, 3, func(i int) faults.Fault {
		f := on(fmt.Sprintf("broker-%d", i%2+1), faults.Kill)
		f.For = 5 * second // longer than brokers wait for a majority
		return f
	})
	p.Faults = p.Faults[:2]
	p.Faults[1].Anchor.At = p.Faults[0].Anchor.At + 10*millisecond
	result, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	requireNoViolations(t, verdict)
	refused := 0
	for _, s := range result.Histories {
		for _, e := range s.Events {
			if strings.Contains(e.Text, "READ_ONLY_DEGRADED") {
				refused++
			}
		}
	}
	if refused == 0 {
		t.Error("no publish was refused for want of a majority")
	}
}

// A replacement broker joins the cluster and can become leader like any other member.
func TestReplace(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("leader", faults.Replace) })
	p.Faults = p.Faults[:1]
	result, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if why := failedProperties(verdict); why != "" {
		t.Error(why)
	}
	names := []string{}
	for _, log := range result.Logs {
		names = append(names, log.Name)
		if log.Name == "broker-4" && len(log.Content) == 0 {
			t.Error("broker-4 never ran")
		}
	}
	if !slices.Contains(names, "broker-4") {
		t.Errorf("logs of %v", names)
	}
}

// A broker whose disk was wiped reports that it no longer participates in the cluster.
func TestWipe(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("broker-2", faults.Wipe) })
	p.Faults = p.Faults[:1]
	result, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if why := failedProperties(verdict); why != "" {
		t.Error(why)
	}
	if !strings.Contains(string(result.Logs[1].Content), "quarantine") {
		t.Errorf("broker-2 logged:\n%s", result.Logs[1].Content)
	}
}

// A frame corrupted by a bit flip is detected and harmless. A duplicated frame is harmless
// too.
func TestCorruptAndDuplicateFrames(t *testing.T) {
	testsize.Large(t)
	for kind, noticed := range map[faults.Kind]func(lines []string) bool{
		faults.Corrupt: func(lines []string) bool {
			return slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, "frame checksum mismatch") })
		},
		faults.Duplicate: func(lines []string) bool {
			told, came := 0, 0
			for _, l := range lines {
				if strings.Contains(l, " effect send to peer ") {
					told++
				}
				if strings.Contains(l, " event received from peer ") {
					came++
				}
			}
			return came > told*105/100
		},
	} {
		p := cluster(t, 1, 3, func(int) faults.Fault { return on("leader", kind) })
		for i := range p.Faults {
			p.Faults[i].Rate = 900
		}
		var lines []string
		_, verdict, err := runAndCheck(p, sim.Options{Log: func(line string) { lines = append(lines, line) }})
		if err != nil {
			t.Fatal(err)
		}
		if why := failedProperties(verdict); why != "" {
			t.Errorf("%s: %s", kind, why)
		}
		if !noticed(lines) {
			t.Errorf("%s: nothing of it is in the log", kind)
		}
	}
}
