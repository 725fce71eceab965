package systemcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/systems"
)

// fakeOptions describes the fake broker and client with one mistake. A check needs no
// patience with them, because they carry out each request before they answer it.
func fakeOptions(t *testing.T, bug, more string) Options {
	t.Helper()
	here := t.TempDir()
	file := filepath.Join(here, "system.yaml")
	text := fmt.Sprintf(`name: fake
start: [%[1]q, fake-server, %[2]s, "{address}", "{data}"]
client: [%[1]q, fake-client, %[2]s]
can: [defer, batch, touch, requeue-delay, leader, late-subscriber, late-channel]
promises: {order: partition, counts_attempts: true}
`, executable(t), bug)
	if err := os.WriteFile(file, []byte(text+more), 0o644); err != nil {
		t.Fatal(err)
	}
	d, err := scenarios.LoadSystem(file)
	if err != nil {
		t.Fatal(err)
	}
	// Each process has its own loopback address, as in a run, and the tests run in turn.
	pid := os.Getpid()
	address := fmt.Sprintf("127.%d.%d.%d:4150", 64+pid>>16&63, pid>>8&255, pid&255)
	return Options{Target: d.Target(), Dir: t.TempDir(), Channels: 2, Unit: 20 * time.Millisecond, Only: []string{},
		Address: func(int) systems.Endpoints { return systems.Endpoints{TCP: address} }}
}

func executable(t *testing.T) string {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// runCheck runs a check, and fails the test if it leaves a process behind.
func runCheck(ctx context.Context, t *testing.T, o Options) (Report, error) {
	t.Helper()
	report, err := Run(ctx, o)
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		if dir, _ := os.Readlink(link); dir == o.Target.Description.Dir {
			t.Errorf("the process %s is still running", filepath.Dir(link))
		}
	}
	return report, err
}

func TestCorrectClientPasses(t *testing.T) {
	testsize.Slow(t)
	o := fakeOptions(t, "none", "")
	o.Only, o.Patience = nil, time.Minute
	report, err := runCheck(t.Context(), t, o)
	if err != nil || report.Version != "1.0" || len(report.Steps) != len(StepNames()) {
		t.Fatalf("%+v, %v", report, err)
	}
	for _, s := range report.Steps {
		// The step touch is skipped on a busy machine.
		if s.Status != OK && (s.Status != Skipped || s.Name != "kept" && s.Name != "wipe" && s.Name != "touch") {
			t.Errorf("%+v", s)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	testsize.Large(t)
	const long = time.Minute // for mistakes that make something happen too early
	for _, c := range []struct {
		bug, more, step, request, says string
		unit                           time.Duration
		status                         Status
	}{
		{bug: "chatty", step: "hello", request: "client", says: "connecting..."},
		{bug: "always-ready", step: "start", request: "ready", says: "has not been started"},
		{bug: "never-ready", more: "start_within: 100ms", step: "start", request: "ready", says: "within 100ms"},
		{bug: "exits", step: "start", request: "start", says: "flux capacitor"},
		{bug: "daemon", step: "start", request: "start", says: "foreground"},
		{bug: "none", more: `prepare: [sh, -c, "echo no space; exit 3"]`, step: "start", request: "prepare", says: "no space"},
		{bug: "no-create", step: "messages", request: "create", says: "not connected"},
		{bug: "crash", step: "messages", request: "client", says: "out of cheese"},
		{bug: "text-body", step: "messages", request: "fetch", says: "Bodies are binary"},
		{bug: "other-position", step: "messages", request: "fetch", says: `"position": "17"`},
		{bug: "attempts", step: "messages", request: "fetch", says: `"attempts": 2`},
		{bug: "one-channel", step: "messages", request: "fetch", says: "Every channel gets every message"},
		{bug: "auto-ack", step: "messages", request: "survey", says: "only in finish"},
		{bug: "ignores-in-flight", step: "messages", request: "survey", says: "delivered but not finished"},
		{bug: "no-finish", step: "messages", request: "survey", says: "every message is finished"},
		{bug: "no-leader", step: "leader", request: "survey", says: "no leader"},
		{bug: "first-body", step: "batch", request: "send", says: "every item"},
		{bug: "no-requeue", step: "requeue", request: "requeue", says: "no such delivery"},
		{bug: "no-delay", unit: long, step: "requeue-delay", request: "requeue", says: "rounded up"},
		{bug: "no-delay", unit: long, step: "defer", request: "send", says: "rounded up"},
		{bug: "long-lease", step: "lease", request: "hello", says: "lease_ms"},
		{bug: "no-touch", unit: long, step: "touch", request: "touch", says: "remove it from can"},
		{bug: "small", step: "large", request: "send", says: "too big", status: Warning},
		{bug: "long-lease", step: "consumer-exit", request: "fetch", says: "never finished"},
		{bug: "acks-early", step: "pause", request: "send", says: "an acknowledgement"},
		{bug: "timeout-refused", step: "pause", request: "send", says: "delivered later"},
		{bug: "zero-when-down", step: "kill", request: "survey", says: `{"channel1": 0}`},
		{bug: "memory", step: "kill", request: "fetch", says: "no-data-loss", status: Warning},
		{bug: "elsewhere", step: "kill", request: "start", says: "an empty {data}"},
		{bug: "stop-code", step: "stop", request: "stop_codes", says: "stop_codes: [9]"},
	} {
		t.Run(c.bug+"/"+c.step, func(t *testing.T) {
			o := fakeOptions(t, c.bug, c.more)
			o.Only, o.Unit = []string{c.step}, max(o.Unit, c.unit)
			report, err := runCheck(t.Context(), t, o)
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range report.Steps {
				if s.Name != c.step {
					if s.Status == Wrong {
						t.Errorf("another step failed: %+v", s)
					}
					continue
				}
				if s.Status != cmp.Or(c.status, Wrong) || s.Request != c.request || !strings.Contains(s.Expected+s.Got+s.Advice, c.says) {
					t.Errorf("got %+v, want a finding about %s that says %q", s, c.request, c.says)
				}
			}
		})
	}
}

func TestCheckContinuesWithoutBacklogCounts(t *testing.T) {
	o := fakeOptions(t, "no-left", "")
	o.Only = []string{"batch", "leader"}
	report, err := runCheck(t.Context(), t, o)
	if err != nil || report.Count(OK) != 4 || report.Steps[2].Status != Warning || report.Steps[2].Got != `no "left"` {
		t.Errorf("%+v, %v", report, err)
	}
}

func TestNodeIsStoppedWithItsOwnSignal(t *testing.T) {
	o := fakeOptions(t, "ignores-term", "stop_signal: SIGINT")
	o.Only = []string{"stop"}
	if report, err := runCheck(t.Context(), t, o); err != nil || report.Count(OK) != 4 {
		t.Errorf("%+v, %v", report, err)
	}
}

func TestInterruptedCheckEndsItsProcesses(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := fakeOptions(t, "none", "")
	o.Begin = func(name, _ string) {
		if name == "messages" {
			cancel()
		}
	}
	if _, err := runCheck(ctx, t, o); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
