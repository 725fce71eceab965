package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"pestle/checker"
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
	for _, words := range w.installCommands() {
		output, err := w.command(ctx, words...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", strings.Join(words, " "), err, output)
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

func (w workspace) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = w.dir
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that pestle stops its processes
	cmd.WaitDelay = time.Minute
	return cmd
}

// run tests one version of the service. It writes the run to the folder VERSION, and the output to VERSION.log.
func (w workspace) run(ctx context.Context, version string) (outcome, error) {
	const longestRun = 20 * time.Minute
	fmt.Fprintf(os.Stderr, "%s: running the %s version\n", w.Name, version)
	log, err := os.Create(filepath.Join(w.dir, version+".log"))
	if err != nil {
		return outcome{}, err
	}
	defer log.Close()
	limited, cancel := context.WithTimeout(ctx, longestRun)
	defer cancel()
	cmd := w.command(limited, w.runCommand(version)...)
	cmd.Env = append(cmd.Environ(), fmt.Sprintf("PYTHONPATH=%[1]s/deps/%[2]s:%[1]s/deps/all:%[1]s", w.dir, version))
	cmd.Env = append(cmd.Env, fmt.Sprintf("PATH=%[1]s/deps/%[2]s:%[1]s:%[3]s", w.dir, version, os.Getenv("PATH")))
	cmd.Stdout = log
	cmd.Stderr = log
	began := time.Now()
	err = cmd.Run()
	if ctx.Err() != nil || cmd.ProcessState == nil {
		return outcome{}, errors.Join(ctx.Err(), err)
	}
	verdict, err := readVerdict(filepath.Join(w.dir, version), cmd.ProcessState.ExitCode())
	o := w.Blame.judge(verdict)
	o.Seconds = int(time.Since(began).Seconds())
	o.Refused = o.Status == "" && w.isRefusedIn(log.Name())
	return o, err
}

func (w workspace) runCommand(version string) []string {
	words := []string{w.pestle, "run", "app.yaml", "--seed", strconv.FormatUint(w.seed, 10), "--out", version, "--set", "application.env.VERSION=" + version}
	if version == "fixed" {
		for _, setting := range w.FixSettings {
			words = append(words, "--set", setting)
		}
	}
	return words
}

// isRefusedIn reports whether a run's output has the error that the case is known to get.
func (w workspace) isRefusedIn(log string) bool {
	output, _ := os.ReadFile(log) // the case is wrong if it cannot be read
	unwrapped := strings.Join(strings.Fields(string(output)), " ")
	return w.Refusal != "" && strings.Contains(unwrapped, w.Refusal)
}

// readVerdict returns the zero verdict if the exit code is that of an error.
func readVerdict(dir string, exitCode int) (verdict checker.Verdict, err error) {
	status := map[int]checker.Status{0: checker.Pass, 1: checker.Fail, 3: checker.Inconclusive}[exitCode]
	if status == "" {
		return verdict, nil
	}
	text, err := os.ReadFile(filepath.Join(dir, "verdict.json"))
	if err != nil {
		return verdict, err
	}
	err = json.Unmarshal(text, &verdict)
	verdict.Status = status
	return verdict, err
}
