package fleet

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/testsize"
)

// A campaign that is killed twice and then resumed has the same results as an uninterrupted
// one.
func TestKilledTwice(t *testing.T) {
	testsize.Large(t)
	seeds := testsize.Choose(30, 300)
	o := options(t, losing, uint64(seeds))
	for _, least := range []int{seeds / 5, seeds / 2} {
		parent := exec.Command(os.Args[0], o.Dir, fmt.Sprint(seeds))
		parent.Env = append(os.Environ(), roleVar+"="+roleCampaign, fmt.Sprintf("%s=hang:%d", workerFailureVar, seeds)) // hang on the last seed, so that the campaign cannot finish before the kill
		if err := parent.Start(); err != nil {
			t.Fatal(err)
		}
		until(t, fmt.Sprintf("%d seeds are done", least), func() bool { return records(o) >= least })
		if err := parent.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := parent.Wait(); err == nil {
			t.Fatal("the killed campaign ended without an error")
		}
		until(t, "no worker is left", func() bool { return !others(t, o.Worker[2]) })
	}
	had := records(o)
	c := carryOut(t, o)
	if had >= seeds || int64(seeds-had) != c.Throughput.Runs || c.Runs.Done != int64(seeds) {
		t.Errorf("%d of %d seeds were done; %d were run then, %d are there", had, seeds, c.Throughput.Runs, c.Runs.Done)
	}
	sameFindings(t, "killed twice and unbroken", carryOut(t, options(t, losing, uint64(seeds))), c)
}

// Killing a campaign also kills a hung worker that is not reading its input.
func TestKilledWithAHangingWorker(t *testing.T) {
	o := options(t, tiny, 0)
	parent := exec.Command(os.Args[0], o.Dir, "1000000")
	parent.Env = append(os.Environ(), roleVar+"="+roleCampaign, workerFailureVar+"=hang:5")
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	until(t, "the other worker is past that seed", func() bool { return records(o) > 8 })
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := parent.Wait(); err == nil {
		t.Error("the killed campaign ended without an error")
	}
	until(t, "no worker is left", func() bool { return !others(t, o.Worker[2]) })
}

// A worker that crashes or hangs causes a harness error for its seed only. The campaign
// continues with a new worker.
func TestLostWorkers(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	for _, c := range []struct {
		trouble string
		within  time.Duration
		want    string
	}{
		{"panic:5", 0, "the worker process failed: it exited (exit status 2); panic: planted: the worker breaks down; the stack is in "},
		{"exit:5", 0, "the worker process failed: it exited (exit status 7); the worker's log ends with: planted: one line | and another"},
		{"hang:5", 2 * time.Second, "the worker process failed: it did not respond within 2s and was killed"}, // a healthy seed takes about 10 ms, and gets more time if it is starved
	} {
		o := options(t, tiny, 9)
		o.Worker = append([]string{"/usr/bin/env", workerFailureVar + "=" + c.trouble}, o.Worker[1:]...)
		o.within = c.within
		got := carryOut(t, o)
		if got.Runs != (result.Outcomes{Done: 9, Passed: 8, HarnessError: 1}) || got.ExitCode != 2 {
			t.Errorf("%s: %+v, exit code %d; want 8 passing runs and a harness error", c.trouble, got.Runs, got.ExitCode)
		}
		if len(got.HarnessErrors) != 1 || got.HarnessErrors[0].Seed != 5 || !strings.HasPrefix(got.HarnessErrors[0].Example, c.want) {
			t.Errorf("%s: %+v, want seed 5 with %q", c.trouble, got.HarnessErrors, c.want)
		}
	}
}

// A timed-out worker that runs real processes gets SIGTERM first, so that it can remove its
// containers. Its late response is ignored.
func TestTimedOutWorkerCanCleanUp(t *testing.T) {
	const script = `trap 'echo tidy >&2; echo "{\"error\":\"interrupted\"}"' TERM
		read setup; echo '{"ready":true}'; read job; while :; do sleep 0.05; done`
	log := filepath.Join(t.TempDir(), "worker.log")
	w, err := start(t.Context(), []string{"/bin/sh", "-c", script}, log, setup{Scenarios: []Source{{World: "docker"}}})
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	if a, err := w.ask(t.Context(), job{}, 200*time.Millisecond, nil); !errors.Is(err, errLost) {
		t.Errorf("answer %+v, error %v; want it to be lost", a, err)
	}
	if words := w.logTail(); words != "the worker's log ends with: tidy" {
		t.Errorf("it was killed at once; %s", words)
	}
}

// records returns the number of records that the campaign has written so far.
func records(o Options) int {
	text, err := os.ReadFile(filepath.Join(o.Dir, stored.ResultsName))
	if err != nil {
		return 0 // the file does not exist yet
	}
	return bytes.Count(text, []byte("\n")) - 1
}

// others reports whether another process is running the given binary.
func others(t *testing.T, binary string) bool {
	t.Helper()
	entries, err := filepath.Glob("/proc/[0-9]*/exe")
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range entries {
		exe, err := os.Readlink(link)
		if err == nil && exe == binary && filepath.Base(filepath.Dir(link)) != fmt.Sprint(os.Getpid()) {
			return true
		}
	}
	return false
}

// patience is the timeout for waiting on other processes.
const patience = 5 * time.Minute

// until polls done until it returns true, and fails the test on timeout.
func until(t *testing.T, what string, done func() bool) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for !done() {
		time.Sleep(5 * time.Millisecond)
		if time.Now().After(deadline) {
			t.Fatalf("waited %v until %s", patience, what)
		}
	}
}
