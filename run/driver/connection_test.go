package driver

import (
	"fmt"
	"strings"
	"testing"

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
