package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/services"
)

// runWithBudget runs all parts on a service with three requests, and returns the names of the trials.
func runWithBudget(t *testing.T, s serviceModel, budget int64) (names []string, verdict checker.Verdict) {
	t.Helper()
	s.steps = []string{"GET", "store", "ack"}
	s.tcp = true
	s.calls = &callModel{timeout: second}
	plan := standard("")
	plan.Skip = nil
	plan.Budget = budget
	verdict = s.run(t, plan)
	return slices.Compact(s.struck()), verdict
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

func TestTheSmallestBudgetHasACrashAHoldAndAFailedCallAtEachStep(t *testing.T) {
	ran, _ := runWithBudget(t, serviceModel{}, second)
	want := strings.Fields("kill/GET kill/store kill/ack hold/GET hold/store hold/ack reset/GET reset/store reset/ack")
	if missing := without(want, ran); len(missing) > 0 {
		t.Errorf("%q did not run", missing)
	}
}

func TestTheSmallestBudgetHasTheEssentialFaults(t *testing.T) {
	essential := strings.Fields("outage/application-queue-1/recent outage/application-queue-1/recent-2 outage/application-queue-1/recent-3 outage/application-queue-1/busy " +
		"kill/store kill/ack kill-after/store kill-after/ack hold/store hold/ack restart/application/0 restart/application/1 restart/application/2")
	today := serviceModel{steps: storeThenAck, queueStore: "disk"}
	plan := latest(services.StandardDeployments)
	plan.Budget = second
	today.run(t, plan)
	if missing := without(essential, today.struck()); len(missing) > 0 {
		t.Errorf("%q did not run", missing)
	}
}

func TestASlowMachineGetsTheSameFaults(t *testing.T) {
	const budget = 70 * second
	fast, _ := runWithBudget(t, serviceModel{clock: allSkipped}, budget)
	slow, _ := runWithBudget(t, serviceModel{startup: 10 * second, slow: 300 * millisecond}, budget)
	if !slices.Equal(fast, slow) {
		t.Errorf("fast: %s\nslow: %s", fast, slow)
	}
}

func TestSeedsTakeTurnsUntilAllFaultsHaveRun(t *testing.T) {
	all, _ := runWithBudget(t, serviceModel{}, 0)
	ran, _ := runWithBudget(t, serviceModel{}, second)
	left := without(all, ran)
	if len(left) < 2 {
		t.Fatalf("the budget left out only %q", left)
	}
	for seed := range uint64(len(left)) {
		ran, _ = runWithBudget(t, serviceModel{seed: seed + 1}, second)
		left = without(left, ran)
	}
	if len(left) > 0 {
		t.Errorf("no seed ran %q", left)
	}
}

func TestEachFaultRunsOrIsCountedInItsCell(t *testing.T) {
	_, unlimited := runWithBudget(t, serviceModel{}, 0)
	for _, budget := range []int64{second, 70 * second, 60 * minute} {
		_, limited := runWithBudget(t, serviceModel{}, budget)
		for i, row := range limited.Classes {
			if got, want := row.NoLoss.Faults+row.NoLoss.LeftOut, unlimited.Classes[i].NoLoss.Faults; got != want {
				t.Errorf("budget of %d s: %s has %d faults, want %d", budget/second, row.Class, got, want)
			}
		}
	}
}

func TestSpentBudgetStillFindsLosses(t *testing.T) {
	for name, service := range map[string]serviceModel{
		"acknowledges first":             {steps: ackThenStore},
		"the same, with an unseen write": {steps: ackThenStore, unseen: "store"},
		"commits on a timer":             {steps: storeThenAck, timer: true},
		"never reconnects":               {steps: storeThenAck, hangs: []string{"application-1"}},
		"gives up after a while":         {steps: storeThenAck, givesUpAfter: 5 * second},
	} {
		t.Run(name, func(t *testing.T) {
			plan := latest()
			plan.Budget = second
			if firstFinding(service.run(t, plan)) == "" {
				t.Error("the service passes")
			}
		})
	}
}
