package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const (
	commandLimit = 20 * time.Minute
	cleanupLimit = 2 * time.Minute // for an interrupted command to remove its containers
	logFile      = "commands.log"
)

// trial is one run of a cell, in a directory of its own.
type trial struct {
	cell
	programs *programs
	dir      string
	seed     uint64
	env      []string
	cpu      time.Duration
	accepted string // further keys of the policy's target, each after a comma
}

// kind returns the broker's name in a scenario.
func (t *trial) kind() string {
	if t.usesTiny() {
		return "beanstalkd"
	}
	return "pestle"
}

func (t *trial) tinyFlag() string { return "-defect=" + t.row.tiny.defect }

// broker returns the path of the broker's program.
func (t *trial) broker() string {
	switch {
	case t.usesTiny():
		return t.programs.tinyBroker()
	case t.needsPlantedBuild():
		return t.programs.plantedBuild(t.row.own.bug)
	}
	return t.programs.pestle
}

func (t *trial) write(name, text string) error {
	return os.WriteFile(filepath.Join(t.dir, name), []byte(text), 0o644)
}

// execute runs a command, adds its output to the trial's log, and returns its exit code.
func (t *trial) execute(ctx context.Context, program string, args ...string) (int, error) {
	log, err := os.OpenFile(filepath.Join(t.dir, logFile), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return 0, err
	}
	defer log.Close()
	fmt.Fprintln(log, "$", program, strings.Join(args, " "))
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.dir, log, log
	cmd.Env = append(os.Environ(), t.env...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = cleanupLimit
	err = cmd.Run()
	t.cpu += cpuOf(cmd)
	if errors.As(err, new(*exec.ExitError)) {
		err = ctx.Err()
	}
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", filepath.Base(program), args[0], err)
	}
	return cmd.ProcessState.ExitCode(), nil
}

// mustRun is like execute, but any exit code other than 0 is an error.
func (t *trial) mustRun(ctx context.Context, program string, args ...string) error {
	code, err := t.execute(ctx, program, args...)
	if err == nil && code != 0 {
		return fmt.Errorf("%s %s exited with %d", filepath.Base(program), strings.Join(args, " "), code)
	}
	return err
}

// cpuOf returns the CPU time of a command that has ended, with that of the children that it waited for.
func cpuOf(cmd *exec.Cmd) time.Duration {
	if cmd.ProcessState == nil {
		return 0
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// runCampaign runs a campaign, and a gate that requires all hazards.
func (t *trial) runCampaign(ctx context.Context, pestle, kind string, args ...string) (observation, error) {
	args = append([]string{"campaign", "--out", "campaign", "--parallel", "1", "--from", fmt.Sprint(t.seed)}, args...)
	code, err := t.execute(ctx, pestle, args...)
	if err != nil {
		return observation{}, err
	}
	if code != exitPass && code != exitFail && code != exitInconclusive {
		return observation{}, fmt.Errorf("the campaign exited with %d", code)
	}
	policy := fmt.Sprintf("targets: [{kind: %q, seeds: 1, properties: [no-data-loss], hazards: all%s}]\n", kind, t.accepted)
	if err := t.write("gate.yaml", policy); err != nil {
		return observation{}, err
	}
	if _, err := t.execute(ctx, pestle, "gate", "--policy", "gate.yaml", "--out", "decision", "campaign"); err != nil {
		return observation{}, err
	}
	return readDecision(filepath.Join(t.dir, "campaign", "campaign.json"), filepath.Join(t.dir, "decision", "gate.json"))
}
