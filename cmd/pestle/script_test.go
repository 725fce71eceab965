package main

import (
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"pestle/antithesis"
	"pestle/compose"
	"pestle/internal/testsize"
	"pestle/reports/page/pagetest"
	"pestle/run/quiet"
)

// TestMain installs this test binary as `pestle` and under each of its link names for the
// test scripts. The same copy also runs as the broker and the workload of the scripts'
// runs.
func TestMain(m *testing.M) {
	// Runs of real processes mostly wait. The flag -parallel still overrides this.
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	// A script sets this variable if its campaigns' failures need not become smaller.
	if os.Getenv("SKIP_SHRINKING") != "" {
		shrinkCPU = time.Nanosecond
	}
	names := map[string]func(){"pestle": main, quiet.LinkName: main}
	for _, c := range antithesis.Commands() {
		names[c.Name] = main
	}
	testscript.Main(m, names)
}

// TestScripts runs testdata/script/*.txtar, which check the commands that a new user types
// and the output they see.
func TestScripts(t *testing.T) {
	testsize.Slow(t)
	t.Parallel()
	cache := t.TempDir()
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script", RequireExplicitExec: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"page": printPage},
		Setup: func(env *testscript.Env) error {
			env.Setenv("XDG_CACHE_HOME", cache)
			env.Setenv("GOGC", "400") // most commands then end before their first garbage collection
			return nil
		},
		Condition: func(name string) (bool, error) {
			switch name {
			case "full":
				return testsize.Choose(false, true), nil
			case "large":
				return testsize.Pick(false, true), nil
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

// printPage is the script command "page FILE". It checks a page's markup and links, and prints its text as one line.
func printPage(script *testscript.TestScript, isNegated bool, args []string) {
	if isNegated || len(args) != 1 {
		script.Fatalf("usage: page FILE")
	}
	text := pagetest.Read(scriptTest{script}, script.MkAbs(args[0]))
	_, err := fmt.Fprintln(script.Stdout(), text)
	script.Check(err)
}

// scriptTest ends a script at the first error in a page.
type scriptTest struct{ *testscript.TestScript }

func (scriptTest) Helper() {}

func (s scriptTest) Errorf(format string, args ...any) { s.Fatalf(format, args...) }
