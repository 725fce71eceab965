package campaign

import (
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
	"pestle/scenarios"
)

// A property is not required if the clients or brokers of the chosen world cannot provide
// evidence for it, even if the plan lists it. All other properties stay required.
func TestConfigOfAWorld(t *testing.T) {
	plan := scenarios.Plan{
		Target:     scenarios.Target{Kind: "pestle"},
		Properties: []string{checker.NoDataLoss, checker.FlowControl, checker.Invariants},
	}
	for world, want := range map[string]map[string]bool{
		WorldSim:    {checker.NoDataLoss: true, checker.FlowControl: true, checker.Invariants: true},
		WorldDocker: {checker.NoDataLoss: true, checker.FlowControl: true, checker.Invariants: false},
	} {
		for _, p := range checker.New(Config(plan, world)).Verdict().Properties {
			if required, asked := want[p.Slug]; asked && p.Required != required {
				t.Errorf("world %s: %s is required %t, want %t", world, p.Slug, p.Required, required)
			}
		}
	}
}

// An invariant violation that a containerized broker reports itself still fails the run.
func TestInvariantViolationFailsTheRunInEveryWorld(t *testing.T) {
	check := checker.New(Config(scenarios.Plan{Target: scenarios.Target{Kind: "pestle"}, Properties: []string{checker.NoDataLoss}}, WorldDocker))
	if err := check.Observe(&history.Event{
		Seq: 1, T: 1, Src: "harness", Ev: history.Note, What: history.NoteInvariant, Target: "broker-1", Text: "quarantine: broker-1 takes part in nothing",
	}); err != nil {
		t.Fatal(err)
	}
	if v := check.Verdict(); v.Status != checker.Fail {
		t.Errorf("the verdict is %s, want fail", v.Status)
	}
}

// Only an episode that asks for an empty queue frees its crash from the need to meet a backlog.
func TestACrashOverAnEmptyQueueNeedsNoBacklog(t *testing.T) {
	episodes := []scenarios.Episode{{Queue: faults.Empty}, {Queue: faults.Waiting}}
	for episode, want := range map[int]bool{0: true, 1: false, 2: true} {
		kill := faults.Fault{Kind: faults.Kill, Target: "broker-1", Episode: episode}
		plan := scenarios.Plan{Target: scenarios.Target{Kind: "pestle"}, Faults: []faults.Fault{kill}, Episodes: episodes}
		if got := Config(plan, WorldDocker).PlansCrash; got != want {
			t.Errorf("a kill in episode %d needs a backlog: %t, want %t", episode, got, want)
		}
	}
}

// The log of the metadata may fill up like that of a data group, but no log may outgrow its limit.
func TestIdleMemoryAllowsForOneLogInEachGroup(t *testing.T) {
	const log = 1 << 20
	plan := scenarios.Plan{
		Target:     scenarios.Target{Kind: "pestle", Knobs: &scenarios.Knobs{Log: log, Groups: 1}},
		Properties: []string{checker.BoundedMemory},
	}
	for growth, wantsFailure := range map[int]bool{2 * log * 5 / 4: false, 4 * log: true} {
		check := checker.New(Config(plan, WorldSim))
		for i, bytes := range []int{1, growth} {
			e := runnote.Line[history.Event](runnote.Memory{Broker: "broker-1", Bytes: bytes})
			e.Seq, e.T, e.Src = uint64(i+1), int64(i+1), "harness"
			if err := check.Observe(&e); err != nil {
				t.Fatal(err)
			}
		}
		if status := check.Verdict().Status; (status == checker.Fail) != wantsFailure {
			t.Errorf("a growth of %d bytes has the verdict %s", growth, status)
		}
	}
}

func TestOnlyAConsumerThatCommitsFirstMaySkipAMessage(t *testing.T) {
	for _, c := range []struct {
		kind, delivery string
		want           bool
	}{{"kafka", "at-most-once", true}, {"kafka", "at-least-once", false}, {"nats", "at-most-once", false}, {"redis", "at-most-once", false}} {
		s, err := scenarios.Parse("orders.yaml", []byte("name: orders\nfaults: []\n"), []string{"target.kind=" + c.kind, "workload.delivery=" + c.delivery})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatal(err)
		}
		if got := Config(plan, WorldProcess).CommitsFirst; got != c.want {
			t.Errorf("%s with %s: CommitsFirst is %t", c.kind, c.delivery, got)
		}
	}
}
