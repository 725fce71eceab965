package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/testsize"
	"pestle/reports"
)

// crashOnce is a scenario whose broker crashes in the next run after the file $CRASH is created. A
// failure that is run again therefore passes.
const crashOnce = `name: orders
worlds: [process]
target: {kind: pestle}
workload:
  producers: {count: 1, rate: 20/s}
  channels: [{name: single, consumers: 1, in_flight: 10}]
phases: {warm_up: {acks: 5}, chaos: 3s, quiet: {every: 1h}, recovery: 1s, drain: 5s}
faults:
  - {kind: command, target: broker, run: [sh, -c, "if rm $CRASH 2>/dev/null; then kill -ABRT {pid}; fi"], after: {acks: 10}}
properties: [no-data-corruption]
`

// cutter runs campaigns in one directory, and cuts them off.
type cutter struct {
	*testing.T
	dir    string
	random *rand.Rand
	failed bool // pestle check has failed one of the runs
}

func (c *cutter) command(line string) *exec.Cmd {
	cmd := exec.Command("pestle", strings.Fields(line)...)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "CRASH="+filepath.Join(c.dir, "crash"))
	return cmd
}

func (c *cutter) exitCode(line string) int {
	out, err := c.command(line).CombinedOutput()
	c.Logf("pestle %s: %v\n%s", line, err, out)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	if err != nil {
		c.Fatal(err)
	}
	return 0
}

// cutOff starts a campaign, and ends it at a random moment with a budget or a signal.
func (c *cutter) cutOff(line, out string, signal syscall.Signal) {
	after := time.Duration(c.random.Int64N(int64(2 * time.Second)))
	if signal == 0 {
		c.exitCode(line + " --budget " + (time.Second + 2*after).String())
		return
	}
	cmd := c.command(line)
	if err := cmd.Start(); err != nil {
		c.Fatal(err)
	}
	until(c.T, "a crash that is due has happened", func() bool { return !hasFile(c.dir, "crash") })
	time.Sleep(after)
	_ = cmd.Process.Signal(signal) // it may have ended
	c.Logf("pestle %s, %v after %v: %v", line, signal, after, cmd.Wait())
	until(c.T, "the run's processes have ended", func() bool { return len(mentioning(c.T, filepath.Join(c.dir, out))) == 0 })
}

// checkGate requires that the gate is red once a run has failed.
func (c *cutter) checkGate(dirs ...string) {
	want := exitViolation
	for _, dir := range dirs {
		if _, err := stored.ReadIdentity(filepath.Join(c.dir, dir)); err != nil { // it was killed before it became a campaign
			want = exitUsage
		}
		runs, _ := filepath.Glob(filepath.Join(c.dir, dir, "runs", "*"))
		for _, run := range runs {
			checked, err := campaign.Check(run)
			c.failed = c.failed || err == nil && checked.Outcome == reports.Failed
		}
	}
	code := c.exitCode("gate --policy gate.yaml " + strings.Join(dirs, " "))
	if c.failed && code != want {
		c.Fatalf("the gate exits with %d on %s, although pestle check has failed a run", code, dirs)
	}
}

// checkListed requires that a campaign has a record of every run that it started.
func (c *cutter) checkListed(dir string) {
	_, records, err := stored.AllRecords(filepath.Join(c.dir, dir))
	if err != nil {
		c.Fatal(err)
	}
	runs, _ := filepath.Glob(filepath.Join(c.dir, dir, "runs", "*"))
	for _, run := range runs {
		if !slices.ContainsFunc(records, func(r result.Record) bool { return fmt.Sprint("orders-", r.Seed) == filepath.Base(run) }) {
			c.Errorf("%s has no record", run)
		}
	}
}

func TestTheGateCountsEveryRunOfCampaignsThatAreCutOff(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	signals := []syscall.Signal{0, syscall.SIGKILL, syscall.SIGINT, syscall.SIGTERM} // 0 stands for the budget
	for seed := range testsize.Choose(4, 24) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			c := &cutter{T: t, dir: t.TempDir(), random: rand.New(rand.NewPCG(uint64(seed), 1))}
			write(t, filepath.Join(c.dir, "orders.yaml"), crashOnce)
			write(t, filepath.Join(c.dir, "gate.yaml"), "targets: [{kind: pestle, seeds: 1, max_inconclusive: 100%, hazards: [node-crash], accept: [node-crash], properties: [no-data-corruption]}]")
			shards := []string{"shards/1", "shards/2"}
			crashing := c.random.IntN(len(shards))
			for i, out := range shards {
				line := fmt.Sprintf("campaign orders.yaml --seeds 2 --shard %d/2 --out %s", i+1, out)
				if i == crashing {
					write(t, filepath.Join(c.dir, "crash"), "")
				}
				for round := range 2 {
					c.cutOff(line, out, signals[(seed+round)%len(signals)])
					c.checkGate(shards[:i+1]...)
				}
				c.exitCode(line)
				c.checkListed(out)
			}
			c.exitCode("merge shards/1 shards/2 --out merged")
			c.checkListed("merged")
			c.checkGate(shards...)
			c.checkGate("merged")
		})
	}
}
