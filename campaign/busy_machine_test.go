package campaign

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/gap"
	"pestle/internal/setup"
	"pestle/reports"
)

func TestABusyMachineIsNoErrorOfTheSetup(t *testing.T) {
	var (
		starved  = machineLoad{broker: "broker-2", starved: 70 * time.Second, length: 2 * time.Minute}
		hanging  = machineLoad{length: 2 * time.Minute, loadPerCPU: 20}
		notReady = setup.Error(setup.Target, errors.New("broker-2 did not become ready in time\n  its log"), "Check the settings.")
		badFlag  = setup.Error(setup.Target, errors.New("broker-2 exited before it was ready (exit status 1)"), "Check the settings.")
		engine   = setup.Error(setup.Target, errors.New(`Post "http://%2Fvar%2Frun%2Fdocker.sock/v1.41/containers/create": context deadline exceeded`), "")
		client   = errors.New("producer-1 did not start in time")
	)
	for name, c := range map[string]struct {
		load   machineLoad
		status checker.Status
		err    error
		busy   bool
	}{
		"a starved broker is not ready":        {starved, checker.Inconclusive, notReady, true},
		"a broker hangs on a busy machine":     {hanging, checker.Inconclusive, notReady, false},
		"a starved broker rejects a flag":      {starved, checker.Inconclusive, badFlag, false},
		"the engine of a busy machine is slow": {hanging, checker.Inconclusive, engine, true},
		"a client is slow on a busy machine":   {hanging, checker.Inconclusive, client, true},
		"a client is slow on a quiet machine":  {machineLoad{}, checker.Inconclusive, client, false},
		"a starved run lacks evidence":         {starved, checker.Inconclusive, nil, true},
		"a starved run passes":                 {starved, checker.Pass, nil, false},
		"a starved run fails":                  {starved, checker.Fail, client, false},
	} {
		run, verdict := reports.Run{World: WorldDocker}, checker.Verdict{Status: c.status}
		err := blameBusyMachine(&run, verdict, c.load, c.err)
		reason := run.Reason(verdict)
		switch {
		case wasTooBusy(run) != c.busy:
			t.Errorf("%s: too busy is %t, want %t", name, !c.busy, c.busy)
		case c.busy && (err != nil || !gap.IsAboutLoad(reason) || strings.Contains(reason, "set up")):
			t.Errorf("%s: the error is %v, and the reason is %q", name, err, reason)
		case !c.busy && !errors.Is(err, c.err):
			t.Errorf("%s: the error is %v, want %v", name, err, c.err)
		}
	}
}

func TestStarvationIsThatOfTheSlowestBroker(t *testing.T) {
	load := starvationIn(func(observe func(*history.Event) error) error {
		for i, broker := range []string{"broker-1", "broker-2", "broker-2"} {
			e := history.Event{T: int64(i+1) * 20e9, Ev: history.Note, What: history.NoteStarved, Target: broker, Defer: 8e9}
			if err := observe(&e); err != nil {
				return err
			}
		}
		return nil
	})
	if got, want := load.describeStarvation(), "broker-2 waited for a CPU for 16 of 40 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
