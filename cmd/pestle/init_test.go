package main

import (
	"os"
	"strings"
	"testing"
)

func TestInitAloneListsTheWaysToStart(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("compose.yaml", 0o755); err != nil { // a directory is no Compose file
		t.Fatal(err)
	}
	code, out := executeLine(t, "init")
	if code != exitUsage {
		t.Errorf("exit code %d, want %d", code, exitUsage)
	}
	for _, way := range []string{"pestle init --compose FILE", "pestle init --app go", "pestle init kafka"} {
		if !strings.Contains(out, way) {
			t.Errorf("the output lacks %q:\n%s", way, out)
		}
	}
}

func TestInitUsesTheComposeFileOnlyIfNothingElseIsChosen(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "") // the test must not depend on whether Compose is installed
	for _, name := range []string{"docker-compose.yml", "compose.yaml"} {
		if err := os.WriteFile(name, []byte("services: {}\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		_, explicit := executeLine(t, "init", "--compose", name)
		_, alone := executeLine(t, "init")
		if want := "Using the Compose file " + name + ".\n" + explicit; alone != want {
			t.Errorf("pestle init printed %q, want %q", alone, want)
		}
	}
	for args, want := range map[string]string{"pestle": "Created pestle.yaml.", "--app=go": "Created main.go and app.yaml."} {
		if _, out := executeLine(t, "init", args); !strings.HasPrefix(out, want) {
			t.Errorf("pestle init %s printed %q, want %q", args, out, want)
		}
	}
}

func TestTheExampleProjectLeavesItsScenarioToInit(t *testing.T) {
	t.Chdir(t.TempDir())
	_, out := executeLine(t, "init", "--app", "compose")
	if want := "Created shop.py and compose.yaml. To run them:\n  pestle init --example 'curl "; !strings.HasPrefix(out, want) {
		t.Errorf("got %q, want it to start with %q", out, want)
	}
	if _, err := os.Stat("compose.yaml"); err != nil {
		t.Error(err)
	}
}
