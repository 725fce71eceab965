package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/internal/sweep/fileops"
)

// startTraced starts a script under the tracer, with at most 200 open files.
func startTraced(t *testing.T, script string) *Host {
	h := newHost(t, script)
	h.program = os.Args[0]
	h.children["broker-1"].openFiles = 200
	h.children["broker-1"].StopSignal = syscall.SIGUSR2
	h.TraceFiles("broker-1", true)
	if err := os.Mkdir(filepath.Join(h.layout.Dir, rundir.StateDir), 0o755); err != nil {
		t.Fatal(err)
	}
	w, err := fileops.Listen(h.layout.Dir, func(fileops.Call) fileops.Answer { return fileops.Proceed })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.Close() }) // the directory is removed anyway
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	poll(t, "the script runs", func() bool { return printed(h) != "" })
	return h
}

func printed(h *Host) string {
	log, _ := os.ReadFile(h.logOf("broker-1")) // empty until the script writes
	return string(log)
}

func TestTracedBrokerHasItsOwnPidAndLimit(t *testing.T) {
	h := startTraced(t, "echo $$ $(ulimit -n); read x")
	if got, want := printed(h), fmt.Sprintln(h.Pid(t.Context(), "broker-1"), 200); got != want {
		t.Errorf("the script printed %q, want %q", got, want)
	}
}

func TestTracedBrokerIsPausedAndStoppedGracefully(t *testing.T) {
	h := startTraced(t, `sh -c 'trap "sleep 0.1; echo saved; exit" USR2; echo up; while :; do sleep 0.01; done'; echo not reached`)
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT, syscall.SIGTERM} {
		if err := h.Signal("broker-1", sig); err != nil {
			t.Fatal(err)
		}
	}
	next(t, h)
	if got := printed(h); !strings.HasSuffix(got, "saved\n") {
		t.Errorf("the script printed %q", got)
	}
}

func TestClockFaultOnATracedBroker(t *testing.T) {
	h := startTraced(t, `exec bash -c 'from=$EPOCHSECONDS; echo up; while ((EPOCHSECONDS < from + 3000)); do read -t 0.01; done; echo ahead; read'`)
	jump := faults.Fault{Ref: 1, Kind: faults.ClockJump, Target: "broker-1", Offset: int64(time.Hour)}
	if why := h.Can(jump); why != "" {
		t.Skip(why)
	}
	h.Impose(jump)
	awaitEdge(t, h, jump, driver.Imposed)
	poll(t, "the script sees the jump", func() bool { return strings.Contains(printed(h), "ahead") })
}
