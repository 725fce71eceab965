package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/scenarios"
	"pestle/services"
)

func startNextProgram(m *Machine) (allReady bool) {
	return m.service.Stages(nil).BeforeProducers[0].Done()
}

func TestServicesStartInOrderAndStoresStopLast(t *testing.T) {
	m := New(Config{Plan: scenarios.Plan{Workload: scenarios.Workload{Application: &scenarios.Application{
		Processes: []services.Service{{Name: "api", Instances: 2}, {Name: "db", Instances: 1, Store: true}},
	}}}})
	next := func() { startNextProgram(m) }
	for i, step := range []struct {
		do   func()
		want string
	}{
		{next, "db-1"},
		{next, ""},
		{func() { m.ready(m.process("application-db-1"), ""); next() }, "api-1 api-2"},
		{func() { m.endAll(false) }, "api-1 api-2"},
		{m.service.Stages(nil).BeforeShutdown[0].Enter, "db-1"},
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

func TestIndependentServicesStartTogether(t *testing.T) {
	programs := []services.Service{{Name: "api", Instances: 1}, {Name: "stock", Instances: 1}, {Name: "audit", Instances: 1}, {Name: "db", Instances: 1, Store: true}}
	ownCheck := slices.Clone(programs)
	ownCheck[0].Ready = &services.Readiness{Log: "migrated"}
	for want, list := range map[string][]services.Service{"db-1, stock-1 audit-1, api-1": programs, "db-1, api-1, stock-1, audit-1": ownCheck} {
		m := New(Config{
			Plan:        scenarios.Plan{Workload: scenarios.Workload{Application: &scenarios.Application{Processes: list}}},
			StartsAfter: map[string][]string{"application-api-1": {"application-stock-1"}},
		})
		var waves []string
		for m.fx = (&Effects{}); !startNextProgram(m); m.fx = (&Effects{}) {
			var wave []string
			for _, e := range m.fx.List {
				if e.Kind == Start {
					wave = append(wave, strings.TrimPrefix(e.Process, "application-"))
					m.ready(m.process(e.Process), "")
				}
			}
			if wave == nil {
				t.Fatalf("nothing starts after %q", waves)
			}
			waves = append(waves, strings.Join(wave, " "))
		}
		if got := strings.Join(waves, ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
