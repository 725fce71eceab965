package process

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
	"pestle/internal/processgroup"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

// newHost returns a prepared Host with one broker, played by the given shell script.
func newHost(t *testing.T, script string, harm ...faults.Fault) *Host {
	t.Helper()
	dir := t.TempDir()
	program := filepath.Join(dir, "broker")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, sub := range []string{"logs", "data/broker-1"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	h := NewHost(program)
	if err := h.Prepare(t.Context(), driver.Layout{
		Plan: scenarios.Plan{Target: scenarios.Target{Kind: "pestle", Durability: "fsync"}, Faults: harm}, Dir: dir,
		Processes: []scenarios.Process{{Name: "broker-1", Role: faults.Broker, Number: 1}},
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	return h
}

// patience is the timeout for an event that a test expects from a process.
const patience = 2 * time.Minute

// next waits for the next exit.
func next(t *testing.T, h *Host) driver.Exit {
	t.Helper()
	select {
	case e := <-h.Exits():
		return e
	case <-time.After(patience):
		t.Fatal("no process ended")
		panic("unreachable")
	}
}

// An Exit reports the signal or exit code with which the process ended.
func TestExitReportsSignalOrCode(t *testing.T) {
	for _, c := range []struct {
		script string
		want   driver.Exit
	}{
		{"kill -KILL $$", driver.Exit{Code: -1, Signal: syscall.SIGKILL, How: "signal: killed"}},
		{"kill -TERM $$", driver.Exit{Code: -1, Signal: syscall.SIGTERM, How: "signal: terminated"}},
		{"exit 0", driver.Exit{How: "exit status 0"}},
		{"exit 2", driver.Exit{Code: 2, How: "exit status 2"}},
	} {
		h := newHost(t, c.script)
		c.want.Process = "broker-1"
		for incarnation := 1; incarnation <= 2; incarnation++ {
			c.want.Life = incarnation
			if err := h.Start("broker-1"); err != nil {
				t.Fatal(err)
			}
			if got := next(t, h); got != c.want {
				t.Errorf("%s: %+v, want %+v", c.script, got, c.want)
			}
		}
	}
}

// Signalling a process that has just exited returns os.ErrProcessDone, so that the caller
// can wait for its Exit.
func TestSignalToAProcessThatIsGone(t *testing.T) {
	p, err := processgroup.Start(t.Context(), processgroup.Command{Args: []string{"/bin/true"}, Scope: processgroup.OwnTree})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	if err := p.Wait(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*child{{process: p.Process, tree: p.Tree}, {process: p.Process, workload: true}, {name: "broker-1"}} {
		if err := c.signal(syscall.SIGTERM); !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("error %v, want os.ErrProcessDone", err)
		}
	}
}

// Closing the host leaves no process running, and each process's output is in its log.
func TestCloseEndsEverything(t *testing.T) {
	h := newHost(t, "echo up\nexec sleep 60")
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(patience); ; {
		words, _ := h.LastWords("broker-1")
		if words == "up" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("its log is %q, want up", words)
		}
		time.Sleep(time.Millisecond)
	}
	pid := h.children["broker-1"].process.Pid
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("process %d: %v, want none", pid, err)
	}
}

// After a power loss, a broker keeps its synced data and loses its unsynced writes.
func TestPowerLossDiscardsUnsyncedData(t *testing.T) {
	loss := faults.Fault{Ref: 1, Kind: faults.PowerLoss, Target: "broker-1"}
	h := newHost(t, `cd "$(dirname "$0")/data/broker-1"
echo "$(cat synced) and $(cat written)"
echo all >synced
sync synced
echo all >written
echo up
exec sleep 60`, loss)
	if why := h.Can(loss); why != "" {
		t.Skip(why)
	}
	for incarnation := 1; incarnation <= 2; incarnation++ {
		if said := startAndLosePower(t, h, incarnation, loss); incarnation == 2 && !strings.Contains(said, "all and \n") {
			t.Errorf("its log is %q; want that it found all of one file and nothing of the other", said)
		}
	}
}

// startAndLosePower starts the broker, waits until its log shows the given number of
// starts, and injects the power loss. It returns the broker's log.
func startAndLosePower(t *testing.T, h *Host, incarnation int, loss faults.Fault) string {
	t.Helper()
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	said := ""
	for deadline := time.Now().Add(patience); strings.Count(said, "up\n") < incarnation; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("its log is %q in incarnation %d", said, incarnation)
		}
		log, _ := os.ReadFile(h.children["broker-1"].log) // the log does not exist before the first start
		said = string(log)
	}
	h.Impose(loss)
	awaitEdge(t, h, loss, driver.Imposed)
	if e := next(t, h); e.Signal != syscall.SIGKILL || e.Err != nil {
		t.Fatalf("exit %+v, want one by SIGKILL", e)
	}
	return said
}

// awaitEdge waits until a fault is injected or healed, and returns the links on which it
// took effect until then.
func awaitEdge(t *testing.T, h *Host, f faults.Fault, edge driver.Edge) (on []driver.Link) {
	t.Helper()
	for end := time.After(patience); ; {
		select {
		case a := <-h.Actuations():
			if on = append(on, a.On...); a.Err != nil {
				t.Fatalf("%s: actuation %+v", f.Kind, a)
			}
			if a.Ref == f.Ref && a.Edge == edge {
				return on
			}
		case <-end:
			t.Fatalf("%s: nobody says that it was carried out", f.Kind)
		}
	}
}

// A disk fault affects only its target broker. A later sync does not persist the data of a
// failed sync, so a power loss discards it.
func TestFailedSyncLosesDataPermanently(t *testing.T) {
	failure := faults.Fault{Ref: 1, Kind: faults.FsyncError, Target: "broker-1", Count: 1}
	loss := faults.Fault{Ref: 2, Kind: faults.PowerLoss, Target: "broker-1"}
	h := newHost(t, `cd "$(dirname "$0")/data/broker-1"
echo "found $(tr -d '\0' <written)."
echo all >written
sync written || echo failed
sync written && echo synced
echo up
exec sleep 60`, failure, loss)
	if why := h.Can(failure) + h.Can(loss); why != "" {
		t.Skip(why)
	}
	h.Impose(failure)
	awaitEdge(t, h, failure, driver.Imposed)
	if said := startAndLosePower(t, h, 1, loss); !strings.Contains(said, "failed\nsynced\n") {
		t.Errorf("its log is %q; want one sync that fails and one that does not", said)
	}
	h.Lift(failure)
	if on := awaitEdge(t, h, failure, driver.Lifted); len(on) == 0 || on[0].Process != "broker-1" {
		t.Errorf("it took effect on %v", on)
	}
	if said := startAndLosePower(t, h, 2, loss); !strings.Contains(said, "found .\nsynced\nup") {
		t.Errorf("its log is %q; want nothing found, and syncs that do not fail", said)
	}
	if said := startAndLosePower(t, h, 3, loss); !strings.Contains(said, "found all.") {
		t.Errorf("its log is %q; want that it found what was synced", said)
	}
}

// A clock fault survives a restart of the broker, and the clock is correct again after
// healing.
func TestClockFault(t *testing.T) {
	jump := faults.Fault{Ref: 1, Kind: faults.ClockJump, Target: "broker-1", Offset: int64(time.Hour), For: int64(time.Hour)}
	h := newHost(t, "exec bash -c 'while :; do echo $EPOCHSECONDS; sleep 0.01; done'", jump)
	if why := h.Can(jump); why != "" {
		t.Skip(why)
	}
	// reads waits until the broker has read a clock that is ahead by the given duration.
	reads := func(ahead time.Duration) {
		t.Helper()
		for deadline := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
			words, _ := h.LastWords("broker-1")
			read, _ := strconv.ParseInt(words[strings.LastIndexByte(words, ' ')+1:], 10, 64)
			if got := time.Until(time.Unix(read, 0)); (got - ahead).Abs() < time.Minute {
				return
			} else if time.Now().After(deadline) {
				t.Fatalf("its clock is ahead by %v, want %v", got, ahead)
			}
		}
	}
	// awaitReport waits until the host sends a fault report that satisfies the given
	// predicate.
	awaitReport := func(what string, is func(driver.Actuation) bool) {
		t.Helper()
		for {
			select {
			case a := <-h.Actuations():
				if a.Err != nil {
					t.Fatal(a.Err)
				}
				if is(a) {
					return
				}
			case <-time.After(patience):
				t.Fatalf("it was not told that the fault %s", what)
			}
		}
	}
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	reads(0)
	h.Impose(jump)
	awaitReport("began", func(a driver.Actuation) bool { return a.Edge == driver.Imposed })
	awaitReport("is felt", func(a driver.Actuation) bool { return a.Edge == driver.Looked && len(a.On) == 1 })
	reads(time.Hour)
	if err := h.Signal("broker-1", syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	next(t, h)
	if err := errors.Join(os.Truncate(h.logOf("broker-1"), 0), h.Start("broker-1")); err != nil {
		t.Fatal(err)
	}
	reads(time.Hour)
	h.Lift(jump)
	awaitReport("is over", func(a driver.Actuation) bool { return a.Edge == driver.Lifted })
	reads(0)
}

// A power loss also kills the broker's child processes, such as Redis's background save,
// which hold files open on the disk.
func TestPowerLossKillsChildProcesses(t *testing.T) {
	loss := faults.Fault{Ref: 1, Kind: faults.PowerLoss, Target: "broker-1"}
	h := newHost(t, `cd "$(dirname "$0")/data/broker-1"; sleep 20 & echo up; exec sleep 60`, loss)
	if why := h.Can(loss); why != "" {
		t.Skip(why)
	}
	for incarnation := 1; incarnation <= 2; incarnation++ {
		startAndLosePower(t, h, incarnation, loss)
	}
}

// LoseData leaves the broker's data directory empty.
func TestLosingData(t *testing.T) {
	h := newHost(t, "exit 0")
	if err := os.WriteFile(filepath.Join(h.dataDir("broker-1"), "00000001.journal"), []byte("acknowledged"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := h.LoseData("broker-1"); err != nil {
		t.Fatal(err)
	}
	if held, err := os.ReadDir(h.dataDir("broker-1")); err != nil || len(held) > 0 {
		t.Errorf("its directory holds %v, error %v; want an empty one", held, err)
	}
}

// If the target is not installed, the error says how to install it.
func TestMissingTargetSaysHowToGetIt(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	h := NewHost("pestle")
	err := h.Prepare(t.Context(), driver.Layout{
		Plan:      scenarios.Plan{Target: scenarios.Target{Kind: "nsq"}},
		Processes: []scenarios.Process{{Name: "broker-1", Role: faults.Broker, Number: 1}},
	})
	if !errors.Is(err, systems.ErrMissing) || !strings.Contains(err.Error(), "pestle systems install nsq") {
		t.Errorf("error %v, want ErrMissing with the command that installs it", err)
	}
}

// An external nsqd is reached at its configured address, and no process is started for it.
func TestRunningNsqdIsNotStarted(t *testing.T) {
	h := NewHost("pestle")
	l := driver.Layout{Plan: scenarios.Plan{Target: scenarios.Target{Kind: "nsq", Running: []target.Node{{Address: "127.0.0.1:1", HTTP: "127.0.0.1:2"}}}}}
	if err := h.Prepare(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	if a := h.Address(1); a.TCP != "127.0.0.1:1" || a.Call != "127.0.0.1:2" || len(h.children) > 0 {
		t.Errorf("address %+v and %d processes, want the given address and none", a, len(h.children))
	}
}

// Brokers on one machine share an IP address but never a port.
func TestAddressesDiffer(t *testing.T) {
	var all []string
	for n := 1; n <= 5; n++ {
		a := endpointsOf(loopback(1), n)
		if a.Call != a.HTTP {
			t.Errorf("broker %d is called at %s and listens at %s", n, a.Call, a.HTTP)
		}
		all = append(all, a.TCP, a.HTTP, a.Peer)
	}
	size := len(all)
	slices.Sort(all)
	if all = slices.Compact(all); len(all) != size {
		t.Errorf("%d addresses, %d of them different", size, len(all))
	}
}

// Every process id maps to a distinct loopback address, away from 127.0.0.1.
func TestLoopbackAddressesDiffer(t *testing.T) {
	seen := map[string]int{}
	for _, pid := range []int{1, 2, 255, 256, 65535, 65536, 1 << 17, 1<<22 - 1} {
		a := loopback(pid)
		if other, taken := seen[a]; taken {
			t.Errorf("processes %d and %d share %s", pid, other, a)
		}
		seen[a] = pid
		if !strings.HasPrefix(a, "127.") || strings.HasPrefix(a, "127.0.") {
			t.Errorf("process %d has address %s", pid, a)
		}
	}
}

func TestLastWordsAreThoseOfTheLatestStart(t *testing.T) {
	h := newHost(t, `[ -e "$0.ran" ] || echo "panic: first life"; touch "$0.ran"`)
	for _, want := range []bool{true, false} {
		if err := h.Start("broker-1"); err != nil {
			t.Fatal(err)
		}
		next(t, h)
		if words, _ := h.LastWords("broker-1"); strings.Contains(words, "first life") != want {
			t.Errorf("got %q; quotes the first start: want %v", words, want)
		}
	}
}
