package campaign

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"pestle/checker"
	"pestle/internal/filepoint"
	"pestle/internal/gap"
	"pestle/run/process"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

// This file runs a plan that puts one fault at a broker's file operation.

// triesPerPoint is how often a trial runs until its point is reached. Some operations depend on timing.
const triesPerPoint = 3

func runFileTrial(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return worldResult{}, err
	}
	plan, err = plan.Revealed()
	if err != nil {
		return worldResult{}, err
	}
	for try := 1; ; try++ {
		outcome, err := process.RunFileTrial(ctx, o.Program, plan, dir, o.Progress)
		missed := err == nil && !outcome.Interrupted && len(gap.Of(outcome.Gaps, gap.NotReached)) > 0
		if !missed || try == triesPerPoint || !passes(dir, plan) {
			return resultOf(outcome), errors.Join(err, checkSaved(dir, check))
		}
		if err := clearRun(dir); err != nil {
			return worldResult{}, err
		}
	}
}

func passes(dir string, plan scenarios.Plan) bool {
	check := checker.New(Config(plan, WorldProcess))
	return checkSaved(dir, check) == nil && check.Verdict().Status == checker.Pass
}

// fileTrialConfig adapts a checker's configuration to the script of a trial.
func fileTrialConfig(c checker.Config, plan scenarios.Plan) checker.Config {
	c.Recovery = 0 // the trial records a broker that does not recover
	c.MinSize, c.MaxSize = 0, 0
	for _, entry := range checker.Catalog() {
		if !slices.Contains(plan.Properties, entry.Slug) {
			c.Unpromised[entry.Slug] = "a sweep of file operations checks only what the broker keeps, and that it comes back"
		}
	}
	system, _ := catalog.Open(plan.Target) // always succeeds for a parsed plan
	if _, hasChores := system.(systems.Maintainer); hasChores {
		side := c.Streams[0]
		side.Topic = filepoint.SideTopic(side.Topic)
		c.Streams = append(c.Streams, side)
	}
	return c
}
