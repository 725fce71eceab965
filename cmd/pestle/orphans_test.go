package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"pestle/internal/testsize"
)

// Killing the harness also terminates its child processes: brokers, producers and
// consumers.
func TestKilledHarnessLeavesNoProcess(t *testing.T) {
	testsize.Slow(t)
	for _, c := range []struct {
		scenario string
		children int
	}{
		{"first-light", 1 + 3 + 3},
		{"leader-kill", 3 + 2 + 3},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "run")
			harness := exec.Command("pestle", "run", filepath.Join("..", "..", "scenarios", c.scenario+".yaml"), "--world", "process", "--out", dir)
			if err := harness.Start(); err != nil {
				t.Fatal(err)
			}
			until(t, "all children run", func() bool { return len(mentioning(t, dir)) == c.children+1 })
			if err := harness.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			if err := harness.Wait(); err == nil {
				t.Error("the killed harness ended without an error")
			}
			until(t, "no child is left", func() bool { return len(mentioning(t, dir)) == 0 })
		})
	}
}

// Killing the harness also removes its virtual network and the agent processes that manage
// it.
func TestKilledHarnessLeavesNoNetwork(t *testing.T) {
	testsize.Slow(t)
	if os.Geteuid() != 0 {
		t.Skip("network namespaces take root")
	}
	dir := filepath.Join(t.TempDir(), "run")
	harness := exec.Command("pestle", "run", "isolate-leader", "--world", "process", "--out", dir)
	if err := harness.Start(); err != nil {
		t.Fatal(err)
	}
	var third string // third octet of the run's subnet
	until(t, "a broker runs", func() bool {
		for _, pid := range mentioning(t, dir) {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // the process may have exited
			if found := regexp.MustCompile(`=10\.213\.(\d+)\.`).FindSubmatch(line); found != nil {
				third = string(found[1])
			}
		}
		return third != ""
	})
	there := func() (device, agents bool) {
		_, err := net.InterfaceByName("pestle" + third)
		return err == nil, len(mentioning(t, "--subnet=10.213."+third+".0/24")) > 0
	}
	if device, agents := there(); !device || !agents {
		t.Errorf("while it runs it has a device: %t, agents: %t", device, agents)
	}
	if err := harness.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = harness.Wait() // the error only reports the kill signal
	until(t, "nothing is left", func() bool {
		device, agents := there()
		return !device && !agents
	})
}

// patience is the timeout for events that a test expects to happen.
const patience = 2 * time.Minute

// until polls done until it returns true, and fails the test on timeout.
func until(t *testing.T, what string, done func() bool) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for !done() {
		time.Sleep(10 * time.Millisecond)
		if time.Now().After(deadline) {
			t.Fatalf("waited %v until %s", patience, what)
		}
	}
}

// mentioning returns the processes with text on their command line.
func mentioning(t *testing.T, text string) []int {
	t.Helper()
	entries, err := os.ReadDir("/proc")
	if err != nil {
		t.Fatal(err)
	}
	var pids []int
	for _, e := range entries {
		line, err := os.ReadFile(filepath.Join("/proc", e.Name(), "cmdline"))
		if err != nil || !bytes.Contains(line, []byte(text)) {
			continue // not a process directory, or the process has exited
		}
		pid := 0
		for _, digit := range e.Name() {
			pid = pid*10 + int(digit-'0')
		}
		pids = append(pids, pid)
	}
	return pids
}
