package main

import (
	"fmt"
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"pestle/antithesis"
	"pestle/compose"
	"pestle/internal/testsize"
	"pestle/run/quiet"
)

// TestMain installs this test binary as `pestle` and under each of its link names for the
// test scripts. The same copy also runs as the broker and the workload of the scripts'
// runs.
func TestMain(m *testing.M) {
	names := map[string]func(){"pestle": main, quiet.LinkName: main}
	for _, c := range antithesis.Commands() {
		names[c.Name] = main
	}
	testscript.Main(m, names)
}

// TestScripts runs testdata/script/*.txtar, which check the commands that a new user types
// and the output they see.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script", RequireExplicitExec: true,
		Condition: func(name string) (bool, error) {
			switch name {
			case "root":
				return os.Geteuid() == 0, nil
			case "docker":
				if !testsize.IntegrationEnabled() {
					return false, nil
				}
				engine, err := compose.Connect(t.Context())
				return err == nil && engine.Close() == nil, nil
			}
			return false, fmt.Errorf("there is no condition %q", name)
		},
	})
}
