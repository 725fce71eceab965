package driver

import (
	"context"
	"reflect"
	"testing"
	"time"

	"pestle/checker"
	"pestle/run"
	"pestle/systems"
)

func TestTheMachineLearnsWhatTheCheckerIsCertainOf(t *testing.T) {
	overdue := map[string]bool{"stuck": true, "ready": true}
	l := &runner{
		Options: Options{Overdue: func(broker string) bool { return overdue[broker] }, Down: func() bool { return true }},
		nodes:   []systems.Node{{Name: "stuck"}, {Name: "in-time"}, {Name: "ready"}},
		probing: map[string]context.CancelFunc{"stuck": func() {}, "in-time": func() {}},
	}
	began := time.Now()
	l.askChecker(began)
	l.askChecker(began.Add(askEvery / 2))
	if want := []run.Event{{Kind: run.Overdue, Process: "stuck"}, {Kind: run.Down}}; !reflect.DeepEqual(l.pending, want) {
		t.Errorf("the events are %+v", l.pending)
	}
}

func TestTheMachineLearnsOnceThatAnOutageIsOver(t *testing.T) {
	l := &runner{Options: Options{Overdue: func(string) bool { return false }}}
	for _, down := range []bool{false, true, false, false} {
		l.Down = func() bool { return down }
		l.askChecker(l.late.askedAt.Add(askEvery))
	}
	if want := []run.Event{{Kind: run.Down}, {Kind: run.NotDown}}; !reflect.DeepEqual(l.pending, want) {
		t.Errorf("the events are %+v", l.pending)
	}
}

func TestEachViolatedPropertyIsOneFinding(t *testing.T) {
	var certain []checker.Property
	l := &runner{Options: Options{Certain: func() []checker.Property { return certain }}}
	for _, detail := range []string{"broker-1 is\nlate", "broker-1 is absent"} {
		certain = []checker.Property{{Slug: checker.ComesBack, Violations: []checker.Violation{{Detail: detail}}}}
		l.pickUpCertain()
	}
	if l.found.Earlier != nil {
		t.Errorf("there is a second finding: %+v", l.found)
	}
	if got := l.found.Brief(); got != "comes-back: broker-1 is late" {
		t.Errorf("the finding is %q", got)
	}
}
