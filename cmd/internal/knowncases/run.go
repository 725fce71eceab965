package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"pestle/cmd/internal/cases"
)

// workspace is a copy of a case outside the checkout, with its libraries, logs and runs.
type workspace struct {
	knownCase
	dir    string
	pestle string
	seed   uint64
}

func (w workspace) runBoth(ctx context.Context) (r result, err error) {
	r.Name = w.Name
	fmt.Fprintf(os.Stderr, "%s: installing in %s\n", w.Name, w.dir)
	if err := w.prepare(ctx); err != nil {
		return r, err
	}
	r.Buggy, err = w.run(ctx, "buggy")
	if err != nil {
		return r, err
	}
	r.Fixed, err = w.run(ctx, "fixed")
	return r, err
}

func (w workspace) prepare(ctx context.Context) error {
	for _, program := range w.Programs {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("it needs %s; install it, and put it on PATH", program)
		}
	}
	for _, folder := range []string{"common", w.Name} {
		if err := os.CopyFS(w.dir, os.DirFS(filepath.Join(casesDir, folder))); err != nil {
			return fmt.Errorf("%w; choose an empty directory with -out", err)
		}
	}
	install := cases.Workspace{Dir: w.dir, Log: "install.log"}
	for _, words := range w.installCommands() {
		if err := install.MustRun(ctx, words[0], words[1:]...); err != nil {
			output, _ := os.ReadFile(filepath.Join(w.dir, install.Log)) // it only adds to the error
			return fmt.Errorf("%w\n%s", err, output)
		}
	}
	return nil
}

// installCommands returns the commands that install the broker, and the libraries that the case's files list.
func (w workspace) installCommands() (commands [][]string) {
	const pip = "python3 -m pip install --quiet --no-warn-conflicts "
	installers := []struct{ file, command string }{
		{"requirements.txt", pip + "--target deps/all -r requirements.txt"},
		{"requirements-buggy.txt", pip + "--target deps/buggy -r requirements-buggy.txt"},
		{"requirements-fixed.txt", pip + "--target deps/fixed -r requirements-fixed.txt"},
		{"package.json", "npm install --no-audit --no-fund"},
		{"go.mod", "go build -buildvcs=false ."},
		{"fixed.mod", "go build -buildvcs=false -modfile fixed.mod -o deps/fixed/ ."},
	}
	for _, installer := range installers {
		if _, err := os.Stat(filepath.Join(w.dir, installer.file)); err == nil {
			commands = append(commands, strings.Fields(installer.command))
		}
	}
	if w.System != "" {
		commands = append(commands, []string{w.pestle, "systems", "install", w.System})
	}
	return commands
}

// run tests one version of the service. It writes the run to the folder VERSION, and the output to VERSION.log.
func (w workspace) run(ctx context.Context, version string) (outcome, error) {
	fmt.Fprintf(os.Stderr, "%s: running the %s version\n", w.Name, version)
	place := cases.Workspace{Dir: w.dir, Log: version + ".log", Env: []string{
		fmt.Sprintf("PYTHONPATH=%[1]s/deps/%[2]s:%[1]s/deps/all:%[1]s", w.dir, version),
		fmt.Sprintf("PATH=%[1]s/deps/%[2]s:%[1]s:%[3]s", w.dir, version, os.Getenv("PATH")),
	}}
	run := cases.Run{Scenario: "app.yaml", Seed: w.seed, Out: version, Set: []string{"application.env.VERSION=" + version}}
	if version == "fixed" {
		run.Set = append(run.Set, w.FixSettings...)
	}
	began := time.Now()
	verdict, err := place.RunScenario(ctx, w.pestle, run)
	hasNoVerdict := errors.Is(err, fs.ErrNotExist) || errors.Is(err, context.DeadlineExceeded)
	if err != nil && !hasNoVerdict {
		return outcome{}, err
	}
	o := w.Blame.judge(verdict.Verdict)
	o.Seconds = int(time.Since(began).Seconds())
	o.Refused = o.Status == "" && w.isRefusedIn(filepath.Join(w.dir, place.Log))
	return o, nil
}

// isRefusedIn reports whether a run's output has the error that the case is known to get.
func (w workspace) isRefusedIn(log string) bool {
	output, _ := os.ReadFile(log) // the case is wrong if it cannot be read
	unwrapped := strings.Join(strings.Fields(string(output)), " ")
	return w.Refusal != "" && strings.Contains(unwrapped, w.Refusal)
}
