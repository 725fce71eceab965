package compose

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"

	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/run/driver"
	"pestle/run/quiet"
	"pestle/scenarios"
)

// engineFor connects to the Docker engine, or skips the test if there is none.
func engineFor(t *testing.T) *Engine {
	t.Helper()
	testsize.Integration(t)
	e, err := Connect(context.Background()) // not t.Context, because cleanup functions call this too
	if err != nil {
		t.Skipf("not run: %v", err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return e
}

// standinDir is the directory of the fake Pestle binary, or "" if it was not built.
var standinDir string

// standin builds the fake Pestle binary in testdata/standin once, and returns its path.
var standin = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "pestle-standin")
	if err != nil {
		return "", err
	}
	standinDir = dir
	path := filepath.Join(dir, "standin")
	cmd := exec.Command("go", "build", "-ldflags=-s", "-o", path, "./testdata/standin")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+runtime.GOARCH)
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the stand-in: %w\n%s", err, output)
	}
	return path, nil
})

func TestMain(m *testing.M) {
	code := m.Run()
	_ = os.RemoveAll(standinDir) // a leftover temporary directory is harmless
	os.Exit(code)
}

// layout creates a run directory for the given number of brokers, one producer and one
// consumer.
func layout(t *testing.T, brokers int) driver.Layout {
	t.Helper()
	dir := t.TempDir()
	l := driver.Layout{Dir: dir, Plan: scenarios.Plan{Target: scenarios.Target{Kind: "pestle", Nodes: brokers, Durability: "fsync"}}}
	dirs := []string{"history", "state", "logs", quiet.Dir}
	for n := 1; n <= brokers; n++ {
		name := fmt.Sprintf("broker-%d", n)
		l.Processes = append(l.Processes, scenarios.Process{Name: name, Role: faults.Broker, Number: n})
		dirs = append(dirs, "data/"+name)
	}
	l.Processes = append(l.Processes,
		scenarios.Process{Name: "consumer-c-1", Role: faults.Consumer}, scenarios.Process{Name: "producer-1", Role: faults.Producer})
	for _, d := range dirs {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, driver.PlanName), []byte("{}"), 0o644); err != nil {
		t.Fatal(err)
	}
	return l
}

// prepared returns a Host that has created its containers, and closes it after the test.
func prepared(t *testing.T, brokers int) (*Host, driver.Layout) {
	t.Helper()
	engineFor(t)
	path, err := standin()
	if err != nil {
		t.Fatal(err)
	}
	l := layout(t, brokers)
	h := New(Options{Program: path, Progress: func(line string) { t.Log(line) }})
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
		nothingLeft(t, h.objects.run)
	})
	began := time.Now()
	if err := h.Prepare(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	t.Logf("prepared in %v", time.Since(began).Round(time.Millisecond))
	return h, l
}

// nothingLeft fails the test if a Docker object or a mount of the run still exists.
func nothingLeft(t *testing.T, run string) {
	t.Helper()
	e := engineFor(t)
	runs, err := e.Runs(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range runs {
		if r.ID == run {
			t.Errorf("left behind: %+v", r)
		}
	}
	if mounts, err := os.ReadFile("/proc/self/mounts"); err == nil && strings.Contains(string(mounts), run) {
		t.Errorf("a mount of %s is left behind", run)
	}
}

// patience is the timeout for an event that a test expects. It is long because a Docker
// engine is slow on a busy machine.
const patience = 2 * time.Minute

func exitOn(t *testing.T, h *Host) driver.Exit {
	t.Helper()
	select {
	case e := <-h.Exits():
		return e
	case <-time.After(patience):
		t.Fatal("no process has ended")
		return driver.Exit{}
	}
}

// eventually polls until the condition holds.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v", what, patience)
		}
	}
}

func logOf(t *testing.T, l driver.Layout, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(l.Dir, "logs", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func answers(address string) bool {
	web := http.Client{Timeout: time.Second}
	answer, err := web.Get("http://" + address + "/ping")
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
}

func TestBrokerRestartsInItsContainer(t *testing.T) {
	h, l := prepared(t, 1)
	at := h.Address(1)
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the broker answers at "+at.Call, func() bool { return answers(at.Call) })
	if mark, err := os.ReadFile(filepath.Join(l.Dir, "data", "broker-1", "mark")); err != nil || string(mark) != "here" {
		t.Errorf("what the broker wrote is not in the run directory: %q, %v", mark, err)
	}
	for incarnation := 1; incarnation <= 3; incarnation++ {
		if err := h.Signal("broker-1", 9); err != nil {
			t.Fatal(err)
		}
		if e := exitOn(t, h); e.Process != "broker-1" || e.Life != incarnation || e.Signal != 9 || e.Err != nil {
			t.Fatalf("incarnation %d ended with %+v", incarnation, e)
		}
		if answers(at.Call) {
			t.Error("it answers after its end")
		}
		if err := h.LoseData("broker-1"); err != nil {
			t.Error(err)
		}
		if err := h.Start("broker-1"); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the broker answers again, at the same address", func() bool { return answers(at.Call) })
	}
	eventually(t, "four starts are in its log", func() bool {
		return strings.Count(logOf(t, l, "broker-1.log"), "on broker-1\n") == 4
	})
	log := logOf(t, l, "broker-1.log")
	if strings.Contains(log, "uid 0") || strings.Contains(log, "can be written to") {
		t.Errorf("the broker is too privileged:\n%s", log)
	}
}

func TestWorkloadReceivesCommandsAndExits(t *testing.T) {
	h, l := prepared(t, 1)
	for _, c := range []struct {
		name string
		end  func() error
		want driver.Exit
		log  string
	}{
		{"asked to stop", func() error { return h.Signal("producer-1", 15) }, driver.Exit{How: "exit status 0"}, "asked to stop"},
		{"by itself", func() error { return h.Tell("producer-1", "fail") }, driver.Exit{Code: 3, How: "exit status 3"}, "failing"},
	} {
		if err := h.Start("producer-1"); err != nil {
			t.Fatal(err)
		}
		if err := h.Tell("producer-1", "drain"); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it is told", func() bool { return strings.HasSuffix(logOf(t, l, "producer-1.log"), "told drain\n") })
		if err := c.end(); err != nil {
			t.Fatal(err)
		}
		e := exitOn(t, h)
		if e.Code != c.want.Code || e.Signal != 0 || e.How != c.want.How || e.Err != nil {
			t.Errorf("%s: %+v, want %+v", c.name, e, c.want)
		}
		if log := logOf(t, l, "producer-1.log"); !strings.HasSuffix(log, c.log+"\n") {
			t.Errorf("%s: at its exit its last line is not in its log, which ends %.300q", c.name, log[max(0, len(log)-100):])
		}
		if err := h.Signal("producer-1", 9); !isGone(err) {
			t.Errorf("a signal to a process that is gone: %v", err)
		}
		if err := h.Tell("producer-1", "drain"); err == nil {
			t.Error("a process that is gone was told something")
		}
	}
}

func TestAPausedProcessDoesNothing(t *testing.T) {
	h, _ := prepared(t, 1)
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	call := h.Address(1).Call
	eventually(t, "the broker answers", func() bool { return answers(call) })
	if err := h.Signal("broker-1", 19); err != nil {
		t.Fatal(err)
	}
	if answers(call) {
		t.Error("it answers while it is paused")
	}
	if err := h.Signal("broker-1", 18); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it goes on", func() bool { return answers(call) })
}

// The run fails as soon as a sidecar agent that injects network faults dies. Otherwise
// nobody would notice until the next network fault.
func TestDeadAgentFailsTheRun(t *testing.T) {
	h, _ := prepared(t, 1)
	if err := h.engine.api.ContainerKill(t.Context(), h.byName["broker-1"].owner, "KILL"); err != nil {
		t.Fatal(err)
	}
	e := exitOn(t, h)
	if e.Process != "broker-1" || e.Err == nil || !strings.Contains(e.Err.Error(), "-broker-1 exited unexpectedly (signal: killed)") {
		t.Errorf("the exit is reported as %+v", e)
	}
}

func TestCanceledPrepareLeavesNothing(t *testing.T) {
	engineFor(t)
	path, err := standin()
	if err != nil {
		t.Fatal(err)
	}
	ctx, giveUp := context.WithCancel(t.Context())
	h := New(Options{Program: path})
	prepared := make(chan error)
	l := layout(t, 3)
	go func() { prepared <- h.Prepare(ctx, l) }()
	e := engineFor(t)
	eventually(t, "its first containers are there", func() bool {
		runs, err := e.Runs(context.Background())
		return err == nil && slices.ContainsFunc(runs, func(r Run) bool { return r.ID == runID(l.Dir) && len(r.Containers) > 0 })
	})
	giveUp()
	if err := <-prepared; err != nil && !errors.Is(err, context.Canceled) { // Prepare may have finished before the cancellation
		t.Errorf("prepared: %v", err)
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
	time.Sleep(settle) // let the engine finish any requests that were still in flight
	nothingLeft(t, h.objects.run)
}

func TestSweepRemovesOnlyDeadRuns(t *testing.T) {
	e := engineFor(t)
	alive, err := self()
	if err != nil {
		t.Fatal(err)
	}
	dead, elsewhere := alive, alive
	dead.start = "1." + strings.Repeat("0", 8)
	elsewhere.machine = "another machine"
	ours := fmt.Sprintf("sweep-%d-", os.Getpid()) // other test processes may share the engine
	runs := map[string]map[string]string{
		ours + "alive": alive.labels(ours + "alive"), ours + "dead": dead.labels(ours + "dead"),
		ours + "elsewhere": elsewhere.labels(ours + "elsewhere"), ours + "unsigned": {labelRun: ours + "unsigned"},
	}
	stranger, err := e.api.NetworkCreate(t.Context(), "no-run-of-"+ours, network.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx := context.Background()
		if err := e.api.NetworkRemove(ctx, stranger.ID); err != nil {
			t.Errorf("the network of a stranger: %v", err)
		}
		all, err := e.Runs(ctx)
		if err != nil {
			t.Error(err)
		}
		for _, r := range all {
			if strings.HasPrefix(r.ID, ours) {
				if err := e.Remove(ctx, r); err != nil {
					t.Error(err)
				}
			}
		}
	})
	path, err := standin()
	if err != nil {
		t.Fatal(err)
	}
	for run, labels := range runs {
		if _, err := e.makeNetwork(t.Context(), "pestle-"+run+"-net", run, labels); err != nil {
			t.Fatal(err)
		}
		if _, err := e.importImage(t.Context(), path, run, labels); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := e.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	left, err := e.Runs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	states := map[string]State{}
	for _, r := range left {
		states[r.ID] = r.State
	}
	for run, want := range map[string]State{"alive": Alive, "elsewhere": Elsewhere, "unsigned": Unsigned, "dead": ""} {
		if state := states[ours+run]; state != want {
			t.Errorf("after the sweep the run %s is %q, want %q", run, state, want)
		}
	}
	// Test Clear on the run without an owner label, because a concurrent Pestle process
	// would not remove that one.
	cleared, err := e.Clear(t.Context(), func(r Run) bool { return r.ID == ours+"unsigned" })
	if got := wordsOf(cleared); err != nil || got != ours+"unsigned: 1 network, 1 image" {
		t.Errorf("cleared: %s, %v", got, err)
	}
}

func TestAProcessRunsOutOfMemory(t *testing.T) {
	h, l := prepared(t, 1)
	for incarnation := 1; incarnation <= 2; incarnation++ {
		if err := h.Start("broker-1"); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the broker answers", func() bool { return answers(h.Address(1).Call) })
		h.Impose(faults.Fault{Ref: incarnation, Kind: faults.OutOfMemory, Target: "broker-1"})
		if e := exitOn(t, h); e.Signal != 9 || !strings.HasPrefix(e.How, "out of memory") {
			t.Errorf("incarnation %d ended with %+v", incarnation, e)
		}
		a := actuationOn(t, h)
		if a.Err != nil || a.Ref != incarnation || a.Edge != driver.Imposed || !strings.Contains(a.Evidence, "killed, exitCode=137") {
			t.Errorf("incarnation %d: %+v", incarnation, a)
		}
		seen, err := h.engine.api.ContainerInspect(t.Context(), h.byName["broker-1"].process.id)
		if err != nil || seen.HostConfig.Memory < h.engine.info.MemTotal/2 {
			t.Errorf("incarnation %d: its successor would have %d bytes (%v)", incarnation, seen.HostConfig.Memory, err)
		}
	}
	eventually(t, "the engine's events tell of both ends", func() bool {
		events, err := os.ReadFile(filepath.Join(l.Dir, eventsName))
		return err == nil && strings.Count(string(events), `"action":"die","exit_code":"137"`) == 2
	})
}

// Another fault may make a broker exit just before an out-of-memory fault is injected.
func TestOutOfMemoryMissesExitedProcess(t *testing.T) {
	h, _ := prepared(t, 1)
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the broker answers", func() bool { return answers(h.Address(1).Call) }) // it now also handles signals
	if err := h.Signal("broker-1", 15); err != nil {
		t.Fatal(err)
	}
	if e := exitOn(t, h); e.Signal != 0 || e.Code == 0 {
		t.Fatalf("it ended with %+v, want a code", e)
	}
	h.Impose(faults.Fault{Ref: 1, Kind: faults.OutOfMemory, Target: "broker-1"})
	if a := actuationOn(t, h); !isGone(a.Err) {
		t.Errorf("before it was squeezed: %+v", a)
	}
	if _, err := h.awaitDeath(t.Context(), h.byName["broker-1"]); !isGone(err) {
		t.Errorf("after: %v", err)
	}
}

func TestCPUSlowThrottlesProcess(t *testing.T) {
	h, _ := prepared(t, 1)
	if err := h.Start("producer-1"); err != nil {
		t.Fatal(err)
	}
	slow := faults.Fault{Ref: 1, Kind: faults.CPUSlow, Target: "producer-1", Factor: 20}
	// The "count" command makes the process use all the CPU time that it can get.
	if err := h.Tell("producer-1", "count"); err != nil {
		t.Fatal(err)
	}
	// Assert on the kernel's count of throttled periods, because the CPU time that the
	// process gets depends on the machine's load.
	cpu := func() container.CPUStats {
		had, err := h.engine.cpuStats(t.Context(), h.byName["producer-1"].process.id)
		if err != nil {
			t.Fatal(err)
		}
		return had
	}
	h.Impose(slow)
	if a := actuationOn(t, h); a.Err != nil || a.Evidence != "docker: update NanoCPUs=50000000" {
		t.Fatalf("%+v", a)
	}
	const periods = 10 // CFS quota periods of 100 ms each
	began, before := time.Now(), cpu()
	now := before
	eventually(t, "it is held back in some periods", func() bool {
		now = cpu()
		return now.ThrottlingData.ThrottledPeriods >= before.ThrottlingData.ThrottledPeriods+periods
	})
	if share := float64(now.CPUUsage.TotalUsage-before.CPUUsage.TotalUsage) / float64(time.Since(began)); share > 0.1 {
		t.Errorf("it has %.2f of a processor, want 0.05", share)
	}
	h.Lift(slow)
	if a := actuationOn(t, h); a.Err != nil || a.Edge != driver.Lifted {
		t.Fatalf("%+v", a)
	}
	before = cpu()
	eventually(t, "it counts for as long as would have been twenty periods", func() bool {
		now = cpu()
		return now.CPUUsage.TotalUsage >= before.CPUUsage.TotalUsage+uint64(100*time.Millisecond)
	})
	if n := now.ThrottlingData.ThrottledPeriods - before.ThrottlingData.ThrottledPeriods; n >= periods {
		t.Errorf("it is held back in %d periods afterwards", n)
	}
}

func actuationOn(t *testing.T, h *Host) driver.Actuation {
	t.Helper()
	limit := time.After(patience)
	for {
		select {
		case a := <-h.Actuations():
			if a.Edge != driver.Looked {
				return a
			}
		case <-limit:
			t.Fatal("no answer to a fault")
		}
	}
}

// cpuStats returns a container's CPU statistics.
func (e *Engine) cpuStats(ctx context.Context, id string) (container.CPUStats, error) {
	stats, err := e.usage(ctx, id)
	return stats.CPUStats, err
}
