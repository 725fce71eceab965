package stack

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/scenarios"
)

func TestTheDefaultPlatformChoosesWhatIsPulledAndNeverRefusesAnImage(t *testing.T) {
	command := filepath.Join(t.TempDir(), "compose")
	if err := os.WriteFile(command, []byte("echo 2.40.0; cat >\"$0.model\"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv(commandVariable, "sh "+command)
	t.Setenv(platformVariable, "linux/s390x")
	if err := PullImage(t.Context(), "redis"); err != nil {
		t.Fatal(err)
	}
	if model, _ := os.ReadFile(command + ".model"); !strings.Contains(string(model), `"platform":"linux/s390x"`) {
		t.Errorf("Compose was asked to pull %s", model)
	}
	for image, demanded := range map[string]bool{"redis": false, "": true} {
		broker := &Service{keys: object{}}
		c := &Copy{Project: &Project{Services: map[string]*Service{"broker": broker}}, plan: scenarios.Plan{Target: scenarios.Target{Image: image}}}
		c.ApplyDefaultPlatform(t.Context())
		if broker.has("platform") != demanded {
			t.Errorf("with target.image %q, the container has %v", image, broker.keys)
		}
	}
}
