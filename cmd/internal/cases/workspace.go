package cases

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"pestle/checker"
)

const (
	commandLimit = 20 * time.Minute
	cleanupLimit = 2 * time.Minute // for an interrupted command to remove its processes and containers
)

// Workspace is a directory in which the commands of a case run.
type Workspace struct {
	Dir string        // "" is the current directory
	Log string        // the file in Dir to which the output is added; "" prints it
	Env []string      // further variables, as NAME=VALUE
	CPU time.Duration // of the commands so far
}

// Execute runs a command, and returns its exit code. It interrupts the command when ctx ends, or after
// 20 minutes. The error is then that of the context.
func (w *Workspace) Execute(ctx context.Context, program string, args ...string) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = w.Dir, os.Stdout, os.Stderr
	cmd.Env = append(cmd.Environ(), w.Env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C would be a second interrupt, which skips the cleanup
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cleanupLimit
	if w.Log != "" {
		log, err := os.OpenFile(filepath.Join(w.Dir, w.Log), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
		if err != nil {
			return 0, err
		}
		defer log.Close()
		fmt.Fprintln(log, "$", program, strings.Join(args, " "))
		cmd.Stdout, cmd.Stderr = log, log
	}
	err := cmd.Run()
	w.CPU += CPUOf(cmd)
	if errors.As(err, new(*exec.ExitError)) {
		err = ctx.Err()
	}
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", filepath.Base(program), args[0], err)
	}
	return cmd.ProcessState.ExitCode(), nil
}

// MustRun is like Execute, but any exit code other than 0 is an error.
func (w *Workspace) MustRun(ctx context.Context, program string, args ...string) error {
	code, err := w.Execute(ctx, program, args...)
	if err == nil && code != 0 {
		return fmt.Errorf("%s %s exited with %d", filepath.Base(program), strings.Join(args, " "), code)
	}
	return err
}

// CPUOf returns the CPU time of a command that has ended, with that of the children that it waited for.
func CPUOf(cmd *exec.Cmd) time.Duration {
	if cmd.ProcessState == nil {
		return 0
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// Run is one run of a scenario.
type Run struct {
	Scenario string
	Seed     uint64
	Set      []string // the arguments of --set
	Out      string   // the run's directory, within the workspace
}

// Verdict is a part of verdict.json. Its Status is empty after a harness error.
type Verdict struct {
	checker.Verdict
	Environment struct{ Target string }
}

// RunScenario executes pestle run, and returns its verdict. The error is fs.ErrNotExist if there is none.
func (w *Workspace) RunScenario(ctx context.Context, pestle string, r Run) (v Verdict, err error) {
	args := []string{"run", r.Scenario, "--seed", fmt.Sprint(r.Seed), "--out", r.Out, "--shrink", "0"}
	for _, setting := range r.Set {
		args = append(args, "--set", setting)
	}
	code, err := w.Execute(ctx, pestle, args...)
	if err != nil {
		return v, err
	}
	err = ReadJSON(filepath.Join(w.Dir, r.Out, "verdict.json"), &v)
	v.Status = map[int]checker.Status{0: checker.Pass, 1: checker.Fail, 3: checker.Inconclusive}[code]
	return v, err
}

// ReadJSON decodes a file.
func ReadJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
