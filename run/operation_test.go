package run

import (
	"testing"

	"pestle/faults"
)

// caughtUpAt returns test steps, starting at the given time in ms, in which status polls
// show that all brokers have caught up. The first poll must have been requested already.
// want is the machine's expected output after the last poll.
func caughtUpAt(ms int64, want string) []script {
	return []script{
		{ms, "survey broker-1 0", ""}, {ms + 50, "-", "look"}, {ms + 50, "survey broker-1 0", ""},
		{ms + 100, "-", "look"}, {ms + 100, "survey broker-1 0", want},
	}
}

func operationAt(ms int64, k faults.Kind, broker string, count int64, then string) faults.Fault {
	f := at(ms, k, broker, 0)
	f.Count, f.Then = count, then
	if k == faults.Upgrade {
		f.Program = "/new"
	}
	return f
}

func join(parts ...[]script) (all []script) {
	for _, part := range parts {
		all = append(all, part...)
	}
	return all
}

func TestOperations(t *testing.T) {
	upgradeOfBroker2 := func(ref string) []script {
		return join([]script{{1000, "-", "look"}}, caughtUpAt(1000, "impose stop"), []script{
			{1110, "touched " + ref + " broker-2", "stop effective of broker-2"},
			{1110, "exited broker-2 stopped", "restarted broker-2, start broker-2 /new, stop ended of broker-2"},
		})
	}
	for name, c := range map[string]struct {
		faults []faults.Fault
		steps  []script
		note   string // expected note in the log entry of the first fault
	}{
		"an upgrade takes effect when the broker is ready, and a later restart keeps the program": {
			[]faults.Fault{operationAt(1000, faults.Upgrade, "broker-2", 1, ""), at(1150, faults.Kill, "broker-2", 0)},
			join(upgradeOfBroker2("3"), []script{
				{1190, "-", ""}, // the kill is due, but waits until broker-2 is back
				{1200, "ready broker-2", "ready broker-2, upgrade effective of broker-2, look"}, {1201, "-", "impose kill"},
				{1210, "exited broker-2 killed", "restarted broker-2, start broker-2 /new"}, {1220, "ready broker-2", "ready broker-2"},
			}),
			"",
		},
		"a rollback waits until the brokers have caught up": {
			[]faults.Fault{operationAt(1000, faults.Upgrade, "broker-2", 1, faults.ThenRollback)},
			join(upgradeOfBroker2("2"), []script{{1200, "ready broker-2", "ready broker-2, upgrade effective of broker-2, look"}},
				caughtUpAt(1200, "")[:4], []script{
					{1300, "survey broker-1 0 broker-2", ""}, {1350, "-", "look"}, {1350, "survey broker-1 0", "impose stop"},
					{1360, "exited broker-2 stopped", "restarted broker-2, start broker-2"}, {1400, "ready broker-2", "ready broker-2, look"},
				}, caughtUpAt(1400, "upgrade ended of broker-2")),
			"broker-2 upgraded, broker-2 rolled back",
		},
		"a broker that the new program quarantines is a violation, and ends the upgrade": {
			[]faults.Fault{operationAt(1000, faults.Upgrade, "broker-2", 0, "")},
			join(upgradeOfBroker2("2"), []script{{1200, "ready broker-2 unknown-entry", "invariant broker-2"}, {9000, "-", ""}}),
			"its target was not running",
		},
		"a removed broker runs until its removal is complete": {
			[]faults.Fault{operationAt(1000, faults.Remove, "broker-2", 0, "")},
			[]script{
				{1000, "-", "changing broker-2, remove broker-2"}, {1010, "accepted 1", "remove effective of broker-2"},
				{1020, "reconfigured 1", "stop broker-2"}, {1030, "exited broker-2 stopped", "removed broker-2, remove ended of broker-2"},
			},
			"broker-2 removed",
		},
		"a quiet window waits for a step, and keeps its length": {
			[]faults.Fault{operationAt(9000, faults.Add, "broker-1", 0, "")},
			[]script{
				{9000, "-", "changing broker-4, start broker-4"}, {9100, "ready broker-4", "ready broker-4, add broker-4"},
				{9200, "accepted 1", "add effective of broker-4"}, {11950, "reconfigured 1", "added broker-4"},
				{12000, "-", "phase quiet"}, {15999, "-", ""}, {16000, "-", "phase quiet-end"}, {16020, "-", "add ended of broker-4"},
			},
			"broker-4 added",
		},
		"an operation that had no turn during chaos comes before the drain": {
			[]faults.Fault{operationAt(19000, faults.Remove, faults.Leader, 0, ""), operationAt(18000, faults.Remove, "broker-2", 0, "")},
			[]script{
				{18000, "-", "phase quiet, phase quiet-end, changing broker-2, remove broker-2"}, {20000, "-", "phase heal"},
				{21000, "reconfigured 2", "stop broker-2"}, {21010, "exited broker-2 stopped", "removed broker-2, changing broker-1, remove broker-1"},
			},
			"",
		},
		"a healthy cluster must complete a change": {
			[]faults.Fault{operationAt(1000, faults.Remove, "broker-2", 0, "")},
			[]script{{1000, "-", "changing broker-2, remove broker-2"}, {60999, "-", ""}, {61000, "-", "absent broker-2"}},
			"it was injected but affected nothing",
		},
		"a cluster of two need not survive the loss of a disk": {
			[]faults.Fault{at(2000, faults.Wipe, "broker-1", 0), operationAt(1000, faults.Remove, "broker-2", 0, "")},
			[]script{{1000, "-", "changing broker-2, remove broker-2"}, {3000, "-", ""}},
			"too many other brokers were down",
		},
		"a cluster that has lost a disk is not shrunk to two": {
			[]faults.Fault{operationAt(2000, faults.Remove, "broker-2", 0, ""), at(1000, faults.Wipe, "broker-1", 0)},
			[]script{
				{1000, "-", "impose wipe"}, {1010, "touched 2 broker-1", "wipe effective of broker-1"},
				{1010, "exited broker-1 killed", "restarted broker-1, start broker-1, wipe ended of broker-1"}, {3000, "-", ""},
			},
			"too many other brokers were down",
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := booted(t, planOf(c.faults...))
			play(t, m, c.steps)
			if got := m.Faults()[0].Note; got != c.note {
				t.Errorf("the journal says %q, want %q", got, c.note)
			}
		})
	}
}

// A replacement takes effect on the new broker, which must not be the next to be replaced.
func TestReplacingSeveralBrokersTakesTheOldOnes(t *testing.T) {
	f := operationAt(1000, faults.Remove, "broker-2", 3, faults.ThenReplace)
	m := booted(t, planOf(f))
	f.Target, m.process("broker-4").voter = "broker-4", true
	o := &operation{fault: f, visited: []*process{m.process("broker-2")}}
	if next := m.nextBroker(o, func(*process) bool { return true }); next.Name != "broker-1" {
		t.Errorf("%s is replaced after broker-2, want broker-1", next.Name)
	}
}
