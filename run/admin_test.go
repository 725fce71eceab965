package run

import (
	"testing"

	"pestle/faults"
	"pestle/systems/target"
)

// administered returns a machine at the start of the chaos phase whose host makes
// administrative calls.
func administered(t *testing.T, kind string, list ...faults.Fault) *Machine {
	t.Helper()
	plan := planOf(list...)
	plan.Target.Kind = kind
	m := booted(t, plan)
	m.admin.enabled = true
	return m
}

func TestAdministrativeFaults(t *testing.T) {
	killed := []script{{1000, "-", "impose kill"}, {1010, "touched 1 broker-1", "kill effective of broker-1"}, {1010, "exited broker-1 killed", ""}}
	reassigned := []script{{1000, "-", "reassign to 3, asking 3 of 3"}, {1100, "accepted 1", "reassign effective of broker-2"}}
	reassign := at(1000, faults.Reassign, "broker-2", 0)
	shrink := operationAt(1000, faults.SetReplicas, "broker-1", 1, faults.ThenRollback)
	shrink.For = 2 * second
	for name, c := range map[string]struct {
		faults []faults.Fault
		steps  []script
		reason faults.Reason // why the last fault did not take effect
	}{
		"topics are re-created while a broker is down": {
			[]faults.Fault{at(1000, faults.Kill, "broker-1", 3000), at(1500, faults.Topics, "broker-1", 500)},
			join(killed, []script{
				{1500, "-", "delete topics, asking 2 of 3"}, {1600, "accepted 2", "topics effective of broker-1"}, {1700, "reconfigured 2", ""},
				{2199, "-", ""}, {2200, "-", "create topics, asking 2 of 3"}, {2300, "reconfigured 2", "topics ended of broker-1, audit, asking 2 of 3"},
			}), "",
		},
		"the quiet window and the drain wait for an audit": {
			[]faults.Fault{reassign},
			join(reassigned, []script{
				{1200, "reconfigured 1", "reassign ended of broker-2, audit, asking 3 of 3"}, {14950, "reconfigured 0", ""}, {15000, "-", "phase quiet"},
				{25000, "-", "phase quiet-end, phase heal, audit, asking 3 of 3"}, {26000, "reconfigured 0", "phase drain, drain producer-1, look"},
			}), "",
		},
		"a call has a minute after the last fault, and after the broker is back": {
			[]faults.Fault{at(1000, faults.Kill, "broker-1", 3000), at(1500, faults.Reassign, "broker-2", 0)},
			join(killed, []script{
				{1500, "-", "reassign to 3, asking 2 of 3"}, {4010, "-", "restarted broker-1, start broker-1, kill ended of broker-1"},
				{30000, "-", ""}, {30000, "ready broker-1", "ready broker-1"}, {89999, "-", ""}, {90000, "-", "give up after 60 s"},
			}), faults.ReasonNoEffect,
		},
		"a call names the broker that has lost its data": {
			[]faults.Fault{at(500, faults.Wipe, "broker-1", 0), reassign},
			[]script{
				{500, "-", "impose wipe"}, {500, "exited broker-1 killed", "restarted broker-1, start broker-1"}, {600, "ready broker-1", "ready broker-1"},
				{1000, "-", "reassign to 3, asking 2 of 2"}, {31000, "-", "give up after 30 s, without broker-1"},
			}, faults.ReasonTooManyAway,
		},
		"no call is judged if a broker that it asks loses its data": {
			[]faults.Fault{at(1100, faults.Wipe, "broker-1", 0), reassign},
			[]script{
				{1000, "-", "reassign to 3, asking 3 of 3"}, {1100, "-", "impose wipe"}, {1100, "exited broker-1 killed", "restarted broker-1, start broker-1"},
				{1200, "ready broker-1", "ready broker-1"}, {31200, "-", "give up after 0 s, without broker-1, phase quiet"},
			}, faults.ReasonTooManyAway,
		},
		"calls are judged again once a wiped broker has caught up": {
			[]faults.Fault{at(500, faults.Wipe, "broker-1", 0), reassign, at(3000, faults.Reassign, "broker-2", 0)},
			[]script{
				{500, "-", "impose wipe"}, {500, "exited broker-1 killed", "restarted broker-1, start broker-1"}, {600, "ready broker-1", "ready broker-1"},
				{1000, "-", "reassign to 3, asking 2 of 2"}, {1100, "accepted 2", "reassign effective of broker-2"}, {1200, "reconfigured 2", "reassign ended of broker-2, audit, asking 2 of 2"},
				{1300, "reconfigured 0", ""}, {3000, "-", "reassign to 3, asking 2 of 2"}, {62999, "-", ""}, {63000, "-", "give up after 60 s"},
			}, faults.ReasonNoEffect,
		},
		"a refusal ends the fault": {[]faults.Fault{reassign}, join(reassigned[:1], []script{{1100, "declined 1", ""}}), faults.ReasonRefused},
		"a single replica is not wiped": {
			[]faults.Fault{shrink, at(2000, faults.Wipe, "broker-1", 0)},
			[]script{
				{1000, "-", "set-replicas to 1, asking 3 of 3"}, {1100, "reconfigured 1", ""}, {3100, "-", "set-replicas to 3, asking 3 of 3"},
			}, faults.ReasonTooManyAway,
		},
		"a refused broker is stopped": {
			[]faults.Fault{operationAt(1000, faults.Add, "broker-1", 0, "")},
			[]script{
				{1000, "-", "changing broker-4, start broker-4"}, {1100, "ready broker-4", "ready broker-4, add broker-4"},
				{1200, "declined 1", "kill broker-4, removed broker-4"}, {1300, "exited broker-4 killed", ""},
			}, faults.ReasonRefused,
		},
		"a broker may exit when it is removed": {
			[]faults.Fault{operationAt(1000, faults.Remove, "broker-2", 0, "")},
			[]script{
				{1000, "-", "changing broker-2, remove broker-2"}, {1010, "accepted 1", "remove effective of broker-2"}, {1100, "exited broker-2 ended", ""},
				{2000, "reconfigured 1", "removed broker-2, remove ended of broker-2, audit, asking 2 of 2"},
			}, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := administered(t, "kafka", c.faults...)
			play(t, m, c.steps)
			if got := m.Faults()[len(c.faults)-1].Reason; got != c.reason {
				t.Errorf("the last fault's reason is %q, want %q", got, c.reason)
			}
		})
	}
}

func TestUpgradeByVersion(t *testing.T) {
	f := at(1000, faults.Upgrade, "broker-2", 0)
	f.Version = "4.1.0"
	play(t, administered(t, "kafka", f), join([]script{{1000, "-", "look"}}, caughtUpAt(1000, "impose stop"), []script{
		{1110, "exited broker-2 stopped", "restarted broker-2, start broker-2 4.1.0"},
	}))
}

func TestExitsDuringACommand(t *testing.T) {
	ended := []script{{1100, "imposed 1", ""}, {1600, "-", "lift command"}}
	for name, c := range map[string]struct {
		down  bool
		steps []script
	}{
		"a declared exit lasts until the fault ends": {true, join([]script{{1050, "exited broker-1 killed", "taken-down broker-1"}}, ended,
			[]script{{2500, "lifted 1", "restarted broker-1, start broker-1, command ended of broker-1"}})},
		"a declared exit may be slow": {true, join(ended, []script{
			{1600, "lifted 1", "command ended of broker-1"}, {5000, "exited broker-1 stopped", "taken-down broker-1"}, {5100, "-", "restarted broker-1, start broker-1"},
		})},
		"an undeclared kill is an error of the scenario": {false, []script{{1050, "exited broker-2 killed",
			"done broker-2 was stopped or killed (its words) during or shortly after the command of fault 1; if the command does that, make broker-2 its target and set down: on"}}},
		"a crash is still the broker's failure": {false, []script{{1050, "exited broker-1 crashed", "crashed broker-1"}}},
	} {
		t.Run(name, func(t *testing.T) {
			f := at(1000, faults.Command, "broker-1", 500)
			f.Down = c.down
			play(t, booted(t, planOf(f)), join([]script{{1000, "-", "impose command"}, {1000, "touched 1 broker-1", "command effective of broker-1"}}, c.steps))
		})
	}
}

func TestATwinWithOneReplicaIsNotSparedAPowerLoss(t *testing.T) {
	plan := planOf()
	plan.Target.Kind = "kafka"
	plan.Target.Twin = &target.Twin{TopicKind: target.TopicKind{Properties: target.Properties{{Name: "replication.factor", Value: "1"}}}}
	m := booted(t, plan)
	powerLoss, _ := faults.Find(faults.PowerLoss)
	if m.admin.replicas != 1 || m.tooFewReplicas(&action{on: m.process("broker-1"), spec: powerLoss}) {
		t.Errorf("with %d replicas, the power loss is left out", m.admin.replicas)
	}
}
