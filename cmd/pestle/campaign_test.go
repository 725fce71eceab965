package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/stored"
	"pestle/internal/testsize"
)

// An interrupted campaign of real processes stops all its children before it exits, and
// prints how to resume.
func TestInterruptedCampaignLeavesNoProcess(t *testing.T) {
	testsize.Slow(t)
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
	if v, err := stored.ReadVerdict(filepath.Join(dir, "runs", "first-light-1")); err != nil || !v.Partial {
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

func TestCampaignProgressAndDuration(t *testing.T) {
	for got, want := range map[string]string{
		campaignProgress(fleet.Progress{Total: 5}):                                                                                               "0/5 runs  0 failed, 0 inconclusive, 0 findings",
		campaignProgress(fleet.Progress{Done: 4, Total: 5, PerRun: 43 * time.Second, Left: 30 * time.Second}):                                    "4/5 runs  43.0 s per run, 30s left  0 failed, 0 inconclusive, 0 findings",
		campaignProgress(fleet.Progress{Done: 4, Total: 9, PerRun: time.Second / 5, Left: time.Second, Failed: 3, Fingerprints: 4, Findings: 2}): "4/9 runs  5.0/s, 1s left  3 failed, 0 inconclusive, 2 findings",
		expectedDuration(3, 100*time.Second, time.Hour):                                                                                          "expected duration: about 100 s for 3 runs",
		expectedDuration(200, 5*time.Hour, 45*time.Minute):                                                                                       "expected duration: about 5 h 0 min for 200 runs; --budget 45 min ends the campaign after about 30 runs",
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
