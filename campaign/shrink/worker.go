package shrink

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"

	"pestle/campaign"
	"pestle/compose"
	"pestle/internal/platform"
	"pestle/scenarios"
)

// This file runs a candidate in a process of its own. A run takes its addresses from its process's id, so
// two runs cannot share a process.

// WorkerCommand is the hidden command of the pestle binary that calls Work.
const WorkerCommand = "shrink-worker"

// job is a worker's input.
type job struct {
	Plan    json.RawMessage
	Secrets map[string]string
	World   string
	Dir     string
	Command string
	Program string
	Lineage campaign.Lineage
	Image   string // see compose.ShareImage
}

// Work reads one candidate of a search from in, and runs it. The end of the input interrupts the run.
func Work(ctx context.Context, in io.Reader) error {
	var j job
	if err := json.NewDecoder(in).Decode(&j); err != nil {
		return fmt.Errorf("read the job that pestle shrink sends: %w", err)
	}
	plan, err := scenarios.ParsePlan(j.Plan)
	if err != nil {
		return err
	}
	plan.Secrets = j.Secrets
	ctx, interrupt := context.WithCancel(compose.WithImage(ctx, j.Image))
	defer interrupt()
	go func() {
		_, _ = io.Copy(io.Discard, in) // an error ends the input too
		interrupt()
	}()
	_, err = campaign.Run(ctx, plan, campaign.Options{World: j.World, Dir: j.Dir, Command: j.Command, Program: j.Program, Lineage: j.Lineage})
	return err
}

// run starts a worker, and returns the result that it has saved.
func (j job) run(ctx context.Context) (campaign.Result, error) {
	cmd := exec.CommandContext(ctx, j.Program, WorkerCommand)
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setpgid: true}) // Ctrl-C must reach only the search
	var problem bytes.Buffer
	cmd.Stderr = &problem
	in, err := cmd.StdinPipe()
	if err != nil {
		return campaign.Result{}, err
	}
	cmd.Cancel = in.Close
	if err := cmd.Start(); err != nil {
		return campaign.Result{}, fmt.Errorf("start a run: %w", err)
	}
	if err := errors.Join(json.NewEncoder(in).Encode(j), cmd.Wait()); err != nil {
		return campaign.Result{}, fmt.Errorf("%s (%w)", strings.TrimSpace(problem.String()), err)
	}
	saved, err := campaign.OpenSaved(j.Dir)
	return saved.Result, err
}
