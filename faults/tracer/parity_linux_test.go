//go:build amd64 || arm64

package tracer

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
)

// This file tests the clock against Linux. A program makes each intercepted call and describes the
// outcome, once by itself and once on a clock that is minutes ahead. The descriptions must be equal.

func init() {
	programs["instant calls"] = printingOutcomes(makeInstantCalls)
	programs["blocking calls"] = printingOutcomes(makeBlockingCalls)
	programs["pause parent"] = pauseParent
}

// outcomes holds a description for the name of each case.
type outcomes map[string]string

func printingOutcomes(run func(argument string) outcomes) func(string) {
	return func(argument string) {
		if runclock.Active() {
			runclock.KeepExact(1000 * time.Hour)
		}
		sleepOnClock(2 * time.Minute)
		must(0, json.NewEncoder(os.Stdout).Encode(run(argument)))
	}
}

// sleepOnClock sleeps only where that costs next to no real time. The cases wait minutes and not hours,
// because Go's runtime wakes once a minute.
func sleepOnClock(length time.Duration) {
	if runclock.Active() {
		time.Sleep(length)
	}
}

// compareWithLinux runs a program without and with the clock, and returns the first run's outcomes.
func compareWithLinux(t *testing.T, args []string) outcomes {
	run := func(cmd *exec.Cmd) (result outcomes) {
		cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v; the output is:\n%s", cmd, err, out)
		}
		must(0, json.Unmarshal(out, &result))
		return result
	}
	want := run(exec.CommandContext(t.Context(), args[0], args[1:]...))
	got := run(launcherOf(t, LeadClock, "", append([]string{os.Args[0], "file-times", ""}, args...)...))
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if got[name] != want[name] {
			t.Errorf("%s\non the clock: %s\non Linux:     %s", name, got[name], want[name])
		}
	}
	return want
}

func TestInstantCallsAnswerAsOnLinux(t *testing.T) {
	t.Parallel()
	compareWithLinux(t, program("instant calls", ""))
}

func TestBlockingCallsEndAsOnLinux(t *testing.T) {
	t.Parallel()
	for name := range endings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for call, outcome := range compareWithLinux(t, program("blocking calls", name)) {
				if outcome == neverBlocked {
					t.Errorf("%s did not block, so its case tests nothing", call)
				}
			}
		})
	}
}

func TestEveryInterceptedCallIsComparedWithLinux(t *testing.T) {
	compared := map[int64]bool{}
	for _, c := range instantCalls {
		compared[int64(c.number)] = true
	}
	for _, c := range blockingCalls {
		compared[int64(c.number)] = true
	}
	for _, rule := range slices.Concat(clockRules(), fileTimeRules()) {
		if !compared[rule.Call] {
			t.Errorf("system call %d has no case in instantCalls or blockingCalls", rule.Call)
		}
	}
}

// systemCall is the number of a call.
type systemCall uintptr

// with makes the call, and returns its error or its result.
func (number systemCall) with(args ...uintptr) any {
	var a [6]uintptr
	copy(a[:], args)
	result, _, errno := unix.Syscall6(uintptr(number), a[0], a[1], a[2], a[3], a[4], a[5])
	if errno != 0 {
		return errno
	}
	return result
}

// unmapped is an address at which no process has memory.
const unmapped = 8

// pinned keeps on the heap all that addressOf has been given. Only a program's main goroutine uses it.
var pinned []any

func addressOf[T any](value *T) uintptr {
	pinned = append(pinned, value)
	return uintptr(unsafe.Pointer(value))
}

func addressOfText(text string) uintptr { return addressOf(must(unix.BytePtrFromString(text))) }

func signedArgument(value int) uintptr { return uintptr(value) }

// newPath returns a name that no file has yet.
func newPath() string { return must(os.MkdirTemp("", "")) + "/file" }

func readClock(clock int32) time.Duration {
	var now unix.Timespec
	must(0, unix.ClockGettime(clock, &now))
	return time.Duration(now.Nano())
}

// roughly rounds a time so far that the real time of a test cannot change it.
func roughly(ns int64) time.Duration { return time.Duration(ns).Round(time.Minute) }
