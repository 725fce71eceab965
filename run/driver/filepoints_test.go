package driver

import (
	"maps"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
	"pestle/internal/filepoint"
	"pestle/run/internal/sweep/fileops"
)

// tracing is a FileTracer whose signals wait for the test.
type tracing struct {
	*scripted
	traced  map[string]bool
	signals chan syscall.Signal
}

func (h tracing) TraceFiles(broker string, traced bool) { h.traced[broker] = traced }
func (h tracing) RootPid(string) int                    { return 0 }

func (h tracing) Signal(process string, sig syscall.Signal) error {
	h.signals <- sig
	return h.scripted.Signal(process, sig)
}

func atWrite(kind faults.Kind) faults.Fault {
	trigger := &faults.Event{Point: "write *.log", Count: 1, Process: "broker-2"}
	return faults.Fault{Ref: 1, Kind: kind, Target: "broker-2", For: int64(time.Minute), Anchor: faults.Anchor{After: trigger}}
}

// callAt returns a runner that has started a fault at a call of broker-2, and a channel for the answer.
func callAt(t *testing.T, f faults.Fault) (*runner, tracing, chan fileops.Answer) {
	host := tracing{newScripted(t), map[string]bool{}, make(chan syscall.Signal)}
	l := begun(t, host, f)
	until(t, l, func() bool { return l.files.gate.Interest() != fileops.NoCalls })
	answer := make(chan fileops.Answer, 1)
	go func() { answer <- l.answerCall(fileops.Call{Broker: "broker-2", Op: filepoint.Write, Path: "7.log"}) }()
	until(t, l, func() bool { return l.machine.Faults()[0].Asked != faults.Never })
	return l, host, answer
}

func TestCallIsHeldUntilItsFaultIsInForce(t *testing.T) {
	for _, kind := range []faults.Kind{faults.Kill, faults.Pause} {
		l, host, answer := callAt(t, atWrite(kind))
		l.runCycle()
		select {
		case <-l.files.current.released:
			t.Errorf("the call goes on before the %s", kind)
		default:
		}
		<-host.signals
		until(t, l, func() bool { return len(answer) > 0 })
	}
}

func TestDiskIsFullFromACallUntilItIsHealed(t *testing.T) {
	full := atWrite(faults.DiskFull)
	l, host, answer := callAt(t, full)
	creates := func(broker string) bool {
		return l.answerCall(fileops.Call{Broker: broker, Op: filepoint.Create, Path: "new"}) == fileops.Proceed
	}
	if want := (map[string]bool{"broker-1": false, "broker-2": true, "broker-3": false}); !maps.Equal(host.traced, want) {
		t.Errorf("traced: %v", host.traced)
	}
	if <-answer == fileops.Proceed {
		t.Error("the call at the point succeeds")
	}
	if creates("broker-2") {
		t.Error("a later call succeeds")
	}
	if !creates("broker-1") {
		t.Error("another broker's call fails")
	}
	l.healCalls(full)
	until(t, l, ended(l, 1))
	if !creates("broker-2") {
		t.Error("a call fails after the fault")
	}
	if got, want := l.machine.Faults()[0].Note, "at write 7.log on broker-2: the call failed (no space left on device)"; got != want {
		t.Errorf("the evidence is %q, want %q", got, want)
	}
}

func TestHostWithoutATracerLeavesOutAFilePoint(t *testing.T) {
	if l := begun(t, newScripted(t), atWrite(faults.Kill)); len(l.machine.LeftOut()) != 1 {
		t.Errorf("left out: %q", l.machine.LeftOut())
	}
}
