package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"pestle/cmd/internal/cases"
)

const logFile = "commands.log"

// trial is one run of a cell, in a directory of its own.
type trial struct {
	cell
	cases.Workspace
	programs *programs
	seed     uint64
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
	return os.WriteFile(filepath.Join(t.Dir, name), []byte(text), 0o644)
}

// runCampaign runs a campaign, and a gate that requires all hazards.
func (t *trial) runCampaign(ctx context.Context, pestle, kind string, args ...string) (observation, error) {
	args = append([]string{"campaign", "--out", "campaign", "--parallel", "1", "--from", fmt.Sprint(t.seed)}, args...)
	code, err := t.Execute(ctx, pestle, args...)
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
	if _, err := t.Execute(ctx, pestle, "gate", "--policy", "gate.yaml", "--out", "decision", "campaign"); err != nil {
		return observation{}, err
	}
	return readDecision(filepath.Join(t.Dir, "campaign", "campaign.json"), filepath.Join(t.Dir, "decision", "gate.json"))
}
