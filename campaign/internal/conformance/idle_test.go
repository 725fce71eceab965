package conformance

import (
	"strings"
	"sync"
	"syscall"
	"testing"

	"pestle/checker"
	"pestle/compose"
	"pestle/faults"
	"pestle/run/driver"
)

// idleHost is a container host that reports faults as injected but does nothing.
type idleHost struct {
	driver.Host
	spared sync.Map // the sentSignals that are dropped, each once
}

type sentSignal struct {
	process string
	signal  syscall.Signal
}

func (h *idleHost) Signal(process string, s syscall.Signal) error {
	if _, spared := h.spared.LoadAndDelete(sentSignal{process, s}); spared {
		return nil
	}
	return h.Host.Signal(process, s)
}

// signalsOf has the signals with which a fault is injected. A process that ignores a stop is killed.
var signalsOf = map[faults.Kind][]syscall.Signal{
	faults.Kill: {syscall.SIGKILL}, faults.Wipe: {syscall.SIGKILL}, faults.Replace: {syscall.SIGKILL},
	faults.Stop: {syscall.SIGTERM, syscall.SIGKILL}, faults.Pause: {syscall.SIGSTOP},
}

// An injected fault that has no effect must not count as tested, and the verdict must say
// so. This holds for every kind of fault.
func TestIneffectiveFaultsAreNotCoverageInContainers(t *testing.T) {
	t.Parallel()
	requireDocker(t)
	host := &idleHost{Host: compose.New(compose.Options{Idle: true})}
	// Give each fault that stops a process its own target, because the harness waits over a
	// minute for an exit that never comes.
	apart := map[faults.Kind]string{
		faults.Kill: other, faults.OutOfMemory: shared, faults.Stop: "broker-2", faults.PowerLoss: "broker-3",
		faults.Wipe: "broker-4", faults.Replace: "broker-5", faults.Pause: ordered,
	}
	g := group{name: "idle", cast: clusterSetup()}
	g.cast.target.Nodes = 5
	g.cast.properties = []string{checker.NoDataCorruption} // the plan corrupts the disk, so data loss is allowed
	var kinds []faults.Kind
	had := map[faults.Kind]bool{}
	for _, row := range Table() {
		f := row.Fault
		if had[f.Kind] {
			continue
		}
		had[f.Kind] = true
		kinds = append(kinds, f.Kind)
		if target := apart[f.Kind]; target != "" {
			f.Target = target
			for _, s := range signalsOf[f.Kind] {
				host.spared.Store(sentSignal{target, s}, true)
			}
		}
		if spec, _ := faults.Find(f.Kind); f.Kind != faults.Pause {
			f.For = min(f.For, max(spec.MinFor, 200*millisecond))
		} else {
			f.For = 4 * second // it takes a while to notice that the target kept running
		}
		g.rows = append(g.rows, Row{Fault: f, Rest: 900 * millisecond})
	}
	run, err := Contained(t.Context(), newPlan(g, 1).With(), t.TempDir(), host)
	if err != nil {
		t.Fatal(err)
	}
	if run.Verdict.Status == checker.Pass {
		t.Error("the run passes")
	}
	for _, kind := range kinds {
		if !strings.Contains(run.Verdict.Reason, "no "+string(kind)+" fault took effect") {
			t.Errorf("%s counts as exposure; the verdict says %s", kind, run.Verdict.Reason)
		}
	}
	for _, f := range run.Faults {
		if f.Asked == faults.Never {
			t.Errorf("%s was never asked for", run.Plan.Faults[f.Ref-1].Kind)
		}
	}
	t.Logf("%d kinds of %d; %s: %s", len(kinds), len(faults.Kinds()), run.Verdict.Status, run.Verdict.Reason)
}
