package compose

import (
	"strings"
	"testing"
	"time"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/run/driver"
	"pestle/scenarios"
)

func TestOnlyAClockPutsEveryContainerUnderATracer(t *testing.T) {
	instance := scenarios.Process{Name: "application-1", Role: faults.Application, Service: "worker"}
	store := scenarios.Process{Name: "application-db-1", Role: faults.Application, Service: "db", Store: true}
	const trace, follow = "/.pstl/pestle workload trace --borrowed KILL,SYS_PTRACE ", "--clock follow --clock-dir /.pstl "
	const report = "--dir /run/pestle --instance application-1 --service worker -- serve"
	for _, c := range []struct {
		process scenarios.Process
		onClock bool
		want    string
	}{
		{instance, false, trace + report},
		{instance, true, trace + follow + report},
		{store, false, ""},
		{store, true, trace + follow + "--instance application-db-1 --clock-only -- serve"},
	} {
		r := launcher{Launch: Launch{Plan: scenarios.Plan{Standard: &scenarios.Standard{}}}, task: assignment{OnClock: c.onClock}}
		got := strings.Join(r.traced(stack.Tracee{Process: c.process, Command: []string{"serve"}, Borrowed: []string{"KILL", "SYS_PTRACE"}}), " ")
		if got != c.want {
			t.Errorf("%s, on a clock %v: got %q, want %q", c.process.Name, c.onClock, got, c.want)
		}
	}
}

func TestAServiceThatFailsAsItStartsOnAClockIsTriedInRealTime(t *testing.T) {
	for name, c := range map[string]struct {
		process scenarios.Process
		onClock bool
		ranFor  time.Duration
		code    int
		want    bool
	}{
		"a broker":            {process: scenarios.Process{Role: faults.Broker}, onClock: true, code: 1, want: true},
		"a further service":   {onClock: true, code: 100, want: true},
		"one that had run":    {onClock: true, code: 1, ranFor: time.Minute},
		"one that succeeds":   {onClock: true},
		"one in real time":    {code: 1},
		"an instance, always": {process: scenarios.Process{Role: faults.Application}, onClock: true, code: 1},
	} {
		t.Run(name, func(t *testing.T) {
			h := newProjectHost(newPodGroup(Options{}), assignment{OnClock: c.onClock})
			s := newService(stack.Unit{Service: "app", Restart: "no"}, &pod{Process: c.process})
			h.byName[s.Process] = s.pod
			s.pod.process.startedAt.Store(time.Now().Add(-c.ranFor).UnixNano())
			h.exited(s, driver.Exit{Code: c.code})
			if refused := h.refusal() != nil; refused != c.want {
				t.Errorf("the refusal is %v", h.refusal())
			}
		})
	}
}
