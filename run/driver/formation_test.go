package driver

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
	"pestle/systems/target"
)

// viewed is a system whose nodes have fixed views of their cluster. A node whose view is "down" is not ready.
type viewed struct {
	systems.System
	views []string
}

func (v viewed) Ready(_ context.Context, n systems.Node) (ready bool, apart string) {
	return v.views[n.Number-1] != "down", ""
}

func (v viewed) Version(context.Context, systems.Node) string { return "1.0" }

func (v viewed) ViewCluster(_ context.Context, n systems.Node) string {
	return strings.TrimPrefix(v.views[n.Number-1], "down")
}

// startedBrokers is a runtime that has just started its brokers if checks is set, and checks them once.
type startedBrokers struct {
	app.Runtime
	checks bool
}

func (s startedBrokers) AwaitBroker(ctx context.Context, check wait.Check) error {
	if s.checks {
		_ = check(ctx) // a runtime leaves the report to the driver
	}
	return nil
}

func TestAClusterThatDoesNotFormIsASetupErrorThatNamesItsNodes(t *testing.T) {
	for name, c := range map[string]struct {
		views         []string
		started       bool
		awaited, line string
	}{
		"one cluster":                  {[]string{"has a, b", "has a, b", "has a, b"}, true, "", ""},
		"a node that does not tell":    {[]string{"has a, b", "", "has a, b"}, true, "", ""},
		"a ready node that is alone":   {[]string{"has a, b", "has a, b", "has c"}, true, "r1, r2, r3 to form one cluster", "r3 is ready, and has c"},
		"nodes that never start":       {[]string{"has a", "down", "down"}, true, "r2, r3 to become ready", "r2 is not ready"},
		"an existing cluster in parts": {[]string{"has a", "has b", "has b"}, false, "r1, r2, r3 to form one cluster", "r1 is ready, and has a"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var announced string
				l := &runner{ctx: t.Context(), system: viewed{views: c.views}, runtime: startedBrokers{checks: c.started}}
				l.Progress = func(p Progress) { announced = p.Waiting }
				l.Plan.Target.Kind = target.None // it has no login to check
				for i := range c.views {
					l.nodes = append(l.nodes, systems.Node{Name: scenarios.BrokerName(i + 1), Number: i + 1})
					l.Plan.Target.Running = append(l.Plan.Target.Running, target.Node{Service: fmt.Sprint("r", i+1)})
				}
				err := l.awaitRunning(t.Context())
				problem, isSetup := setup.Parse(fmt.Sprint(err))
				if announced != c.awaited || isSetup != (c.awaited != "") || !strings.Contains(problem.Cause, c.awaited) || !strings.Contains(problem.Cause, c.line) {
					t.Errorf("the run waited for %q, and ended with %v", announced, err)
				}
				if strings.Contains(fmt.Sprint(err), "find each other") != strings.HasSuffix(c.awaited, "one cluster") {
					t.Errorf("only a split cluster gets advice about its members, but the error is %v", err)
				}
			})
		})
	}
}
