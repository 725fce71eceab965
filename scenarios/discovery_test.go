package scenarios

import (
	"slices"
	"strings"
	"testing"
)

func TestDiscoveryNeedsRealProcessesAndADirectory(t *testing.T) {
	s, err := Load("power-loss-one", []string{"workload.discovery=lookupd"})
	if err != nil || !slices.Equal(s.Worlds, []string{WorldProcess}) {
		t.Fatalf("the worlds are %v, and the error is %v", s.Worlds, err)
	}
	if p := expand(t, s, 1); p.Workload.Discovery != "lookupd" || p.RunsIn(WorldProcess) != nil || p.RunsIn(WorldSim) == nil {
		t.Errorf("the plan has the discovery %q; in simulation: %v", p.Workload.Discovery, p.RunsIn(WorldSim))
	}
	for set, want := range map[string]string{
		"target.kind=nsq": "nsq has no built-in discovery",
		"target.tls=on":   "cannot be used with target.tls",
	} {
		if _, err := Load("discovery", []string{set}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", set, err, want)
		}
	}
}
