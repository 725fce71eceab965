package main

import (
	"context"
	"path/filepath"
	"slices"
	"testing"

	"pestle/internal/cli"
	"pestle/scenarios"
)

// Replays that an interrupt skipped must not count as a pass.
func TestSkippedReplaysDoNotPass(t *testing.T) {
	scenario, err := scenarios.Load("../../scenarios/first-light.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	run := t.TempDir() // imitates a killed run: it has a plan but no verdict
	if err := scenarios.WritePlan(filepath.Join(run, "plan.json"), plan); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if code := cli.Execute(ctx, rootCommand(), []string{"replay", run}); code != exitInconclusive {
		t.Errorf("exit code %d, want %d", code, exitInconclusive)
	}
}

func TestAnEpisodeThatPassesAloneLeadsToShrink(t *testing.T) {
	for name, c := range map[string]struct {
		only     string
		episodes int
		want     bool
	}{
		"one of several episodes": {"episode-3", 4, true},
		"the only episode":        {"episode-1", 1, false},
		"the whole plan":          {"", 4, false},
		"a side topic":            {"side-07", 4, false},
	} {
		advice := replayFlags{only: c.only}.adviceOnOmittedEpisodes("runs/failed", c.episodes)
		if got := slices.Contains(advice, "  pestle shrink runs/failed"); got != c.want {
			t.Errorf("%s: the advice is %q", name, advice)
		}
	}
}
