package driver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/rundir"
	"pestle/internal/setup"
	"pestle/internal/testport"
	"pestle/systems"
	"pestle/systems/target"
)

func TestOnlyAnAbsentBrokerIsWorthWaitingFor(t *testing.T) {
	t.Setenv("PW", "")
	n := systems.Node{Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: testport.Address(t)}}
	for _, kind := range target.Kinds() {
		for cause, auth := range map[string]*target.Auth{"cannot reach broker-1": nil, "PW is not set": {PasswordEnv: "PW"}} {
			err := AwaitConnection(t.Context(), target.Target{Kind: kind.Name, Auth: auth}, n, 0)
			if p, _ := setup.Parse(fmt.Sprint(err)); !strings.Contains(p.Cause, cause) || Rejected(err) != (auth != nil) {
				t.Errorf("%s: rejected %t: %v", kind.Name, Rejected(err), err)
			}
		}
	}
}

// someProject stands for the host of a Compose project.
type someProject struct{ Project }

func TestABrokerThatTheRunHasStartedIsExplainedByItsLog(t *testing.T) {
	n := systems.Node{Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: testport.Address(t)}}
	l := &runner{}
	l.Dir, l.Plan.Target = t.TempDir(), target.Target{Kind: "redis", Running: []target.Node{{Service: "queue"}}}
	log := rundir.Log(l.Dir, n.Name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(log), 0o700), os.WriteFile(log, []byte("still loading\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, project := range []Project{nil, someProject{}} {
		l.cluster.project = project
		said := fmt.Sprint(l.explainSilence(n, AwaitConnection(t.Context(), l.Plan.Target, n, 0)))
		if isOwn := project != nil; strings.Contains(said, "still loading") != isOwn || strings.Contains(said, "Start it") == isOwn {
			t.Errorf("in a project %t: %s", isOwn, said)
		}
	}
}
