package run

import (
	"testing"

	"pestle/checker"
	"pestle/history/random"
	"pestle/internal/appnote"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/services"
)

const generatedServices = 24

// generateService returns a service with some harmless traits, and usually with a defect that another
// fault can hide.
func generateService(seed uint64) *serviceModel {
	rng := random.New(seed, "service")
	oneIn := func(n int64) bool { return rng.Below(n) == 0 }
	s := &serviceModel{
		steps: storeThenAck, clock: allSkipped, seed: seed, calls: &callModel{timeout: rng.Between(second, 20*second)},
		instances: 1 + int(rng.Below(2)), lease: rng.Between(0, 40) * second,
		standby: oneIn(4), oneThread: oneIn(2), freedByOutage: oneIn(2), exitsIfWorn: oneIn(2),
	}
	defects := []func(){
		func() {},
		func() { s.steps = ackThenStore },
		func() { s.calls.spools = true },
		func() { s.lease = 600 * minute },
		func() { s.dropsAfter = rng.Between(1, 50) * second },
		func() { s.givesUpAfter = 5 * second },
		func() { s.calls.timeout = 0 },
		func() { s.abrupt = true },
	}
	defects[seed%uint64(len(defects))]()
	return s
}

// hiddenFailures returns the trials that fail alone, although their class holds in the whole run.
func hiddenFailures(t *testing.T, seed uint64) (names []string) {
	t.Helper()
	plan := func(only string) *scenarios.Standard {
		s := standard(only)
		s.Skip = nil
		s.Time = services.TimeSkipped
		s.Long = services.LongWaits{Drain: minute, Recovery: minute}
		return s
	}
	whole := generateService(seed)
	verdict := whole.run(t, plan(""))
	for _, e := range whole.lines {
		struck, isTrial := e.AppNote().(appnote.Struck)
		if !isTrial {
			continue
		}
		row := rowOf(verdict, struck.Class)
		holds := row.NoLoss.Status == checker.CellHeld && row.Recovery.Status == checker.CellHeld
		if holds && firstFinding(generateService(seed).run(t, plan(struck.Name))) != "" {
			names = append(names, struck.Name)
		}
	}
	return names
}

func TestAFaultThatFailsAloneFailsInTheWholeRun(t *testing.T) {
	testsize.Large(t)
	for seed := range uint64(generatedServices) {
		if hidden := hiddenFailures(t, seed); hidden != nil {
			t.Errorf("seed %d: the whole run hides the failures of %q", seed, hidden)
		}
	}
}
