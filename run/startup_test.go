package run

import (
	"strings"
	"testing"

	"pestle/scenarios"
)

func TestServicesStartInOrderAndStoresStopLast(t *testing.T) {
	m := New(Config{Plan: scenarios.Plan{Workload: scenarios.Workload{Application: &scenarios.Application{
		Processes: []scenarios.Service{{Name: "api", Instances: 2}, {Name: "db", Instances: 1, Store: true}},
	}}}})
	next := func() { m.startNextService() }
	for i, step := range []struct {
		do   func()
		want string
	}{
		{next, "db-1"},
		{next, ""},
		{func() { m.ready(m.process("application-db-1"), ""); next() }, "api-1 api-2"},
		{func() { m.endAll(false) }, "api-1 api-2"},
		{m.storesStage().enter, "db-1"},
	} {
		m.fx = &Effects{}
		step.do()
		var got []string
		for _, e := range m.fx.List {
			if e.Kind == Start || e.Kind == Stop {
				got = append(got, strings.TrimPrefix(e.Process, "application-"))
			}
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("step %d starts or stops %v, want %q", i, got, step.want)
		}
	}
}
