package scenarios

import (
	"slices"
	"strings"
	"testing"
)

func TestTLSRunsOnlyWithRealProcesses(t *testing.T) {
	for name, set := range map[string][]string{"leader-kill": {"target.tls=on"}, "everything": {"target.tls=on"}, "../docs/examples/tls.yaml": nil} {
		s, err := Load(name, set)
		if err != nil || !s.Target.TLS || !slices.Equal(s.Worlds, []string{WorldProcess}) {
			t.Fatalf("%s: the target is %+v, the worlds are %v, and the error is %v", name, s.Target, s.Worlds, err)
		}
		if err := s.RunsIn(WorldSim); err == nil || !strings.Contains(err.Error(), "does not support TLS") {
			t.Errorf("%s in simulation: %v", name, err)
		}
	}
	if _, err := Load("first-light", []string{"target.kind=nsq", "target.tls=on"}); err == nil || !strings.Contains(err.Error(), "only to Pestle's own broker") {
		t.Errorf("nsqd with TLS: %v", err)
	}
}
