package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/reports"
)

// An interrupted campaign of real processes stops all its children before it exits, and
// prints how to resume.
func TestInterruptedCampaignLeavesNoProcess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "campaign")
	var told strings.Builder
	cmd := exec.Command("pestle", "campaign", filepath.Join("..", "..", "scenarios", "first-light.yaml"),
		"--seeds", "3", "--world", "process", "--out", dir)
	cmd.Stdout = &told
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	const children = 7 // a broker, three producers, three consumers
	until(t, "all children run", func() bool { return len(mentioning(t, dir)) == children+1 })
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	var status *exec.ExitError
	if err := cmd.Wait(); !errors.As(err, &status) || status.ExitCode() != exitInconclusive {
		t.Errorf("it ended with %v, want exit code %d", err, exitInconclusive)
	}
	if left := mentioning(t, dir); len(left) > 0 {
		t.Errorf("processes %v are left", left)
	}
	if v, err := reports.ReadVerdict(filepath.Join(dir, "runs", "first-light-1")); err != nil || !v.Partial {
		t.Errorf("the run was not ended in order: partial %v, error %v", v.Partial, err)
	}
	if !strings.Contains(told.String(), "resume     pestle campaign ") {
		t.Errorf("it does not say how to go on:\n%s", told.String())
	}
}

// The shards together cover every seed exactly once, whether shard indexes start at 0 or 1.
func TestShardsCoverAllSeeds(t *testing.T) {
	for _, c := range []struct{ seeds, parts, first uint64 }{{40, 3, 1}, {4, 4, 1}, {1000, 7, 0}} {
		times := map[uint64]int{}
		for i := range c.parts {
			f := campaignFlags{from: 5, seeds: c.seeds, shard: fmt.Sprintf("%d/%d", i+c.first, c.parts)}
			if err := f.applyShard(); err != nil {
				t.Fatal(err)
			}
			for n := range f.seeds {
				times[f.from+n]++
			}
		}
		for seed := uint64(5); seed < 5+c.seeds; seed++ {
			if times[seed] != 1 {
				t.Errorf("%d seeds in %d parts: seed %d is in %d of them", c.seeds, c.parts, seed, times[seed])
			}
		}
	}
	for _, wrong := range []string{"1", "5/4", "a/4", "1/0", "1/41", "-1/4", "1/4/4"} {
		f := campaignFlags{from: 1, seeds: 40, shard: wrong}
		if f.applyShard() == nil {
			t.Errorf("--shard %s is taken", wrong)
		}
	}
}
